package libraryalone

import (
	"testing"

	"go.etcd.io/raft/v3"
)

func TestRemovedLeaderStaysAndDropsProposals(t *testing.T) {
	c := newCluster(3, raft.Config{CheckQuorum: true})
	c.campaign(1, 2, 3)
	check(c[1].ProposeConfChange(removal(1)))
	for range 10 * electionTicks {
		for _, n := range c {
			n.Tick()
		}
		c.settle(1, 2, 3)
	}

	if status := c[2].Status(); status.Config.Voters.String() != "(2 3)" || status.Lead != 1 {
		t.Fatalf("node 2 follows %d with %v, want 1 with voters=(2 3)", status.Lead, status.Config)
	}
	if err := c[1].Propose([]byte("x")); err != raft.ErrProposalDropped {
		t.Fatalf("Propose returned %v, want ErrProposalDropped", err)
	}
}
