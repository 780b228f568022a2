package main

import (
	"slices"

	"go.etcd.io/raft/v3/confchange"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"seaworthy/go/protocol"
)

var changeTypes = map[string]pb.ConfChangeType{
	"voter":   pb.ConfChangeAddNode,
	"learner": pb.ConfChangeAddLearnerNode,
	"removed": pb.ConfChangeRemoveNode,
}

// proposeChanges proposes all changes at once. For more than one, the library enters a joint configuration and leaves it.
func (n *node) proposeChanges(changes []protocol.Change) {
	change := &pb.ConfChangeV2{}
	for _, single := range changes {
		kind := changeTypes[single.Becomes]
		change.Changes = append(change.Changes, &pb.ConfChangeSingle{Type: &kind, NodeId: &single.Node})
	}
	// The library checks a change only when it is committed, and panics if it is invalid.
	if _, err := changed(n.storage.confState, change); err == nil {
		_ = n.raft.ProposeConfChange(change)
	}
}

// learnCommit commits the log up to an entry that another node has committed, if that changes the configuration.
//
// The library learns a commit index only from a leader. So a candidate could wait endlessly for the vote of a node that
// knows of its own removal: that node never campaigns, and refuses its vote if its log is longer.
func (n *node) learnCommit(index, term uint64) {
	s := n.storage
	if ownTerm, err := s.Term(index); err != nil || ownTerm != term || index <= s.hardState.commit {
		return
	}
	// A new instance of the library takes all that the storage has for durable.
	if s.confStateAt(index).Equivalent(s.confState) != nil && len(n.pending) == 0 {
		s.hardState.commit = index
		n.startLibrary()
	}
}

func isRefusedVote(m *pb.Message) bool {
	return m.GetReject() && (m.GetType() == pb.MsgVoteResp || m.GetType() == pb.MsgPreVoteResp)
}

// changed returns the configuration to which a change leads.
func changed(conf *pb.ConfState, change *pb.ConfChangeV2) (_ *pb.ConfState, err error) {
	changer := confchange.Changer{Tracker: tracker.MakeProgressTracker(1, 0)}
	members := &changer.Tracker
	members.Config, members.Progress, err = confchange.Restore(changer, conf)
	check(err)
	if change.LeaveJoint() {
		members.Config, _, err = changer.LeaveJoint()
	} else if autoLeave, joint := change.EnterJoint(); joint {
		members.Config, _, err = changer.EnterJoint(autoLeave, change.Changes...)
	} else {
		members.Config, _, err = changer.Simple(change.Changes...)
	}
	return members.ConfState(), err
}

func isChange(entry *pb.Entry) bool {
	return entry.GetType() == pb.EntryConfChangeV2
}

func decodeChange(entry *pb.Entry) *pb.ConfChangeV2 {
	change := &pb.ConfChangeV2{}
	check(proto.Unmarshal(entry.Data, change))
	return change
}

func hasVote(conf *pb.ConfState, id uint64) bool {
	return slices.Contains(conf.Voters, id) || slices.Contains(conf.VotersOutgoing, id)
}

func isOnlyVoter(conf *pb.ConfState, id uint64) bool {
	isOther := func(voter uint64) bool { return voter != id }
	return !slices.ContainsFunc(conf.Voters, isOther) && !slices.ContainsFunc(conf.VotersOutgoing, isOther)
}

func toMembership(conf *pb.ConfState) *protocol.Membership {
	return &protocol.Membership{
		Voters:       conf.Voters,
		Learners:     conf.Learners,
		Outgoing:     conf.VotersOutgoing,
		LearnersNext: conf.LearnersNext,
		AutoLeave:    conf.GetAutoLeave(),
	}
}

func toConfState(membership protocol.Membership) *pb.ConfState {
	return &pb.ConfState{
		Voters:         membership.Voters,
		Learners:       membership.Learners,
		VotersOutgoing: membership.Outgoing,
		LearnersNext:   membership.LearnersNext,
		AutoLeave:      new(membership.AutoLeave),
	}
}
