package libraryalone

import (
	"testing"

	"go.etcd.io/etcd/raft/v3"
)

func TestDuplicateReadIndexConfirmsAStaleRead(t *testing.T) {
	c := newCluster(3, raft.Config{})
	c.campaign(1, 2, 3)

	// Node 2 forwards a read and confirms it. The confirmation of node 3 is delayed.
	c[2].ReadIndex([]byte("first"))
	forwarded := c[2].step()
	heartbeats := c[1].step(forwarded...)
	c[1].step(c[2].step(to(2, heartbeats)...)...)
	delayed := c[3].step(to(3, heartbeats)...)

	// Node 1 is replaced. Then it gets a new read, a duplicate of the first, and the old confirmation.
	c.campaign(2, 3)
	c[1].ReadIndex([]byte("second"))
	c[1].step(forwarded...)
	c[1].step(delayed...)

	if index, commit := c[1].reads["second"], c[2].Status().Commit; index != 2 || commit != 3 {
		t.Fatalf("read at %d after a commit of %d, want 2 after 3", index, commit)
	}
}
