package main

import (
	"github.com/hashicorp/raft"

	"seaworthy/go/protocol"
)

// storage is the library's LogStore, StableStore and SnapshotStore, and makes the records for the simulated disk.
//
// A call blocks until its records are durable, with two exceptions. A leader must append a proposal in the step in which
// it arrives, and a snapshot is one record together with the compaction that follows it. These calls return at once,
// and messages wait for their records instead.
type storage struct {
	*raft.InmemStore
	node          *node
	term, vote    uint64
	isWritingVote bool // Between the two writes.
	snapshot      *snapshot

	written, durable int           // Numbers of records since the start.
	lastUnawaited    int           // The number of the last record whose call has returned at once.
	lastAwaited      int           // The same for a call that has blocked.
	progress         chan struct{} // Is closed and replaced when records have become durable.
}

func newStorage(start *protocol.Input, n *node) *storage {
	memory := raft.NewInmemStore()
	for i, entry := range start.Log {
		log := raft.Log{Index: start.Base.Index + 1 + uint64(i), Term: entry.Term, Data: entry.Data}
		if entry.Membership != nil {
			log.Type = raft.LogConfiguration
		} else if len(entry.Data) == 0 {
			log.Type = raft.LogNoop
		}
		check(memory.StoreLog(&log))
	}
	s := &storage{InmemStore: memory, node: n, term: start.Term, vote: start.Vote, snapshot: durableSnapshot(start)}
	s.progress = make(chan struct{})
	s.restoreVote(start)
	return s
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
	check(s.InmemStore.StoreLogs(logs))
	if s.node.raft.State() == raft.Leader {
		s.write(record)
	} else {
		s.writeAndWait(record)
	}
	return nil
}

// DeleteRange implements raft.LogStore. The library deletes entries that a new snapshot covers, or a conflicting suffix.
func (s *storage) DeleteRange(first, last uint64) error {
	// An empty log is compacted from index 0, at which the last index of InmemStore would wrap around.
	check(s.InmemStore.DeleteRange(max(first, 1), last))
	if last <= s.snapshot.meta.Index {
		s.snapshot.compacted = max(s.snapshot.compacted, last)
	} else {
		s.writeAndWait(protocol.Record{Type: "append", Index: first, Entries: []protocol.Entry{}})
	}
	return nil
}

// lastConfiguration returns the configuration that the library will use when its blocked call returns.
func (s *storage) lastConfiguration() raft.Configuration {
	var log raft.Log
	for index := must(s.LastIndex()); s.snapshot.meta.Index < index && s.GetLog(index, &log) == nil; index-- {
		if log.Type == raft.LogConfiguration {
			return raft.DecodeConfiguration(log.Data)
		}
	}
	return s.snapshot.meta.Configuration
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
	s.node.output.Writes = append(s.node.output.Writes, record)
	s.written++
	s.lastUnawaited = s.written
}

func (s *storage) writeAndWait(records ...protocol.Record) {
	s.node.output.Writes = append(s.node.output.Writes, records...)
	s.written += len(records)
	// With this mistake, the library goes on as if the records were durable.
	if s.node.hasBug(sendsEarly) {
		return
	}
	s.lastAwaited = s.written
	for last := s.written; s.durable < last; {
		<-s.progress
	}
}

func (s *storage) onPersisted(count int) {
	s.durable = count
	close(s.progress)
	s.progress = make(chan struct{})
}

func (s *storage) isBlocked() bool {
	return s.durable < s.lastAwaited
}
