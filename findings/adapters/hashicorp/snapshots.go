package main

import (
	"bytes"
	"io"

	"github.com/hashicorp/raft"

	"seaworthy/go/protocol"
)

type snapshot struct {
	meta raft.SnapshotMeta
	data []byte
	// The log begins after this index. The record points here, because the library compacts later in the same step.
	compacted uint64
}

// durableSnapshot also stands in for raft.BootstrapCluster: the snapshot of the empty log names the founders.
func durableSnapshot(start *protocol.Input) *snapshot {
	meta := raft.SnapshotMeta{
		Version:       raft.SnapshotVersionMax,
		Index:         start.Snapshot.Index,
		Term:          start.Snapshot.Term,
		Configuration: toConfiguration(start.Membership),
		// For the library, 0 means that there is no configuration.
		ConfigurationIndex: max(start.Snapshot.Index, 1),
		Size:               int64(len(start.Snapshot.Data)),
	}
	return &snapshot{meta: meta, data: start.Snapshot.Data, compacted: start.Base.Index}
}

// List implements raft.SnapshotStore.
func (s *storage) List() ([]*raft.SnapshotMeta, error) {
	return []*raft.SnapshotMeta{&s.snapshot.meta}, nil
}

// Open implements raft.SnapshotStore.
func (s *storage) Open(string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	return &s.snapshot.meta, io.NopCloser(bytes.NewReader(s.snapshot.data)), nil
}

// Create implements raft.SnapshotStore.
func (s *storage) Create(
	version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	meta := raft.SnapshotMeta{Version: version, Index: index, Term: term, Configuration: conf, ConfigurationIndex: confIndex}
	return &snapshotSink{storage: s, meta: meta}, nil
}

// snapshotSink implements raft.SnapshotSink.
type snapshotSink struct {
	bytes.Buffer
	storage *storage
	meta    raft.SnapshotMeta
}

func (*snapshotSink) ID() string    { return "" }
func (*snapshotSink) Cancel() error { return nil }

func (sink *snapshotSink) Close() error {
	s, meta := sink.storage, sink.meta
	meta.Size = int64(sink.Len())
	s.snapshot = &snapshot{meta: meta, data: sink.Bytes(), compacted: s.snapshot.compacted}
	if !s.hasEntry(meta.Index, meta.Term) {
		s.snapshot.compacted = meta.Index
	}
	s.write(protocol.Record{
		Type:       "snapshot",
		Index:      meta.Index,
		Term:       meta.Term,
		Data:       s.snapshot.data,
		Compacted:  &s.snapshot.compacted,
		Membership: toMembership(meta.Configuration),
	})
	return nil
}

// stateMachine implements raft.ConfigurationStore and raft.FSMSnapshot. It only passes on the state for a snapshot: the
// simulator applies entries and snapshots itself.
type stateMachine struct {
	state []byte
}

func (stateMachine) Apply(*raft.Log) any                           { return nil }
func (stateMachine) StoreConfiguration(uint64, raft.Configuration) {}
func (stateMachine) Restore(io.ReadCloser) error                   { return nil }
func (m stateMachine) Snapshot() (raft.FSMSnapshot, error)         { return m, nil }
func (stateMachine) Release()                                      {}

func (m stateMachine) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(m.state)
	return err
}
