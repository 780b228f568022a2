package libraryalone

import (
	"testing"

	"go.etcd.io/raft/v3"
)

func TestRemovedVoterWithALongerLogBlocksAllElections(t *testing.T) {
	c := newCluster(2, raft.Config{})
	c.campaign(1, 2)

	// Node 1 commits its removal. The next entry and the new commit index do not reach node 2.
	check(c[1].ProposeConfChange(removal(1)))
	accepted := c[2].step(c[1].step()...)
	check(c[1].Propose([]byte("x")))
	c[1].step(accepted...)

	// The first campaign deposes node 1. From here on, no message is lost.
	for range 10 {
		c.campaign(2, 1)
		c.campaign(1, 2)
		for id, n := range c {
			if n.Status().RaftState == raft.StateLeader {
				t.Fatalf("node %d leads", id)
			}
		}
	}
}
