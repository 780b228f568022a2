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

// storage is the library's LogStore, StableStore and SnapshotStore, and makes the records for the simulated disk.
//
// Its calls return at once. That is safe, because the simulator holds messages back until the records before them are
// durable, and with two voters or more a node decides nothing without a message.
type storage struct {
	*raft.InmemStore
	term, vote uint64
	snapshot   *snapshot
	output     *protocol.Output
}

func newStorage(start *protocol.Input, output *protocol.Output) *storage {
	memory := raft.NewInmemStore()
	check(memory.SetUint64([]byte(termKey), start.Term))
	if start.Vote != 0 {
		check(memory.SetUint64([]byte(voteTermKey), start.Term))
		check(memory.Set([]byte(voteKey), []byte(serverAddress(start.Vote))))
	}
	for i, entry := range start.Log {
		log := raft.Log{Index: start.Base.Index + 1 + uint64(i), Term: entry.Term, Data: entry.Data}
		if entry.Membership != nil {
			log.Type = raft.LogConfiguration
		} else if len(entry.Data) == 0 {
			log.Type = raft.LogNoop
		}
		check(memory.StoreLog(&log))
	}
	return &storage{InmemStore: memory, term: start.Term, vote: start.Vote, snapshot: durableSnapshot(start), output: output}
}

// SetUint64 implements raft.StableStore.
func (s *storage) SetUint64(key []byte, value uint64) error {
	if string(key) == termKey && value != s.term {
		s.term, s.vote = value, 0
		s.write(protocol.Record{Type: "term", Term: s.term})
	}
	return s.InmemStore.SetUint64(key, value)
}

// Set implements raft.StableStore.
func (s *storage) Set(key, value []byte) error {
	if string(key) == voteKey {
		s.vote = nodeID(raft.ServerID(value))
		s.write(protocol.Record{Type: "term", Term: must(s.GetUint64([]byte(voteTermKey))), Vote: s.vote})
	}
	return s.InmemStore.Set(key, value)
}

// StoreLog implements raft.LogStore.
func (s *storage) StoreLog(log *raft.Log) error {
	return s.StoreLogs([]*raft.Log{log})
}

// StoreLogs implements raft.LogStore.
func (s *storage) StoreLogs(logs []*raft.Log) error {
	record := protocol.Record{Type: "append", Index: logs[0].Index}
	for _, log := range logs {
		entry := protocol.Entry{Term: log.Term, Data: log.Data}
		if log.Type == raft.LogConfiguration {
			entry.Membership = toMembership(raft.DecodeConfiguration(log.Data))
		}
		record.Entries = append(record.Entries, entry)
	}
	s.write(record)
	return s.InmemStore.StoreLogs(logs)
}

// DeleteRange implements raft.LogStore. The library deletes entries that a new snapshot covers, or a conflicting suffix.
func (s *storage) DeleteRange(first, last uint64) error {
	if last <= s.snapshot.meta.Index {
		s.snapshot.compacted = max(s.snapshot.compacted, last)
	} else {
		s.write(protocol.Record{Type: "append", Index: first, Entries: []protocol.Entry{}})
	}
	// An empty log is compacted from index 0, at which the last index of InmemStore would wrap around.
	return s.InmemStore.DeleteRange(max(first, 1), last)
}

// lastCompacted returns the index before the library's first entry.
func (s *storage) lastCompacted() uint64 {
	if first := must(s.FirstIndex()); first > 0 {
		return first - 1
	}
	return s.snapshot.meta.Index
}

func (s *storage) hasEntry(index, term uint64) bool {
	var log raft.Log
	return s.GetLog(index, &log) == nil && log.Term == term
}

func (s *storage) write(record protocol.Record) {
	s.output.Writes = append(s.output.Writes, record)
}
