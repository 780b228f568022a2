package main

import (
	"github.com/hashicorp/raft"

	"seaworthy/go/protocol"
)

// snapshotRequest adds the data, which the library streams after the request.
type snapshotRequest struct {
	raft.InstallSnapshotRequest
	Data []byte
}

// newRequest returns an empty request for a type of message, or nil for a reply.
func newRequest(messageType string) any {
	switch messageType {
	case "AppendEntries":
		return new(raft.AppendEntriesRequest)
	case "RequestVote":
		return new(raft.RequestVoteRequest)
	case "PreVote":
		return new(raft.RequestPreVoteRequest)
	case "InstallSnapshot":
		return new(snapshotRequest)
	case "TimeoutNow":
		return new(raft.TimeoutNowRequest)
	}
	return nil
}

// describeRequest fills in the fields for checkers and traces. Only TimeoutNow has no term of its own.
func describeRequest(request any, currentTerm uint64) protocol.Message {
	switch r := request.(type) {
	case *raft.AppendEntriesRequest:
		return protocol.Message{
			Type: "AppendEntries", Term: r.Term, PrevIndex: r.PrevLogEntry, PrevTerm: r.PrevLogTerm, Entries: len(r.Entries),
		}
	case *raft.RequestVoteRequest:
		return protocol.Message{Type: "RequestVote", Term: r.Term, LastIndex: &r.LastLogIndex, LastTerm: &r.LastLogTerm}
	case *raft.RequestPreVoteRequest:
		return protocol.Message{Type: "PreVote", Term: r.Term, LastIndex: &r.LastLogIndex, LastTerm: &r.LastLogTerm}
	case *snapshotRequest:
		return protocol.Message{Type: "InstallSnapshot", Term: r.Term, LastIndex: &r.LastLogIndex, LastTerm: &r.LastLogTerm}
	}
	return protocol.Message{Type: "TimeoutNow", Term: currentTerm}
}

// describeReply tells the checkers what the sender promises: a vote or an acknowledgement.
func describeReply(request, reply any) protocol.Message {
	switch r := reply.(type) {
	case *raft.AppendEntriesResponse:
		index := r.LastLog
		if r.Success {
			index = lastIndex(request.(*raft.AppendEntriesRequest))
		}
		return protocol.Message{Type: "AppendReply", Term: r.Term, Success: &r.Success, MatchIndex: index}
	case *raft.RequestVoteResponse:
		return protocol.Message{Type: "VoteReply", Term: r.Term, Granted: &r.Granted}
	case *raft.RequestPreVoteResponse:
		return protocol.Message{Type: "PreVoteReply", Term: r.Term, Granted: &r.Granted}
	case *raft.InstallSnapshotResponse:
		return protocol.Message{Type: "SnapshotReply", Term: r.Term}
	}
	return protocol.Message{Type: "TimeoutNowReply"}
}

// lastIndex returns up to where a follower that accepts the request has the leader's log.
func lastIndex(request *raft.AppendEntriesRequest) uint64 {
	return request.PrevLogEntry + uint64(len(request.Entries))
}
