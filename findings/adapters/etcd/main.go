// Command etcd runs etcd's Raft library, unmodified, as a system under test of Seaworthy.
package main

import (
	"flag"
	"log"
	"runtime"
	"runtime/debug"

	"seaworthy/go/protocol"
	"seaworthy/go/seaworthy"
)

// Mistakes in the use of the library that a scenario can inject. Most of them leave out a workaround.
const (
	// Votes and acknowledgements leave before they are durable.
	sendsEarly = "sends_early"
	// Reads use ReadOnlyLeaseBased, wherever the library accepts that.
	readsOnLease = "reads_on_lease"
	// With asynchronous writes, requests for votes leave at once, as the documentation allows.
	campaignsBeforeWrite = "campaigns_before_write"
	// With asynchronous writes, a leader goes on while its disk hangs.
	leadsOnHangingDisk = "leads_on_hanging_disk"
	// An entry that changes the configuration and the commit index that came with it are two writes.
	losesCommitOfChange = "loses_commit_of_change"
	// StepDownOnRemoval is off, as by default.
	removedLeaderStays = "removed_leader_stays"
	// A refused vote does not tell the candidate that a membership change is committed.
	refusalsLackCommit = "refusals_lack_commit"
	// A candidate of an earlier term gets no reply.
	ignoresStaleCandidate = "ignores_stale_candidate"
)

var system = seaworthy.System{
	Name: "etcd",
	Features: []string{
		"pre_vote", "check_quorum", "persisted", "reads", "follower_reads", "snapshots", "learners",
		"membership_changes", "transfers",
	},
	Bugs: []string{
		sendsEarly, readsOnLease, losesCommitOfChange, removedLeaderStays, refusalsLackCommit, ignoresStaleCandidate,
	},
	MinVoters:  1,
	Activation: "when_applied",
	// An only voter confirms a read at its commit index at once, even if a restart has set that index back.
	NoEarlyReads: true,
	// Slow disks depose a leader by design: heartbeats and their answers wait for the writes before them. With
	// asynchronous writes, holdsBack does so on purpose.
	Unchecked: []string{"leader_stability"},
}

var asyncWrites = flag.Bool("async", false, "use the library's AsyncStorageWrites")

func main() {
	if flag.Parse(); *asyncWrites {
		system.Name = "etcd-async"
		system.Bugs = append(system.Bugs, campaignsBeforeWrite, leadsOnHangingDisk)
	}
	// For speed only: there is one goroutine, and its heap is small.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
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
