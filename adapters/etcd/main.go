// Command etcd runs etcd's Raft library, unmodified, as a system under test of Seaworthy.
package main

import (
	"log"
	"runtime"
	"runtime/debug"

	"seaworthy/go/protocol"
)

// Mistakes in the use of the library that a scenario can inject. Most of them leave out a workaround.
const (
	// Votes and acknowledgements leave before they are durable.
	sendsEarly = "sends_early"
	// Reads use ReadOnlyLeaseBased, wherever the library accepts that.
	readsOnLease = "reads_on_lease"
	// Checkers see the library's next index of each follower without a correction.
	showsRawNextIndex = "shows_raw_next_index"
	// An only voter acts as leader before its vote is durable.
	soleVoterLeadsAtOnce = "sole_voter_leads_at_once"
	// An only voter applies committed entries while they are being written.
	soleVoterCommitsAtOnce = "sole_voter_commits_at_once"
	// A leader that has lost its vote is not made to step down.
	removedLeaderStays = "removed_leader_stays"
	// A refused vote does not tell the candidate that a membership change is committed.
	refusalsLackCommit = "refusals_lack_commit"
	// A candidate of an earlier term gets no reply.
	ignoresStaleCandidate = "ignores_stale_candidate"
	// A forwarded read that arrives twice has the same context both times.
	reusesReadContext = "reuses_read_context"
)

var system = protocol.System{
	Name: "etcd",
	Features: []string{
		"pre_vote", "check_quorum", "persisted", "reads", "follower_reads", "snapshots", "learners",
		"membership_changes", "transfers",
	},
	Bugs: []string{
		sendsEarly, readsOnLease, showsRawNextIndex, soleVoterLeadsAtOnce, soleVoterCommitsAtOnce,
		removedLeaderStays, refusalsLackCommit, ignoresStaleCandidate, reusesReadContext,
	},
	MinVoters:  1,
	Activation: "when_applied",
	// Slow disks depose a leader by design: heartbeats and their answers wait for the writes before them.
	Unchecked: []string{"leader_stability"},
	Batches:   true,
}

func main() {
	// For speed only: there is one goroutine, and its heap is small.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
	if err := protocol.Serve(system, newNode); err != nil {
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
