package main

import (
	"slices"
	"strings"

	"go.etcd.io/etcd/raft/v3"
	pb "go.etcd.io/etcd/raft/v3/raftpb"
	"go.etcd.io/etcd/raft/v3/tracker"

	"seaworthy/go/protocol"
)

// drain handles each Ready of the library: write, send, apply, advance.
//
// A server waits for its disk before it takes the next Ready. This node goes on, because it must append a proposal in
// the step in which it arrives. Other nodes cannot tell the difference: the simulator holds messages back until the
// writes before them are durable, and mustWait does the same for commits.
//
// An only voter needs no message to be elected or to commit, so it does wait for its disk.
func (n *node) drain() {
	for n.afterWrites == nil && n.raft.HasReady() {
		ready := n.raft.Ready()
		if n.leads() && n.storage.hardState.Term < ready.Term && !n.hasBug(soleVoterLeadsAtOnce) {
			n.storage.writeHardState(pb.HardState{Term: ready.Term, Vote: ready.Vote, Commit: n.storage.applied})
			n.softState = raft.SoftState{RaftState: raft.StateCandidate}
			n.show()
			n.afterWrites = func() { n.write(ready) }
		} else {
			n.write(ready)
		}
	}
}

func (n *node) write(ready raft.Ready) {
	if ready.SoftState != nil {
		n.softState = *ready.SoftState
	}
	// As the library does. A follower that kept a long timeout over many terms might never be the first to campaign.
	if ready.SoftState != nil || n.storage.hardState.Term < ready.Term {
		n.ticker.drawTimeout()
	}
	// "Messages may be sent while entries from the same batch are being persisted", says the library (thesis §10.2.1).
	early := n.leads() && n.storage.isDurable() || n.hasBug(sendsEarly)
	state := n.raft.BasicStatus().HardState
	commitsUnwritten := n.leads() && max(n.storage.durableIndex(), n.storage.applied) < state.Commit
	waits := commitsUnwritten && !n.hasBug(soleVoterCommitsAtOnce)
	if waits {
		state.Commit = n.storage.applied
	}
	if ready.MustSync || !raft.IsEmptySnap(ready.Snapshot) {
		n.storage.writeHardState(state)
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		n.storage.installSnapshot(ready.Snapshot)
		n.output.Membership = toMembership(n.storage.confState)
	}
	n.storage.writeEntries(ready.Entries)
	if waits {
		n.show()
		n.afterWrites = func() { n.finish(ready, early) }
	} else {
		n.finish(ready, early)
	}
}

func (n *node) finish(ready raft.Ready, early bool) {
	for _, m := range ready.Messages {
		n.send(m, early)
	}
	for _, read := range ready.ReadStates {
		id, _, _ := strings.Cut(string(read.RequestCtx), "/")
		n.output.Reads = append(n.output.Reads, protocol.Read{ID: id, Index: read.Index})
	}
	// The simulator applies the entries of clients.
	for _, entry := range ready.CommittedEntries {
		n.storage.applied = entry.Index
		if entry.Type == pb.EntryConfChangeV2 {
			n.storage.confState = *n.raft.ApplyConfChange(decodeChange(entry))
			n.output.Membership = toMembership(n.storage.confState)
		}
	}
	n.storage.hardState.Commit = n.storage.applied
	// Without this commit index, a restart would bring back a configuration whose members may be gone.
	if n.output.Membership != nil {
		n.storage.writeHardState(n.storage.hardState)
	}
	n.raft.Advance(ready)
	// The library keeps a leader that has lost its vote, and has no call to step down.
	if n.leads() && !n.isVoter() && !n.hasBug(removedLeaderStays) {
		n.startLibrary()
	}
	n.show()
}

func (n *node) send(m pb.Message, early bool) {
	if m.Type == pb.MsgSnap {
		n.sentSnapshots = slices.DeleteFunc(n.sentSnapshots, func(sent sentSnapshot) bool { return sent.to == m.To })
		n.sentSnapshots = append(n.sentSnapshots, sentSnapshot{to: m.To, at: n.now})
		// A follower refuses a snapshot that was taken before it became a member.
		if conf := m.Snapshot.Metadata.ConfState; !hasVote(conf, m.To) && !slices.Contains(conf.Learners, m.To) {
			n.output.WantsSnapshot = true
		}
	}
	if isRefusedVote(m) && !n.hasBug(refusalsLackCommit) {
		m.Commit, m.LogTerm = n.storage.applied, must(n.storage.Term(n.storage.applied)) // For learnCommit.
	}
	message := encodeMessage(m)
	message.Early = early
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
	out.Term, out.Vote, out.Commit = state.Term, state.Vote, state.Commit
	if n.softState.RaftState == raft.StateLeader {
		out.Followers = n.followers()
	}
	// A commit index without its entries would commit the entries that they replace. Entries without the commit index
	// could leave a node two configurations behind its log.
	out.Writes = n.storage.takeRecords()
	out.Atomic = len(out.Writes) > 1
	n.outputs, n.output = append(n.outputs, out), protocol.Output{}
}

func (n *node) followers() []protocol.Follower {
	first := len(n.shownFollowers)
	n.raft.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
		// After a late rejection, the library's next index can be at or below its match index.
		if !n.hasBug(showsRawNextIndex) {
			progress.Next = max(progress.Next, progress.Match+1)
		}
		if id != n.id {
			follower := protocol.Follower{Node: id, MatchIndex: progress.Match, NextIndex: progress.Next}
			n.shownFollowers = append(n.shownFollowers, follower)
		}
	})
	return n.shownFollowers[first:]
}
