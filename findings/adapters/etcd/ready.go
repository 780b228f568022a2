package main

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"seaworthy/go/protocol"
)

// drain handles each Ready of the library.
func (n *node) drain() {
	for !n.waitsForDisk && n.raft.HasReady() {
		ready := n.raft.Ready()
		if ready.SoftState != nil {
			n.softState = *ready.SoftState
		}
		// As the library does. A follower that kept a long timeout over many terms might never be the first to campaign.
		if ready.SoftState != nil || n.storage.hardState.term < ready.GetTerm() {
			n.ticker.drawTimeout()
		}
		for _, read := range ready.ReadStates {
			n.output.Reads = append(n.output.Reads, protocol.Read{ID: string(read.RequestCtx), Index: read.Index})
		}
		if *asyncWrites {
			n.handleAsynchronously(ready)
		} else {
			n.handle(ready)
		}
	}
}

// handle writes, sends, applies and advances.
//
// A server waits for its disk before it advances. This node goes on, because it must append a proposal in the step in
// which it arrives. Other nodes cannot tell the difference: the simulator holds messages back until the writes before
// them are durable, and mustWait does the same for commits.
//
// An only voter needs no message to be elected or to commit, so it does wait for its disk.
func (n *node) handle(ready raft.Ready) {
	// "Messages may be sent while entries from the same batch are being persisted", says the library (thesis §10.2.1).
	early := n.leads() && n.storage.isDurable()
	n.save(update{ready.HardState, ready.Snapshot, ready.Entries, ready.MustSync})
	for _, m := range ready.Messages {
		n.send(m, early)
	}
	n.show()
	n.apply(ready.CommittedEntries)
	if isOnlyVoter(n.storage.confState, n.id) && !n.storage.isDurable() {
		n.waitsForDisk = true
		n.afterWrites(func() {
			n.waitsForDisk = false
			n.raft.Advance(ready)
		})
	} else {
		n.raft.Advance(ready)
	}
}

// handleAsynchronously does the work of the threads that append and apply, and sends all other messages at once.
func (n *node) handleAsynchronously(ready raft.Ready) {
	var toAppend, toApply *pb.Message
	for _, m := range ready.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			toAppend = m
		case raft.LocalApplyThread:
			toApply = m
		default:
			n.send(m, !n.holdsBack(m))
		}
	}
	var ownResponses []*pb.Message
	if m := toAppend; m != nil {
		state := &pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
		n.save(update{state, m.Snapshot, m.Entries, ready.MustSync || len(m.Responses) > 0})
		for _, response := range m.Responses {
			if response.GetTo() == n.id {
				ownResponses = append(ownResponses, response)
			} else {
				n.send(response, false)
			}
		}
	}
	n.show()
	if toApply != nil {
		n.apply(toApply.Entries)
		n.stepAll(toApply.Responses)
	}
	if len(ownResponses) > 0 {
		n.afterWrites(func() { n.stepAll(ownResponses) })
	}
}

// holdsBack reports whether a message waits for the disk, although the library lets it leave at once.
func (n *node) holdsBack(m *pb.Message) bool {
	// A candidate would ask for votes with a term and a log that a crash can take back.
	if m.GetType() == pb.MsgVote {
		return !n.hasBug(campaignsBeforeWrite)
	}
	// A leader applies only what its own disk has. Without its heartbeats, the others elect one that can answer.
	diskHangs := n.diskWorkedAt+3*n.settings.ElectionTimeoutMax < n.now
	return diskHangs && n.leads() && !n.hasBug(leadsOnHangingDisk)
}

func (n *node) stepAll(messages []*pb.Message) {
	for _, m := range messages {
		_ = n.raft.Step(m)
	}
}

func (n *node) save(u update) {
	n.storage.save(u)
	if !raft.IsEmptySnap(u.snapshot) {
		n.output.Membership = toMembership(n.storage.confState)
	}
	// A change arrives with a commit index that covers the change before it. If a crash kept only the entries, the node
	// could campaign with a configuration that is two changes old.
	n.output.Atomic = slices.ContainsFunc(u.entries, isChange) && !n.hasBug(losesCommitOfChange)
}

// apply applies the changes of the configuration. The simulator applies the entries of clients.
func (n *node) apply(entries []*pb.Entry) {
	for _, entry := range entries {
		n.storage.applied = entry.GetIndex()
		if isChange(entry) {
			n.storage.confState = n.raft.ApplyConfChange(decodeChange(entry))
			n.output.Membership = toMembership(n.storage.confState)
		}
	}
	if n.output.Membership != nil {
		// Without this commit index, a restart would bring back a configuration whose members may be gone.
		n.storage.writeHardState()
		n.softState = n.raft.BasicStatus().SoftState
		n.show()
	} else if len(entries) > 0 {
		n.outputs[len(n.outputs)-1].Applied = new(n.storage.applied)
	}
}

func (n *node) send(m *pb.Message, early bool) {
	if to := m.GetTo(); m.GetType() == pb.MsgSnap {
		n.sentSnapshots = slices.DeleteFunc(n.sentSnapshots, func(sent sentSnapshot) bool { return sent.to == to })
		n.sentSnapshots = append(n.sentSnapshots, sentSnapshot{to: to, at: n.now})
		// A follower refuses a snapshot that was taken before it became a member.
		if conf := m.Snapshot.Metadata.ConfState; !hasVote(conf, to) && !slices.Contains(conf.Learners, to) {
			n.output.WantsSnapshot = true
		}
	}
	if isRefusedVote(m) && !n.hasBug(refusalsLackCommit) {
		m.Commit, m.LogTerm = new(n.storage.applied), new(must(n.storage.Term(n.storage.applied))) // For learnCommit.
	}
	message := encodeMessage(m)
	message.Early = early || n.hasBug(sendsEarly)
	n.sends = append(n.sends, message)
	n.output.Sends = n.sends[len(n.sends)-len(n.output.Sends)-1:]
}

var roleNames = [...]string{
	raft.StateFollower:     "follower",
	raft.StatePreCandidate: "pre_candidate",
	raft.StateCandidate:    "candidate",
	raft.StateLeader:       "leader",
}

// show finishes an output, with the state that the node has acted on so far.
func (n *node) show() {
	out, state := n.output, n.storage.hardState
	out.Role, out.Leader = roleNames[n.softState.RaftState], n.softState.Lead
	out.Term, out.Vote, out.Commit = state.term, state.vote, state.commit
	if n.storage.applied != state.commit {
		out.Applied = new(n.storage.applied)
	}
	if n.softState.RaftState == raft.StateLeader {
		out.Followers = n.followers()
	}
	out.Writes = n.storage.takeRecords()
	n.outputs, n.output = append(n.outputs, out), protocol.Output{}
}

func (n *node) followers() []protocol.Follower {
	first := len(n.shownFollowers)
	n.raft.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
		if id != n.id {
			follower := protocol.Follower{Node: id, MatchIndex: progress.Match, NextIndex: progress.Next}
			n.shownFollowers = append(n.shownFollowers, follower)
		}
	})
	return n.shownFollowers[first:]
}
