package main

import (
	pb "go.etcd.io/etcd/raft/v3/raftpb"

	"seaworthy/go/protocol"
)

// encodeMessage wraps a message, and tells the checkers what its sender promises: a vote or an acknowledgement.
func encodeMessage(m pb.Message) protocol.Message {
	out := protocol.Message{To: m.To, Term: m.Term, Body: must(m.Marshal())}
	switch m.Type {
	case pb.MsgPreVote:
		out.Type, out.LastIndex, out.LastTerm = "PreVote", pointer(m.Index), pointer(m.LogTerm)
	case pb.MsgPreVoteResp:
		out.Type, out.Granted = "PreVoteReply", pointer(!m.Reject)
	case pb.MsgVote:
		out.Type, out.LastIndex, out.LastTerm = "RequestVote", pointer(m.Index), pointer(m.LogTerm)
	case pb.MsgVoteResp:
		out.Type, out.Granted = "VoteReply", pointer(!m.Reject)
	case pb.MsgApp, pb.MsgHeartbeat:
		out.Type, out.PrevIndex, out.PrevTerm, out.Entries = "AppendEntries", m.Index, m.LogTerm, len(m.Entries)
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		out.Type, out.Success, out.MatchIndex = "AppendReply", pointer(!m.Reject), m.Index
		if m.Reject {
			out.MatchIndex = m.RejectHint
		}
	case pb.MsgSnap:
		last := m.Snapshot.Metadata
		out.Type, out.LastIndex, out.LastTerm = "InstallSnapshot", pointer(last.Index), pointer(last.Term)
	case pb.MsgTimeoutNow:
		out.Type = "TimeoutNow"
	case pb.MsgReadIndex:
		out.Type = "ReadIndex"
	case pb.MsgReadIndexResp:
		out.Type = "ReadIndexReply"
	default:
		out.Type = m.Type.String()
	}
	return out
}

func decodeMessage(in protocol.Message) (m pb.Message) {
	check(m.Unmarshal(in.Body))
	return m
}

func pointer[T any](value T) *T {
	return &value
}
