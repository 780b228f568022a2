package main

import (
	"slices"

	"github.com/hashicorp/raft"
)

// Mistakes in the use of the library that a scenario can inject. All but the first leave out a workaround.
const (
	// Votes and acknowledgements leave before they are durable.
	sendsEarly = "sends_early"
	// Reads rely on VerifyLeader.
	readsByVerifyLeader = "reads_by_verify_leader"
	// A follower gets requests that begin in the compacted part of its log.
	refusesCompactedEntries = "refuses_compacted_entries"
	// A follower gets snapshots of entries that it has.
	installsOldSnapshot = "installs_old_snapshot"
	// The log stays after a snapshot that conflicts with it.
	keepsConflictingLog = "keeps_conflicting_log"
	// A node without a vote gets TimeoutNow.
	learnerCampaigns = "learner_campaigns"
	// A leader begins several transfers to nodes that lack entries.
	repeatsTransfer = "repeats_transfer"
	// The library learns the id of a candidate, and refuses one that is no voter in its own configuration.
	refusesUnknownCandidate = "refuses_unknown_candidate"
	// A former leader sends entries and snapshots in a term that it has left.
	replicatesInOldTerm = "replicates_in_old_term"
	// The term and the candidate of a vote are two writes, as the library asks.
	tearsVote = "tears_vote"
	// Heartbeats take the fast path also if they change the term or the role.
	heartbeatsRace = "heartbeats_race"
	// A candidate is shown with the leader that the library names.
	namesOldLeader = "names_old_leader"
)

var bugs = []string{
	sendsEarly, readsByVerifyLeader, refusesCompactedEntries, installsOldSnapshot,
	keepsConflictingLog, learnerCampaigns, repeatsTransfer, refusesUnknownCandidate, replicatesInOldTerm,
	tearsVote, heartbeatsRace, namesOldLeader,
}

// confirmLeadership commits an entry. VerifyLeader counts replies of learners, and replies from before its call.
func (n *node) confirmLeadership() error {
	if n.hasBug(readsByVerifyLeader) {
		return n.raft.VerifyLeader().Error()
	}
	return n.raft.Barrier(0).Error()
}

// transferLeadership lets only the first transfer of a term wait for its target to catch up. The request of a second one
// could block behind that of the first, and the node would refuse all entries from then on.
func (n *node) transferLeadership(to uint64) {
	term := n.storage.term
	isCaughtUp := n.transport.acknowledged[to] == acknowledgement{term, n.raft.LastIndex()}
	if n.lastTransferTerm < term || isCaughtUp || n.hasBug(repeatsTransfer) {
		n.lastTransferTerm = term
		n.raft.LeadershipTransferToServer(serverID(to), serverAddress(to))
	}
}

// mayReplicateIn reports whether a leader's request of this term may leave. The library's replication can outlast the
// leadership, and then sends the log and commit index of a later term. A transfer can outlast it, too.
func (n *node) mayReplicateIn(term uint64) bool {
	return term == n.storage.term || n.hasBug(replicatesInOldTerm)
}

// leader returns 0 for a candidate. The target of a transfer stays a candidate when it hears a leader, and the library
// still names that one in the next term.
func (n *node) leader() uint64 {
	if n.raft.State() == raft.Candidate && !n.hasBug(namesOldLeader) {
		return 0
	}
	_, leader := n.raft.LeaderWithID()
	return nodeID(leader)
}

// mayTakeFastPath reports whether a heartbeat may bypass the main loop. That loop would not notice a new term or role: it
// could count the votes of its old term, and lead in the new one.
func (n *node) mayTakeFastPath(heartbeat *raft.AppendEntriesRequest) bool {
	isSameTerm := heartbeat.Term == n.storage.term && heartbeat.Term == n.raft.CurrentTerm()
	return isSameTerm && n.raft.State() == raft.Follower || n.hasBug(heartbeatsRace)
}

// serve returns the reply to a request of a peer. It first corrects requests that the library would get wrong.
func (n *node) serve(request any) any {
	switch request := request.(type) {
	case *raft.AppendEntriesRequest:
		return n.appendEntries(*request)
	case *snapshotRequest:
		return n.installSnapshot(request)
	case *raft.RequestVoteRequest:
		// A voter's configuration may be outdated (thesis §4.1). Without an id, the library does not consult it.
		if !n.hasBug(refusesUnknownCandidate) {
			request.ID = nil
		}
	case *raft.RequestPreVoteRequest:
		// Here it always consults it. The id serves no other purpose.
		if !n.hasBug(refusesUnknownCandidate) {
			request.ID = []byte(serverID(toMembership(n.configuration()).Voters[0]))
		}
	case *raft.TimeoutNowRequest:
		isVoter := slices.Contains(toMembership(n.configuration()).Voters, nodeID(n.config.LocalID))
		if !isVoter && !n.hasBug(learnerCampaigns) {
			return &raft.TimeoutNowResponse{}
		}
	}
	return n.transport.deliver(request)
}

func (n *node) appendEntries(request raft.AppendEntriesRequest) any {
	// The library takes a compacted entry for a mismatch. It is committed, so it needs no check, and index 0 gets none.
	if compacted := n.storage.lastCompacted(); request.PrevLogEntry <= compacted && !n.hasBug(refusesCompactedEntries) {
		request.Entries = request.Entries[min(compacted, lastIndex(&request))-request.PrevLogEntry:]
		request.PrevLogEntry, request.PrevLogTerm = 0, 0
	}
	return n.transport.deliver(&request)
}

func (n *node) installSnapshot(request *snapshotRequest) any {
	// The library would go back to the state and configuration of the snapshot. A heartbeat checks the term instead.
	hasEntries := request.LastLogIndex <= n.raft.AppliedIndex() || n.storage.hasEntry(request.LastLogIndex, request.LastLogTerm)
	if hasEntries && !n.hasBug(installsOldSnapshot) {
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: request.RPCHeader, Term: request.Term}
		reply := n.transport.deliver(heartbeat).(*raft.AppendEntriesResponse)
		return &raft.InstallSnapshotResponse{Term: reply.Term, Success: reply.Success}
	}
	reply := n.transport.deliver(request).(*raft.InstallSnapshotResponse)
	// The library keeps a log that the snapshot replaces (Raft Figure 13). It caches the end of that log until a restart.
	if reply.Success && !hasEntries && !n.hasBug(keepsConflictingLog) {
		n.raft.Shutdown()
		check(n.storage.InmemStore.DeleteRange(1, must(n.storage.LastIndex())))
		n.startLibrary()
	}
	return reply
}
