package main

import (
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"seaworthy/go/protocol"
)

// encodeMessage wraps a message, and tells the checkers what its sender promises: a vote or an acknowledgement.
func encodeMessage(m *pb.Message) protocol.Message {
	out := protocol.Message{To: m.GetTo(), Term: m.GetTerm(), Body: must(proto.Marshal(m))}
	switch m.GetType() {
	case pb.MsgPreVote:
		out.Type, out.LastIndex, out.LastTerm = "PreVote", new(m.GetIndex()), new(m.GetLogTerm())
	case pb.MsgPreVoteResp:
		out.Type, out.Granted = "PreVoteReply", new(!m.GetReject())
	case pb.MsgVote:
		out.Type, out.LastIndex, out.LastTerm = "RequestVote", new(m.GetIndex()), new(m.GetLogTerm())
	case pb.MsgVoteResp:
		out.Type, out.Granted = "VoteReply", new(!m.GetReject())
	case pb.MsgApp, pb.MsgHeartbeat:
		out.Type, out.PrevIndex, out.PrevTerm, out.Entries = "AppendEntries", m.GetIndex(), m.GetLogTerm(), len(m.Entries)
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		out.Type, out.Success, out.MatchIndex = "AppendReply", new(!m.GetReject()), m.GetIndex()
		if m.GetReject() {
			out.MatchIndex = m.GetRejectHint()
		}
	case pb.MsgSnap:
		last := m.Snapshot.Metadata
		out.Type, out.LastIndex, out.LastTerm = "InstallSnapshot", new(last.GetIndex()), new(last.GetTerm())
	case pb.MsgTimeoutNow:
		out.Type = "TimeoutNow"
	case pb.MsgReadIndex:
		out.Type = "ReadIndex"
	case pb.MsgReadIndexResp:
		out.Type = "ReadIndexReply"
	default:
		out.Type = m.GetType().String()
	}
	return out
}

func decodeMessage(in protocol.Message) *pb.Message {
	m := &pb.Message{}
	check(proto.Unmarshal(in.Body, m))
	return m
}
