package libraryalone

import (
	"testing"

	"go.etcd.io/etcd/raft/v3"
)

func TestSoleVoterCommitsAnEntryBeforeItIsStored(t *testing.T) {
	c := newCluster(1, raft.Config{})
	c.campaign(1)
	check(c[1].Propose([]byte("x")))

	// The documentation allows to apply CommittedEntries while Entries are being written.
	ready := c[1].Ready()
	if len(ready.CommittedEntries) != 1 || ready.CommittedEntries[0].Index != ready.Entries[0].Index {
		t.Fatalf("got %s, want the same entry to store and to apply", raft.DescribeReady(ready, nil))
	}
}
