package main

import (
	"math"

	"go.etcd.io/etcd/raft/v3"
	pb "go.etcd.io/etcd/raft/v3/raftpb"

	"seaworthy/go/protocol"
)

const maxBatchBytes = 1 << 20

// storage holds everything that the node has written, durable or not, and makes the records for the simulated disk.
type storage struct {
	*raft.MemoryStorage
	maxBatchEntries uint64
	hardState       pb.HardState
	applied         uint64
	confState       pb.ConfState // The configuration at applied.

	records          []protocol.Record // Not in an output yet.
	written, durable int               // Numbers of records since the start.
	appends          []pendingAppend   // Oldest first.
}

// pendingAppend is a record with entries that is not durable yet.
type pendingAppend struct {
	record     int
	firstIndex uint64
}

func newStorage(start *protocol.Input) *storage {
	s := &storage{
		MemoryStorage:   raft.NewMemoryStorage(),
		maxBatchEntries: uint64(start.Settings.MaxBatchEntries),
		hardState:       pb.HardState{Term: start.Term, Vote: start.Vote, Commit: start.Commit},
		applied:         start.Snapshot.Index,
		confState:       toConfState(start.Membership),
	}
	// The log may begin before the snapshot, but only a snapshot can tell MemoryStorage where it begins.
	if start.Base.Index > 0 {
		base := pb.SnapshotMetadata{Index: start.Base.Index, Term: start.Base.Term, ConfState: s.confState}
		check(s.ApplySnapshot(pb.Snapshot{Metadata: base, Data: start.Snapshot.Data}))
	}
	entries := make([]pb.Entry, len(start.Log))
	for i, entry := range start.Log {
		entries[i] = pb.Entry{Index: start.Base.Index + 1 + uint64(i), Term: entry.Term, Data: entry.Data}
		if entry.Membership != nil {
			entries[i].Type = pb.EntryConfChangeV2
		}
	}
	check(s.Append(entries))
	if start.Base.Index < start.Snapshot.Index {
		must(s.CreateSnapshot(start.Snapshot.Index, &s.confState, start.Snapshot.Data))
	}
	return s
}

// InitialState implements raft.Storage.
func (s *storage) InitialState() (pb.HardState, pb.ConfState, error) {
	return s.hardState, s.confState, nil
}

// Entries implements raft.Storage. The library limits a batch in bytes, and scenarios in entries. It takes a short result
// to mean that the next entry does not fit.
func (s *storage) Entries(low, high, maxBytes uint64) ([]pb.Entry, error) {
	if maxBytes <= maxBatchBytes {
		high = min(high, low+s.maxBatchEntries)
	}
	return s.MemoryStorage.Entries(low, high, maxBytes)
}

func (s *storage) writeHardState(state pb.HardState) {
	s.hardState = state
	s.write(protocol.Record{Type: "term", Term: state.Term, Vote: state.Vote, Commit: state.Commit})
}

func (s *storage) writeEntries(entries []pb.Entry) {
	if len(entries) == 0 {
		return
	}
	check(s.Append(entries))
	record := protocol.Record{Type: "append", Index: entries[0].Index}
	for _, entry := range entries {
		described := protocol.Entry{Term: entry.Term, Data: entry.Data}
		if entry.Type == pb.EntryConfChangeV2 {
			described.Membership = toMembership(s.confStateAt(entry.Index))
		}
		record.Entries = append(record.Entries, described)
	}
	s.write(record)
	s.appends = append(s.appends, pendingAppend{record: s.written, firstIndex: record.Index})
}

// confStateAt returns the configuration after an entry that is not applied yet. The log holds only the differences.
func (s *storage) confStateAt(index uint64) pb.ConfState {
	conf := s.confState
	for _, entry := range must(s.Entries(s.applied+1, index+1, math.MaxUint64)) {
		if entry.Type == pb.EntryConfChangeV2 {
			conf = must(changed(conf, decodeChange(entry)))
		}
	}
	return conf
}

func (s *storage) installSnapshot(snapshot pb.Snapshot) {
	check(s.ApplySnapshot(snapshot))
	s.applied, s.confState = snapshot.Metadata.Index, snapshot.Metadata.ConfState
	s.writeSnapshot(snapshot)
}

func (s *storage) takeSnapshot(in *protocol.Input) {
	if in.Index <= must(s.Snapshot()).Metadata.Index {
		return
	}
	conf := toConfState(in.Membership)
	snapshot := must(s.CreateSnapshot(in.Index, &conf, in.Data))
	if must(s.FirstIndex()) <= in.Compacted {
		check(s.Compact(in.Compacted))
	}
	s.writeSnapshot(snapshot)
}

func (s *storage) writeSnapshot(snapshot pb.Snapshot) {
	compacted := must(s.FirstIndex()) - 1
	s.write(protocol.Record{
		Type:       "snapshot",
		Index:      snapshot.Metadata.Index,
		Term:       snapshot.Metadata.Term,
		Data:       snapshot.Data,
		Compacted:  &compacted,
		Membership: toMembership(snapshot.Metadata.ConfState),
	})
}

func (s *storage) write(record protocol.Record) {
	s.records = append(s.records, record)
	s.written++
}

func (s *storage) takeRecords() []protocol.Record {
	records := s.records
	s.records = nil
	return records
}

func (s *storage) onPersisted(count int) {
	s.durable = count
	for len(s.appends) > 0 && s.appends[0].record <= count {
		s.appends = s.appends[1:]
	}
}

func (s *storage) isDurable() bool {
	return s.durable == s.written
}

// durableIndex returns how far the log is durable.
func (s *storage) durableIndex() uint64 {
	index := must(s.LastIndex())
	for _, pending := range s.appends {
		index = min(index, pending.firstIndex-1)
	}
	return index
}
