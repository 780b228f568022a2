package main

import (
	"math"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"seaworthy/go/protocol"
)

const maxBatchBytes = 1 << 20

// storage holds everything that the node has written, durable or not, and makes the records for the simulated disk.
type storage struct {
	*raft.MemoryStorage
	maxBatchEntries uint64
	hardState       hardState
	writtenState    hardState // That of the last record.
	applied         uint64
	confState       *pb.ConfState // The configuration at applied.

	records          []protocol.Record // Not in an output yet.
	written, durable int               // Numbers of records since the start.
	appends          []pendingAppend   // Oldest first.
}

type hardState struct{ term, vote, commit uint64 }

// update is what a Ready asks to store. Each part may be empty.
type update struct {
	state    *pb.HardState
	snapshot *pb.Snapshot
	entries  []*pb.Entry
	mustSync bool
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
		hardState:       hardState{start.Term, start.Vote, start.Commit},
		applied:         start.Snapshot.Index,
		confState:       toConfState(start.Membership),
	}
	s.writtenState = s.hardState
	// The log may begin before the snapshot, but only a snapshot can tell MemoryStorage where it begins.
	if start.Base.Index > 0 {
		base := &pb.SnapshotMetadata{Index: new(start.Base.Index), Term: new(start.Base.Term), ConfState: s.confState}
		check(s.ApplySnapshot(&pb.Snapshot{Metadata: base, Data: start.Snapshot.Data}))
	}
	entries := make([]*pb.Entry, len(start.Log))
	for i, entry := range start.Log {
		entries[i] = &pb.Entry{Index: new(start.Base.Index + 1 + uint64(i)), Term: new(entry.Term), Data: entry.Data}
		if entry.Membership != nil {
			entries[i].Type = pb.EntryConfChangeV2.Enum()
		}
	}
	check(s.Append(entries))
	if start.Base.Index < start.Snapshot.Index {
		must(s.CreateSnapshot(start.Snapshot.Index, s.confState, start.Snapshot.Data))
	}
	return s
}

// InitialState implements raft.Storage.
func (s *storage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	state := s.hardState
	return &pb.HardState{Term: &state.term, Vote: &state.vote, Commit: &state.commit}, s.confState, nil
}

// Entries implements raft.Storage. The library limits a batch in bytes, and scenarios in entries. It takes a short result
// to mean that the next entry does not fit.
func (s *storage) Entries(low, high, maxBytes uint64) ([]*pb.Entry, error) {
	if maxBytes <= maxBatchBytes {
		high = min(high, low+s.maxBatchEntries)
	}
	return s.MemoryStorage.Entries(low, high, maxBytes)
}

// save makes a record of each part, in the order of the etcd server: a commit index must not be durable before its
// entries. A crash always loses a state that need not be synced.
func (s *storage) save(u update) {
	hasSnapshot := !raft.IsEmptySnap(u.snapshot)
	// The checkers allow no entry of a later term than that of its node, also after a crash.
	if s.hardState.term < u.state.GetTerm() && (hasSnapshot || len(u.entries) > 0) {
		s.hardState.term, s.hardState.vote = u.state.GetTerm(), u.state.GetVote()
		s.writeHardState()
	}
	if hasSnapshot {
		s.installSnapshot(u.snapshot)
	}
	s.writeEntries(u.entries)
	if !raft.IsEmptyHardState(u.state) {
		s.hardState = hardState{u.state.GetTerm(), u.state.GetVote(), u.state.GetCommit()}
	}
	if (u.mustSync || hasSnapshot) && s.hardState != s.writtenState {
		s.writeHardState()
	}
}

func (s *storage) writeHardState() {
	state := s.hardState
	s.writtenState = state
	s.write(protocol.Record{Type: "term", Term: state.term, Vote: state.vote, Commit: state.commit})
}

func (s *storage) writeEntries(entries []*pb.Entry) {
	if len(entries) == 0 {
		return
	}
	check(s.Append(entries))
	record := protocol.Record{Type: "append", Index: entries[0].GetIndex()}
	for _, entry := range entries {
		described := protocol.Entry{Term: entry.GetTerm(), Data: entry.Data}
		if isChange(entry) {
			described.Membership = toMembership(s.confStateAt(entry.GetIndex()))
		}
		record.Entries = append(record.Entries, described)
	}
	s.write(record)
	s.appends = append(s.appends, pendingAppend{record: s.written, firstIndex: record.Index})
}

// confStateAt returns the configuration after an entry that is not applied yet. The log holds only the differences.
func (s *storage) confStateAt(index uint64) *pb.ConfState {
	conf := s.confState
	for _, entry := range must(s.Entries(s.applied+1, index+1, math.MaxUint64)) {
		if isChange(entry) {
			conf = must(changed(conf, decodeChange(entry)))
		}
	}
	return conf
}

func (s *storage) installSnapshot(snapshot *pb.Snapshot) {
	check(s.ApplySnapshot(snapshot))
	s.applied, s.confState = snapshot.Metadata.GetIndex(), snapshot.Metadata.ConfState
	s.writeSnapshot(snapshot)
}

func (s *storage) takeSnapshot(in *protocol.Input) {
	if in.Index <= must(s.Snapshot()).Metadata.GetIndex() {
		return
	}
	conf := toConfState(in.Membership)
	snapshot := must(s.CreateSnapshot(in.Index, conf, in.Data))
	if must(s.FirstIndex()) <= in.Compacted {
		check(s.Compact(in.Compacted))
	}
	s.writeSnapshot(snapshot)
}

func (s *storage) writeSnapshot(snapshot *pb.Snapshot) {
	compacted := must(s.FirstIndex()) - 1
	s.write(protocol.Record{
		Type:       "snapshot",
		Index:      snapshot.Metadata.GetIndex(),
		Term:       snapshot.Metadata.GetTerm(),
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
