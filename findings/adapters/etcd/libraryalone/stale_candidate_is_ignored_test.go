package libraryalone

import (
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

func TestCandidateNeverLearnsTheTermOfItsOnlyPeer(t *testing.T) {
	c := newCluster(2, raft.Config{}, 3)
	c.campaign(1, 2)

	// Node 2 accepts the addition of node 3, but misses its commit and the removal of node 1.
	check(c[1].ProposeConfChange(change(pb.ConfChangeAddNode, 3)))
	c[1].step(c[2].step(c[1].step()...)...)
	c[1].Tick()
	c.settle(1, 3)
	check(c[1].ProposeConfChange(removal(1)))
	c.settle(1, 3)

	// No message is lost from here on. Node 2 is one election ahead, and both time out equally often.
	c.campaign(2, 1, 3)
	for range 100 {
		c.campaign(2, 1, 3)
		c.campaign(3, 1, 2)
		if c[2].Status().Lead != raft.None {
			t.Fatal("there is a leader")
		}
	}

	// Only the term was in the way.
	c.campaign(3, 1, 2)
	c.campaign(3, 1, 2)
	if leader := c[2].Status().Lead; leader != 3 {
		t.Fatalf("node 2 follows %d, want 3", leader)
	}
}
