package libraryalone

import (
	"testing"

	"go.etcd.io/etcd/raft/v3"
)

func TestSoleVoterLeadsBeforeItsVoteIsStored(t *testing.T) {
	n := newCluster(1, raft.Config{})[1]
	check(n.Campaign())

	// The Ready that asks to store the vote already announces the leader.
	if ready := n.Ready(); ready.Vote != 1 || ready.RaftState != raft.StateLeader {
		t.Fatalf("got %s, want the vote and the leadership", raft.DescribeReady(ready, nil))
	}
}
