package main

import (
	"io"
	"log"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"seaworthy/go/protocol"
)

// node passes inputs to the library. ready.go handles the results.
type node struct {
	id       uint64
	settings protocol.Settings
	bugs     []string
	now      protocol.Micros

	raft    *raft.RawNode
	storage *storage
	ticker  *ticker

	softState     raft.SoftState    // Role and leader, as far as the node has acted on them.
	pending       []pendingWork     // Oldest first.
	waitsForDisk  bool              // Whether the library gets nothing until the pending work is done.
	diskWorkedAt  protocol.Micros   // The last time when the disk was idle or finished a write.
	waiting       []*protocol.Input // Inputs that the library must not get yet.
	sentSnapshots []sentSnapshot    // Oldest first.

	output  protocol.Output   // The output that is being collected.
	outputs []protocol.Output // The finished outputs of this step.

	// These hold the lists of all outputs of this step, so that their memory is reused.
	sends          []protocol.Message
	shownFollowers []protocol.Follower
}

// pendingWork is done when this many records are durable.
type pendingWork struct {
	records int
	do      func()
}

type sentSnapshot struct {
	to uint64
	at protocol.Micros
}

func newNode(start *protocol.Input) protocol.Node {
	n := &node{
		id:       start.Node,
		settings: start.Settings,
		bugs:     start.Bugs,
		storage:  newStorage(start),
		ticker:   newTicker(start),
	}
	n.startLibrary()
	return n
}

// startLibrary creates a follower from the storage.
func (n *node) startLibrary() {
	config := raft.Config{
		ID:                       n.id,
		ElectionTick:             n.ticker.electionMin,
		HeartbeatTick:            ticksPerHeartbeat,
		Storage:                  n.storage,
		Applied:                  n.storage.applied,
		MaxSizePerMsg:            maxBatchBytes,
		MaxCommittedSizePerReady: math.MaxUint64,
		MaxInflightMsgs:          n.settings.MaxInflightMessages,
		CheckQuorum:              n.settings.CheckQuorum,
		PreVote:                  n.settings.PreVote,
		AsyncStorageWrites:       *asyncWrites,
		StepDownOnRemoval:        !n.hasBug(removedLeaderStays),
		// The simulator proposes only to leaders, and expects the entry in the same step.
		DisableProposalForwarding: true,
		// With os.Stderr and no quietLogger, the library's log appears in the trace.
		Logger: quietLogger{&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}},
	}
	if n.settings.MaxBatchEntries == 1 {
		config.MaxSizePerMsg = 0 // This also limits entries that are not in the storage yet.
	}
	if n.hasBug(readsOnLease) && config.CheckQuorum {
		config.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	n.raft, n.softState = must(raft.NewRawNode(&config)), raft.SoftState{}
	n.ticker.attach(n.raft)
}

// quietLogger saves the time to format lines that are discarded.
type quietLogger struct{ raft.Logger }

func (quietLogger) Infof(string, ...any) {}

// Step implements protocol.Node.
func (n *node) Step(in *protocol.Input) []protocol.Output {
	n.now, n.outputs = in.Now, n.outputs[:0]
	n.sends, n.shownFollowers = n.sends[:0], n.shownFollowers[:0]
	if n.storage.isDurable() || in.Type == "persisted" {
		n.diskWorkedAt = n.now
	}
	if !n.waitsForDisk {
		n.passTime()
	}
	if in.Type == "persisted" {
		n.onPersisted(in.Count)
	} else {
		n.onInput(in)
	}
	if len(n.outputs) == 0 {
		n.show()
	}
	if !n.waitsForDisk && (n.leads() || n.isVoter()) {
		n.outputs[len(n.outputs)-1].Deadline = n.ticker.deadline(n.leads())
	}
	return n.outputs
}

// Stop implements protocol.Node.
func (n *node) Stop() {}

func (n *node) passTime() {
	// Without a report, the library never sends a lost snapshot again. It ignores reports about one that has arrived.
	for len(n.sentSnapshots) > 0 && n.sentSnapshots[0].at+n.settings.ElectionTimeoutMax <= n.now {
		n.raft.ReportSnapshot(n.sentSnapshots[0].to, raft.SnapshotFailure)
		n.sentSnapshots = n.sentSnapshots[1:]
	}
	n.ticker.advance(n.now, n.leads())
	n.drain()
}

// afterWrites calls do when all records so far are durable.
func (n *node) afterWrites(do func()) {
	if n.storage.isDurable() && len(n.pending) == 0 {
		do()
	} else {
		n.pending = append(n.pending, pendingWork{n.storage.written, do})
	}
}

func (n *node) onPersisted(count int) {
	n.storage.onPersisted(count)
	waited := n.waitsForDisk
	for len(n.pending) > 0 && n.pending[0].records <= count {
		work := n.pending[0]
		n.pending = n.pending[1:]
		work.do()
		n.drain()
	}
	if waited && !n.waitsForDisk {
		n.passTime()
	}
	waiting := n.waiting
	n.waiting = nil
	for _, in := range waiting {
		n.onInput(in)
	}
}

// onInput ignores the errors of the library: a refused request or message counts as lost.
func (n *node) onInput(in *protocol.Input) {
	if n.mustWait(in) {
		if in.Type != "propose" { // A proposal is appended at once or never.
			n.waiting = append(n.waiting, in)
		}
		return
	}
	switch in.Type {
	case "message":
		n.receive(decodeMessage(in.Message))
	case "propose":
		_ = n.raft.Propose(in.Data)
	case "campaign":
		_ = n.raft.Campaign()
	case "read":
		n.raft.ReadIndex([]byte(in.ID))
	case "transfer":
		if n.leads() {
			n.raft.TransferLeader(in.To)
		}
	case "change_membership":
		n.proposeChanges(in.Changes)
	case "snapshot":
		n.storage.takeSnapshot(in)
		n.show()
	}
	n.drain()
}

// mustWait reports whether an input has to wait for the disk. Advance tells a leader that its own copy of an entry is
// durable. handle calls it earlier, so the leader must not get an acknowledgement before that is true.
func (n *node) mustWait(in *protocol.Input) bool {
	m := &in.Message
	acknowledges := !*asyncWrites && m.Type == "AppendReply" && *m.Success
	return n.waitsForDisk || acknowledges && n.leads() && n.storage.durableIndex() < m.MatchIndex
}

func (n *node) receive(m *pb.Message) {
	term := n.storage.hardState.term
	if isRefusedVote(m) && !n.leads() && m.GetTerm() <= term {
		n.learnCommit(m.GetCommit(), m.GetLogTerm())
	}
	// The library does not tell such a candidate the current term (Raft Figure 2). If their configurations differ, no other
	// message may do so either.
	if m.GetType() == pb.MsgVote && m.GetTerm() < term && !n.hasBug(ignoresStaleCandidate) {
		n.send(&pb.Message{Type: pb.MsgVoteResp.Enum(), From: &n.id, To: m.From, Term: &term, Reject: new(true)}, false)
		n.show()
	}
	_ = n.raft.Step(m)
}

func (n *node) leads() bool {
	return n.raft.BasicStatus().RaftState == raft.StateLeader
}

func (n *node) isVoter() bool {
	return hasVote(n.storage.confState, n.id)
}

func (n *node) hasBug(name string) bool {
	return slices.Contains(n.bugs, name)
}
