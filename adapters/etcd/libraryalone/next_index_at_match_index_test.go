package libraryalone

import (
	"testing"

	"go.etcd.io/etcd/raft/v3"
	pb "go.etcd.io/etcd/raft/v3/raftpb"
)

func TestLateRejectionMovesNextIndexToMatchIndex(t *testing.T) {
	c := newCluster(2, raft.Config{})
	c.campaign(1, 2)
	propose := func() []pb.Message {
		check(c[1].Propose([]byte("x")))
		return c[1].step()
	}
	entry3, entry4, entry5 := propose(), propose(), propose()

	// The entries arrive in reverse order, and the replies in yet another.
	rejected5, rejected4, accepted3 := c[2].step(entry5...), c[2].step(entry4...), c[2].step(entry3...)
	c[1].step(accepted3...)
	c[1].step(rejected5...)
	c[1].step(rejected4...)

	if progress := c[1].Status().Progress[2]; progress.Match != 3 || progress.Next != 3 {
		t.Fatalf("progress is %v, want match=3 next=3", &progress)
	}
}
