//go:build go1.27

package main

import "seaworthy/go/seaworthy"

type raft struct {
	*scripted
	*seaworthy.RaftNode
}

func serveRaft(system seaworthy.System) {
	system.Activation, system.AlwaysOn = "when_applied", []string{"pre_vote"}
	system.Quorums = []seaworthy.Quorum{{Voters: 4, Election: 3, Commit: 2}}
	system.CampaignsAtBoot, system.LateProposals, system.LeaderReplacesVote = true, true, true
	system.NoEarlyReads = true
	system.RemovalIsFinal, system.NoInitialLogs = true, true
	seaworthy.ServeRaft(system, func(n *seaworthy.RaftNode, start seaworthy.RaftStart) raft {
		showStart := func() {
			start.Snapshot.Compacted = &start.Base.Index
			n.WriteSnapshot(start.Snapshot)
			n.WriteEntries(start.Base.Index+1, start.Log)
			n.WriteOther(start.Other)
			n.ShowMembership(start.Membership)
		}
		return raft{newScripted(&n.BaseNode, start.Bugs, showStart), n}
	})
}

func (r raft) OnCampaign() {
	r.Role, r.Term, r.Vote = seaworthy.Candidate, r.Term+1, r.ID
	r.WriteTerm(r.Term, r.Vote)
	r.SendPayload(2, "RequestVote", []byte{1}, "vote for me", fields{"last_index": 0, "last_term": 0})
}

func (r raft) OnPropose(data []byte) {
	r.Role, r.Leader, r.Commit = seaworthy.Leader, r.ID, 1
	r.WriteEntries(1, []seaworthy.Entry{{Term: r.Term}, {Term: r.Term, Data: data}})
	r.SendPayload(2, "AppendEntries", []byte{2}, "two", fields{"prev_index": 0, "prev_term": 0, "entries": 2}, seaworthy.Early())
	r.ShowFollower(2, 0, 3)
	r.ShowApplied(0)
	r.RequestSnapshot()
}

func (r raft) OnRead(id string)                       { r.ConfirmRead(id, r.Commit) }
func (r raft) OnSnapshot(snapshot seaworthy.Snapshot) { r.WriteSnapshot(snapshot) }

func (r raft) OnTransfer(to uint64) {
	r.Send(to, "VoteReply", fields{"granted": false, "term": 9})
	r.Send(to, "AppendReply", fields{"success": false, "match_index": 0})
}

func (r raft) OnStepDown() {
	r.WriteEntries(2, nil)
	r.EndState()
	r.Role, r.Term, r.Vote, r.Leader = seaworthy.Follower, r.Term+1, 0, 0
	r.WriteTerm(r.Term, 0, seaworthy.WithCommit(r.Commit))
}

func (r raft) OnChangeMembership(changes []seaworthy.Change) {
	for _, change := range changes {
		r.Fact(change.Becomes, change.Node)
	}
}
