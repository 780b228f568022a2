package libraryalone

import (
	"testing"

	"go.etcd.io/raft/v3"
)

func TestPausedLeaderConfirmsAStaleReadOnItsLease(t *testing.T) {
	c := newCluster(3, raft.Config{CheckQuorum: true, ReadOnlyOption: raft.ReadOnlyLeaseBased})
	c.campaign(1, 2, 3)

	// Node 1 is paused. Time passes for node 3, without the random timeout of Tick.
	for range electionTicks {
		c[3].TickQuiesced()
	}
	c.campaign(2, 3)
	c[1].ReadIndex([]byte("read"))
	c[1].step()

	if index, commit := c[1].reads["read"], c[2].Status().GetCommit(); index != 2 || commit != 3 {
		t.Fatalf("read at %d after a commit of %d, want 2 after 3", index, commit)
	}
}
