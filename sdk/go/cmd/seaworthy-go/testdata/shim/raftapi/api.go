// Package raftapi has the names that the kit expects of a lab since 2025.
package raftapi

// ApplyMsg is a committed command or a snapshot.
type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	CommandIndex, SnapshotIndex, SnapshotTerm int
	Command                                   any
	Snapshot                                  []byte
}
