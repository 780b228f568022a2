//go:build go1.27

package seaworthy

import "bytes"

// RaftNode is a node that does consensus only. The simulator applies committed entries, and answers the clients.
//
// The checkers see the five fields after each step. They begin as those of a follower with the stored state. The
// adapter of a library sets them as an [Observer].
type RaftNode struct {
	BaseNode
	Role   RaftRole
	Term   uint64
	Vote   uint64 // 0 for none.
	Leader uint64 // 0 if it is unknown.
	Commit uint64

	earlierStates []byte // The outputs of EndState in this step, each with a comma after it.
}

// RaftRole is the part that a node has in its term. A learner is a follower.
type RaftRole string

// The roles of Raft.
const (
	Follower     RaftRole = "follower"
	PreCandidate RaftRole = "pre_candidate"
	Candidate    RaftRole = "candidate"
	Leader       RaftRole = "leader"
)

// RaftStart is what a [RaftNode] starts from, at first and after each crash, besides its Term, Vote and Commit.
type RaftStart struct {
	Seed       uint64     // That of [BaseNode.Random].
	Bugs       []string   // The declared Bugs that the scenario injects.
	Membership Membership // The members at the snapshot.
	Snapshot   Snapshot
	Base       EntryID // The entry before the log.
	Log        []Entry
	Other      Value // From the last durable WriteOther, or empty.
}

// WriteTerm stores term and vote. Writes become durable later, in order. It takes the option [WithCommit].
func (n *RaftNode) WriteTerm(term, vote uint64, options ...Option) {
	n.output[listWrites] = n.record("term").number("term", term).unlessZero("vote", vote).options(options, "commit").end()
}

// WriteEntries removes all stored entries from the index on, which counts from 1, and appends these.
func (n *RaftNode) WriteEntries(index uint64, entries []Entry) {
	n.output[listWrites] = n.record("append").number("index", index).json("entries", encodeNilAsEmpty(entries)).end()
}

// WriteSnapshot stores a snapshot. The whole log is removed if it lacks the snapshot's last entry.
func (n *RaftNode) WriteSnapshot(snapshot Snapshot) {
	n.output[listWrites] = append(append(n.record("snapshot"), ','), encode(snapshot)[1:]...)
}

// WriteOther stores any value, which the next start has as Other.
func (n *RaftNode) WriteOther(value any) {
	text := encode(value)
	n.output[listWrites] = n.record("other").json("value", text).end()
}

// ConfirmRead says that a read may be answered when the index is applied.
func (n *RaftNode) ConfirmRead(id string, index uint64) {
	n.output[listReads] = n.output.item(listReads).text("id", id).number("index", index).end()
}

// RequestSnapshot asks for a call of the [SnapshotHandler]. Call it in Observe, for as long as one is needed.
func (n *RaftNode) RequestSnapshot() {
	n.output[fieldWantsSnapshot] = []byte("true")
}

// ShowFollower is for Observe of a leader. With it, a wrong match index is found at once.
func (n *RaftNode) ShowFollower(node, matchIndex, nextIndex uint64) {
	w := n.output.item(listFollowers).number("node", node)
	n.output[listFollowers] = w.number("match_index", matchIndex).number("next_index", nextIndex).end()
}

// ShowApplied is for Observe. It says how far the log may be applied, if that is less than Commit.
func (n *RaftNode) ShowApplied(index uint64) {
	n.output[fieldApplied] = encode(index)
}

// ShowMembership names the configuration in use from now on.
func (n *RaftNode) ShowMembership(membership Membership) {
	n.output[fieldMembership] = encode(membership)
}

// EndState shows the checkers a state in the middle of a step, such as that of a leader that is about to step down.
// It calls Observe, if the handler has been returned already.
func (n *RaftNode) EndState() {
	n.observe()
	n.earlierStates = append(n.appendState(n.earlierStates), ',')
}

func (n *RaftNode) record(kind string) objectWriter {
	return n.output.item(listWrites).text("type", kind)
}

func newRaftNode(in *input) (*RaftNode, RaftStart) {
	n := &RaftNode{Role: Follower, Term: in.number("term"), Vote: in.number("vote"), Commit: in.number("commit")}
	n.term = &n.Term
	n.start(in)
	return n, RaftStart{
		Seed:       in.number("seed"),
		Bugs:       decoded[[]string](in.value("bugs")),
		Membership: decoded[Membership](in.value("membership")),
		Snapshot:   decoded[Snapshot](in.value("snapshot")),
		Base:       decoded[EntryID](in.value("base")),
		Log:        decoded[[]Entry](in.value("log")),
		Other:      bytes.Clone(in.value("other")),
	}
}

func (n *RaftNode) step(in *input, b []byte) []byte {
	defer func() { n.earlierStates = n.earlierStates[:0] }()
	n.dispatch(in)
	switch in.Type {
	case "propose":
		n.handler.(RaftHandler).OnPropose(decoded[Hex](in.value("data")))
	case "campaign":
		n.handler.(RaftHandler).OnCampaign()
	case "read":
		handlerAs[ReadHandler](n.handler, "OnRead(string)").OnRead(in.text("id"))
	case "snapshot":
		handlerAs[SnapshotHandler](n.handler, "OnSnapshot(seaworthy.Snapshot)").OnSnapshot(Snapshot{
			Index:      in.number("index"),
			Term:       in.number("term"),
			Data:       decoded[Hex](in.value("data")),
			Compacted:  decoded[*uint64](in.value("compacted")),
			Membership: decoded[*Membership](in.value("membership")),
		})
	case "transfer":
		handlerAs[TransferHandler](n.handler, "OnTransfer(uint64)").OnTransfer(in.number("to"))
	case "step_down":
		handlerAs[StepDownHandler](n.handler, "OnStepDown()").OnStepDown()
	case "change_membership":
		handler := handlerAs[MembershipHandler](n.handler, "OnChangeMembership([]seaworthy.Change)")
		handler.OnChangeMembership(decoded[[]Change](in.value("changes")))
	}
	if n.observe(); len(n.earlierStates) == 0 {
		return n.appendState(b)
	}
	return append(n.appendState(append(append(b, '['), n.earlierStates...)), ']')
}

func (n *RaftNode) appendState(b []byte) []byte {
	w := n.beginOutput(b).text("role", string(n.Role)).number("term", n.Term).number("commit", n.Commit)
	return w.unlessZero("vote", n.Vote).unlessZero("leader", n.Leader).end()
}
