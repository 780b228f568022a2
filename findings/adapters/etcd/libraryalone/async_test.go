package libraryalone

import (
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// stepAsync is step for AsyncStorageWrites. While the disk of a node hangs, its writes stay without a response.
func (n *node) stepAsync(messages ...*pb.Message) (sent []*pb.Message) {
	for _, m := range messages {
		check(n.Step(m))
	}
	for n.HasReady() {
		for _, m := range n.Ready().Messages {
			switch {
			case !raft.IsLocalMsgTarget(m.GetTo()):
				sent = append(sent, m)
				continue
			case m.GetTo() == raft.LocalAppendThread && n.diskHangs:
				continue
			case m.GetTo() == raft.LocalAppendThread:
				check(n.storage.Append(m.Entries))
				if m.Term != nil {
					check(n.storage.SetHardState(&pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}))
				}
			}
			for _, response := range m.Responses {
				if response.GetTo() == n.config.ID {
					check(n.Step(response))
				} else {
					sent = append(sent, response)
				}
			}
		}
	}
	return sent
}

func TestVoteForALostLogElectsALeaderWithoutACommittedEntry(t *testing.T) {
	c := newCluster(3, raft.Config{AsyncStorageWrites: true})
	c.campaign(1, 2, 3)

	// Nodes 1 and 2 commit entry 3. Node 3 has it only in memory, and asks for votes with it.
	c[3].diskHangs = true
	check(c[1].Propose([]byte("x")))
	c.settle(1, 2, 3)
	check(c[3].Campaign())
	delayed := c[2].step(to(2, c[3].step())...)

	// Node 3 crashes, campaigns in the same term with a shorter log, and gets the old vote.
	c[3].diskHangs = false
	c[3].restart()
	check(c[3].Campaign())
	c[3].step()
	c[3].step(delayed...)

	committed, _ := c[1].storage.Term(3)
	other, _ := c[3].storage.Term(3)
	if c[1].Status().GetCommit() != 3 || c[3].Status().RaftState != raft.StateLeader || other <= committed {
		t.Fatalf("node 1 has %v and node 3 has %v, want entry 3 committed and replaced", c[1].Status(), c[3].Status())
	}
}

func TestLeaderOnAHangingDiskStaysAndAppliesNothing(t *testing.T) {
	c := newCluster(3, raft.Config{AsyncStorageWrites: true, CheckQuorum: true})
	c.campaign(1, 2, 3)

	c[1].diskHangs = true
	check(c[1].Propose([]byte("x")))
	for range 10 * electionTicks {
		for _, n := range c {
			n.Tick()
		}
		c.settle(1, 2, 3)
	}

	if status := c[1].Status(); status.RaftState != raft.StateLeader || status.GetCommit() != 3 || status.Applied != 2 {
		t.Fatalf("node 1 has %v, want a leader that has committed 3 and applied 2", status)
	}
}
