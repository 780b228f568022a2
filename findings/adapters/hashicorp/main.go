// Command hashicorp runs hashicorp/raft, unmodified, as a system under test of Seaworthy. It needs the deterministic
// runtime of the Go SDK.
package main

import (
	"log"

	"seaworthy/go/protocol"
	"seaworthy/go/seaworthy"
)

var system = seaworthy.System{
	Name:     "hashicorp",
	Features: []string{"pre_vote", "persisted", "reads", "snapshots", "learners", "membership_changes", "transfers"},
	Bugs:     bugs,
	// An only voter commits the addition of a second one by itself. That is safe, but the checkers demand the new quorum.
	MinVoters: 2,
	// The heartbeats of a leader wait for its own appends here: see storage.
	Unchecked: []string{"leader_stability"},
	// LeaderWithID promises the current leader, or none.
	NamesCurrentLeader: true,
	// VerifyLeader does not wait for the leader's first commit, which the library leaves to its users.
	NoEarlyReads: true,
	// The library calls its peers over TCP. Calls can overtake each other, because they use several connections.
	Assumes: []string{"no_duplicates"},
}

func main() {
	if err := protocol.ServeSystem(system, newNode); err != nil {
		log.Fatal(err)
	}
}

// check panics on an error that only a bug can cause. The simulator reports it as a violation of no_panic.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
