// Package libraryalone reproduces the findings about etcd's Raft without Seaworthy. Each test passes as long as the
// library behaves as the finding says.
package libraryalone

import (
	"io"
	"log"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const electionTicks = 10

type node struct {
	*raft.RawNode
	config    raft.Config
	storage   *raft.MemoryStorage
	diskHangs bool
	reads     map[string]uint64 // The index of each confirmed read.
}

type cluster map[uint64]*node

// newCluster starts the voters 1 to size and the joiners, which are no members yet, each with a snapshot at index 1.
func newCluster(size uint64, config raft.Config, joiners ...uint64) cluster {
	first := &pb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &pb.ConfState{}}
	for id := range size {
		first.ConfState.Voters = append(first.ConfState.Voters, id+1)
	}
	config.ElectionTick, config.HeartbeatTick = electionTicks, 1
	config.MaxSizePerMsg, config.MaxInflightMsgs = math.MaxUint64, 64
	config.Logger = &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}
	c := cluster{}
	for _, id := range slices.Concat(first.ConfState.Voters, joiners) {
		storage := raft.NewMemoryStorage()
		check(storage.ApplySnapshot(&pb.Snapshot{Metadata: first}))
		check(storage.SetHardState(&pb.HardState{Term: first.Term, Commit: first.Index}))
		config.ID, config.Storage = id, storage
		c[id] = &node{config: config, storage: storage, reads: map[string]uint64{}}
		c[id].restart()
	}
	return c
}

// restart makes the node forget all that is not in its storage.
func (n *node) restart() {
	raw, err := raft.NewRawNode(&n.config)
	check(err)
	n.RawNode = raw
}

// step delivers messages, stores and applies all that the library asks for, and returns the messages to send.
func (n *node) step(messages ...*pb.Message) (sent []*pb.Message) {
	if n.config.AsyncStorageWrites {
		return n.stepAsync(messages...)
	}
	for _, m := range messages {
		if err := n.Step(m); err != raft.ErrStepPeerNotFound {
			check(err)
		}
	}
	for n.HasReady() {
		ready := n.Ready()
		if !raft.IsEmptyHardState(ready.HardState) {
			check(n.storage.SetHardState(ready.HardState))
		}
		check(n.storage.Append(ready.Entries))
		sent = append(sent, ready.Messages...)
		for _, read := range ready.ReadStates {
			n.reads[string(read.RequestCtx)] = read.Index
		}
		for _, entry := range ready.CommittedEntries {
			if entry.GetType() == pb.EntryConfChangeV2 {
				change := &pb.ConfChangeV2{}
				check(proto.Unmarshal(entry.Data, change))
				n.ApplyConfChange(change)
			}
		}
		n.Advance(ready)
	}
	return sent
}

// settle lets these nodes exchange messages until there are none. Messages to other nodes are lost.
func (c cluster) settle(ids ...uint64) {
	var queue []*pb.Message
	for _, id := range ids {
		queue = append(queue, c[id].step()...)
	}
	for ; len(queue) > 0; queue = queue[1:] {
		if m := queue[0]; slices.Contains(ids, m.GetTo()) {
			queue = append(queue, c[m.GetTo()].step(m)...)
		}
	}
}

// campaign starts an election of the first node, which reaches only the others.
func (c cluster) campaign(ids ...uint64) {
	check(c[ids[0]].Campaign())
	c.settle(ids...)
}

func to(id uint64, messages []*pb.Message) []*pb.Message {
	return slices.DeleteFunc(slices.Clone(messages), func(m *pb.Message) bool { return m.GetTo() != id })
}

func change(kind pb.ConfChangeType, id uint64) *pb.ConfChangeV2 {
	return &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{Type: &kind, NodeId: &id}}}
}

func removal(id uint64) *pb.ConfChangeV2 {
	return change(pb.ConfChangeRemoveNode, id)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
