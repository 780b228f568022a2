//go:build go1.27

package lab

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"seaworthy/go/lab/settings"
	"seaworthy/go/seaworthy"
)

// The properties of the kit. Facts check that a term has one leader, and an index one command.
const (
	appliesInOrder  = "applyCh is in order"
	snapshotsMatch  = "snapshots are intact"
	startTellsIndex = "Start returns the index"
	followersApply  = "followers catch up"
)

// server is one peer from a start to its crash. Only the solution's code can be interrupted, so it needs no locks.
type server struct {
	node     *seaworthy.Node
	settings *settings.Settings
	ids      []uint64 // By the index in peers.
	raft     *raft
	made     chan struct{} // Is closed when Make has returned.
	buffer   []byte

	calls      map[uint64]chan string
	lastCall   uint64
	newestCall map[uint64]time.Duration // Of each peer, on its clock.

	term           int
	mayHaveChanged bool // Since the last GetState.
	shownApplied   int
	leader         knownLeader
	service
	standstill
}

// knownLeader is what the calls of another peer have told.
type knownLeader struct {
	id      uint64
	term    int
	heardAt time.Duration
	// An index that it has applied, and since when this peer knows that.
	applied      int
	appliedSince time.Duration
	wasReached   bool // Whether this peer has applied an earlier such index.
}

func newServer(node *seaworthy.Node, start seaworthy.Start, solution Solution, settings *settings.Settings) *server {
	s := &server{node: node, settings: settings, ids: start.Nodes, made: make(chan struct{}), mayHaveChanged: true, shownApplied: -1}
	// A reply to a call before the crash must match no new one.
	s.calls, s.lastCall = map[uint64]chan string{}, uint64(node.Now().Microseconds())<<10
	s.newestCall, s.lastSent = map[uint64]time.Duration{}, node.Now()
	disk, me := openDisk(node, start.Disk), slices.Index(start.Nodes, node.ID)
	node.Note(fmt.Sprintf("Make(me=%d)%s", me, disk.describeAtStart()))
	s.startService(disk.snapshot)
	persister := solution.NewPersister(bytesOrNil(disk.state), bytesOrNil(disk.snapshot), func(state, snapshot []byte) {
		disk.save(state, snapshot, s.lastCommand)
		s.mayHaveChanged = true
	})
	reader := applier{apply: s.onApplyMsg}
	if settings.AppliesAfterMake {
		reader.made = s.made
	}
	s.raft = solution.start(clientEnds(len(s.ids), s), me, persister, reader)
	close(s.made)
	return s
}

func bytesOrNil(text string) []byte { return append([]byte(nil), text...) }

// Observe implements seaworthy.Observer. GetState is not called without a reason: it may wake up the solution's main loop.
func (s *server) Observe() {
	if s.mayHaveChanged {
		s.mayHaveChanged = false
		s.showState(s.raft.GetState())
	}
	now, timeout := s.node.Now(), s.settings.ElectionMax
	hearsLeader := s.leader.id != 0 && s.term <= s.leader.term && now < s.leader.heardAt+timeout
	s.isBehind = false
	switch {
	case s.node.Leads:
	case !hearsLeader:
		s.node.Unmet(followersApply, "no leader calls it")
	case s.applied < s.leader.applied && (!s.leader.wasReached || s.leader.appliedSince+timeout < now):
		s.isBehind = s.leader.appliedSince+timeout < now
		s.node.Unmet(followersApply, fmt.Sprintf("applyCh is at index %d, but the leader n%d of term %d has applied index %d",
			s.applied, s.leader.id, s.leader.term, s.leader.applied))
	}
}

func (s *server) showState(term int, leads bool) {
	hasChanged := term != s.term || leads != s.node.Leads
	if !hasChanged && s.applied == s.shownApplied {
		return
	}
	if hasChanged && leads {
		s.node.Fact("the leader of term "+strconv.Itoa(term), fmt.Sprint("n", s.node.ID))
		s.appliedAsLeader = 0
	}
	s.term, s.node.Leads, s.shownApplied = term, leads, s.applied
	s.showStateText()
}

func (s *server) showStateText() {
	s.node.ShowState("term " + strconv.Itoa(s.term) + ", applied " + strconv.Itoa(s.applied) + s.appendix)
}

func (s *server) heardLeader(id uint64, h header) {
	if h.leaderTerm != s.leader.term || s.leader.applied <= s.applied {
		s.leader.wasReached = h.leaderTerm == s.leader.term && s.leader.applied > 0
		s.leader.applied, s.leader.appliedSince = h.leaderApplied, s.node.Now()
	}
	s.leader.id, s.leader.term, s.leader.heardAt = id, h.leaderTerm, s.node.Now()
}
