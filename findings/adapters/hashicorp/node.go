package main

import (
	"math"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"seaworthy/go/deterministic"
	"seaworthy/go/protocol"
)

// node runs the goroutines of one raft.Raft in a bubble. Only one goroutine runs at a time, until it blocks, so the
// adapter needs no locks.
type node struct {
	config raft.Config
	bugs   []string

	bubble *deterministic.Bubble
	now    time.Duration // The clock of the bubble.
	ahead  time.Duration // How far "campaign" has moved that clock ahead of the node's.

	raft      *raft.Raft
	storage   *storage
	transport *transport
	machine   stateMachine

	reads            []string // Wait for the next confirmation.
	isConfirming     bool
	lastTransferTerm uint64
	asksForPreVotes  bool // Whether its last campaign has not got further.

	lastCommit   uint64 // The library's own commit index at the last output.
	lastApplied  uint64 // The same for its applied index.
	shownCommit  uint64
	shownServers []raft.Server
	output       protocol.Output   // The output that is being collected.
	outputs      []protocol.Output // The finished outputs of this step.
}

func newNode(start *protocol.Input) protocol.Node {
	// The library draws timeouts between this and its double, and sends heartbeats after a tenth.
	timeout := max(duration(start.Settings.ElectionTimeoutMin), 5*time.Millisecond)
	return &node{
		bugs:   start.Bugs,
		bubble: deterministic.NewBubble(start.Seed, deterministic.Options{}),
		config: raft.Config{
			ProtocolVersion:    raft.ProtocolVersionMax,
			PreVoteDisabled:    !start.Settings.PreVote,
			LocalID:            serverID(start.Node),
			HeartbeatTimeout:   timeout,
			ElectionTimeout:    timeout,
			LeaderLeaseTimeout: timeout,
			CommitTimeout:      max(duration(start.Settings.HeartbeatInterval), time.Millisecond),
			MaxAppendEntries:   min(start.Settings.MaxBatchEntries, 1024),
			TrailingLogs:       raft.DefaultConfig().TrailingLogs,
			// The simulator says when to take a snapshot.
			SnapshotInterval:  24 * time.Hour,
			SnapshotThreshold: 1 << 62,
			Logger:            hclog.NewNullLogger(),
		},
	}
}

// Step implements protocol.Node.
func (n *node) Step(in *protocol.Input) []protocol.Output {
	n.outputs = n.outputs[:0]
	if in.Type == "campaign" {
		n.ahead += 2 * n.config.ElectionTimeout
	}
	n.now = duration(in.Now) + n.ahead
	if next, ok := n.bubble.NextTimer(); ok && next <= n.now {
		n.run(func() {})
	}
	if in.Type != "timeout" || len(n.outputs) == 0 {
		n.run(func() { n.onInput(in) })
	}
	return n.outputs
}

// Stop implements protocol.Node.
func (n *node) Stop() {
	n.bubble.Run(n.now, func() {
		n.raft.Shutdown()
		close(n.transport.closed)
		n.storage.onPersisted(math.MaxInt)
	})
	n.bubble.Close()
}

var roleNames = [...]string{
	raft.Follower: "follower", raft.Candidate: "candidate", raft.Leader: "leader", raft.Shutdown: "shutdown",
}

// run starts f as a goroutine, and shows the state in which all goroutines are blocked.
func (n *node) run(f func()) {
	wasBlocked := n.storage != nil && n.storage.isBlocked()
	n.bubble.Run(n.now, f)
	out := n.output
	n.output = protocol.Output{}
	out.Role, out.Leader = n.role(), n.leader()
	out.Term, out.Vote, out.Commit = n.storage.term, n.storage.vote, n.commitIndex()
	if applied := n.raft.AppliedIndex(); applied != out.Commit {
		out.Applied = &applied
	}
	// Only a write, or the return from one, changes the configuration.
	if n.shownServers == nil || len(out.Writes) > 0 || wasBlocked && !n.storage.isBlocked() {
		conf := n.configuration()
		if n.storage.isBlocked() {
			conf = n.storage.lastConfiguration()
		}
		if !slices.Equal(conf.Servers, n.shownServers) {
			out.Membership, n.shownServers = toMembership(conf), conf.Servers
		}
	}
	if next, ok := n.bubble.NextTimer(); ok {
		out.Deadline = protocol.Micros((next - n.ahead + time.Microsecond - 1).Microseconds())
	}
	// Checkers judge a commit by the configuration that they saw last, and a smaller one can commit entries at once.
	if out.Role == "leader" && out.Membership != nil && n.shownCommit < out.Commit {
		before := out
		before.Commit, before.Sends, before.Reads = n.shownCommit, nil, nil
		before.Applied = new(min(n.shownCommit, n.raft.AppliedIndex()))
		n.outputs, out.Writes = append(n.outputs, before), nil
	}
	n.outputs, n.shownCommit = append(n.outputs, out), out.Commit
}

// commitIndex includes the snapshot, which does not move the library's commit index, unless that would hide a fall.
// The simulator never takes back an applied entry, so a fall of the applied index is shown here too.
func (n *node) commitIndex() uint64 {
	commit, applied := n.lastCommit, n.lastApplied
	n.lastCommit, n.lastApplied = n.raft.CommitIndex(), n.raft.AppliedIndex()
	switch {
	case n.lastCommit < commit:
		return n.lastCommit
	case n.lastApplied < applied:
		return n.lastApplied
	}
	return max(n.lastCommit, n.storage.snapshot.meta.Index)
}

// role tells apart the states that the library calls Candidate.
func (n *node) role() string {
	state := n.raft.State()
	switch {
	case state == raft.Candidate && n.asksForPreVotes:
		return "pre_candidate"
	case state == raft.Candidate && n.storage.vote != nodeID(n.config.LocalID):
		return "follower" // It is writing its new term.
	}
	return roleNames[state]
}

// onInput ignores most futures of the library: the simulator watches the log for the result.
func (n *node) onInput(in *protocol.Input) {
	switch in.Type {
	case "start":
		n.storage, n.transport = newStorage(in, n), newTransport(in, n)
		n.startLibrary()
	case "message":
		n.transport.receive(in.From, in.Message)
	case "persisted":
		n.storage.onPersisted(in.Count)
	case "propose":
		if !n.storage.isBlocked() { // A proposal is appended at once or never.
			n.raft.Apply(in.Data, 0)
		}
	case "read":
		n.read(in.ID)
	case "transfer":
		n.transferLeadership(in.To)
	case "change_membership":
		n.changeMembership(in.Changes)
	case "snapshot":
		n.takeSnapshot(in)
	}
}

func (n *node) startLibrary() {
	n.raft = must(raft.NewRaft(&n.config, &n.machine, n.storage, n.storage, n.storage, n.transport))
	n.lastCommit = 0 // The library does not store it, and a workaround restarts the library.
}

// read confirms reads in batches. The library keeps the calls of VerifyLeader in a map by their address, so the order
// of many concurrent ones would not be deterministic.
func (n *node) read(id string) {
	n.reads = append(n.reads, id)
	for !n.isConfirming && len(n.reads) > 0 {
		batch := n.reads
		n.reads, n.isConfirming = nil, true
		if n.confirmLeadership() == nil {
			for _, id := range batch {
				n.output.Reads = append(n.output.Reads, protocol.Read{ID: id, Index: n.raft.AppliedIndex()})
			}
		}
		n.isConfirming = false
	}
}

func (n *node) takeSnapshot(in *protocol.Input) {
	// The library takes it at the last entry that the state machine has got, which is never a no-op.
	var last raft.Log
	isPossible := in.Index == n.raft.AppliedIndex() && n.storage.GetLog(in.Index, &last) == nil && last.Type != raft.LogNoop
	if !isPossible || n.storage.isBlocked() {
		n.output.WantsSnapshot = true
		return
	}
	config := n.raft.ReloadableConfig()
	config.TrailingLogs = n.raft.LastIndex() - in.Compacted
	check(n.raft.ReloadConfig(config))
	n.machine.state = in.Data
	n.raft.Snapshot()
}

func (n *node) hasBug(name string) bool {
	return slices.Contains(n.bugs, name)
}

func duration(micros protocol.Micros) time.Duration {
	return time.Duration(micros) * time.Microsecond
}
