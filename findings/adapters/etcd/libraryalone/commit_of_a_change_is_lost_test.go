package libraryalone

import (
	"math"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

func TestEntriesWithoutTheirCommitIndexElectASecondLeader(t *testing.T) {
	c := newCluster(3, raft.Config{}, 4, 5)
	c.campaign(1, 2, 3)

	// Nodes 4 and 5 are added while node 2 is cut off.
	for _, id := range []uint64{4, 5} {
		check(c[1].ProposeConfChange(change(pb.ConfChangeAddNode, id)))
		c[1].Tick()
		c.settle(1, 3, 4, 5)
	}

	// Node 2 gets both changes in one message. It stores the entries first, as the README says, and crashes before it
	// has stored the commit index.
	entries, err := c[1].storage.Entries(3, 5, math.MaxUint64)
	check(err)
	status := c[1].Status()
	check(c[2].Step(&pb.Message{
		Type: pb.MsgApp.Enum(), From: &status.ID, To: new(uint64(2)), Term: status.Term,
		Index: new(uint64(2)), LogTerm: status.Term, Entries: entries, Commit: status.Commit,
	}))
	check(c[2].storage.Append(c[2].Ready().Entries))
	c[2].restart()

	// Node 1 commits entry 5 with three of five voters. Node 2 wins with two of three, and writes another entry 5.
	check(c[1].Propose([]byte("x")))
	c.settle(1, 4, 5)
	c.campaign(2, 3)

	committed, _ := c[1].storage.Term(5)
	other, _ := c[2].storage.Term(5)
	if c[1].Status().GetCommit() != 5 || c[2].Status().RaftState != raft.StateLeader || other <= committed {
		t.Fatalf("node 1 has %v and node 2 has %v, want entry 5 committed and replaced", c[1].Status(), c[2].Status())
	}
}
