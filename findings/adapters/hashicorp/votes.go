package main

import (
	"github.com/hashicorp/raft"

	"seaworthy/go/protocol"
)

// The keys under which the library stores term and vote.
const (
	termKey     = "CurrentTerm"
	voteTermKey = "LastVoteTerm"
	voteKey     = "LastVoteCand"
)

// restoreVote fills the StableStore from the disk.
//
// The library stores a vote in two writes: its term, then its candidate. A `term` record stands for both. With
// tearsVote, an `other` record also holds the two keys as they are after each write. If a crash keeps only the first,
// the library starts with a vote that it never decided on, and that the checkers do not find on the disk.
func (s *storage) restoreVote(start *protocol.Input) {
	check(s.InmemStore.SetUint64([]byte(termKey), start.Term))
	term, candidate := start.Term, start.Vote
	if candidate == 0 && start.Other != nil {
		term, candidate = start.Other[0], start.Other[1]
	}
	if candidate != 0 {
		check(s.InmemStore.SetUint64([]byte(voteTermKey), term))
		check(s.InmemStore.Set([]byte(voteKey), []byte(serverAddress(candidate))))
	}
}

// SetUint64 implements raft.StableStore.
func (s *storage) SetUint64(key []byte, value uint64) error {
	check(s.InmemStore.SetUint64(key, value))
	switch {
	case string(key) == termKey && value != s.term:
		s.term, s.vote, s.node.asksForPreVotes = value, 0, false
		s.writeAndWait(protocol.Record{Type: "term", Term: s.term})
	case string(key) == voteTermKey && s.node.hasBug(tearsVote):
		s.isWritingVote = true
		s.writeAndWait(s.voteKeys())
	}
	return nil
}

// Set implements raft.StableStore. The library calls it only for the candidate of a vote.
func (s *storage) Set(key, value []byte) error {
	check(s.InmemStore.Set(key, value))
	s.isWritingVote = false
	var records []protocol.Record
	// The fast path for heartbeats may have raised the term since the library decided on this vote.
	if must(s.GetUint64([]byte(voteTermKey))) == s.term {
		s.vote = nodeID(raft.ServerID(value))
		records = append(records, protocol.Record{Type: "term", Term: s.term, Vote: s.vote})
	}
	if s.node.hasBug(tearsVote) {
		records = append(records, s.voteKeys())
	}
	s.writeAndWait(records...)
	return nil
}

func (s *storage) voteKeys() protocol.Record {
	candidate, _ := s.Get([]byte(voteKey)) // An error means that there is none.
	term := must(s.GetUint64([]byte(voteTermKey)))
	return protocol.Record{Type: "other", Value: []uint64{term, nodeID(raft.ServerID(candidate))}}
}
