//go:build go1.27

package protocol

import "seaworthy/go/seaworthy"

// System is the answer to "hello": what the Raft can do.
type System struct {
	Protocol   int      `json:"protocol"` // Set by Serve.
	Name       string   `json:"name"`
	Features   []string `json:"features,omitempty"`
	Bugs       []string `json:"bugs,omitempty"`
	MinVoters  int      `json:"min_voters,omitempty"`
	Assumes    []string `json:"assumes,omitempty"`
	Activation string   `json:"activation,omitempty"`
	Unchecked  []string `json:"unchecked,omitempty"`
	// Batches lets one process serve several runs at once. Nodes must share no state.
	Batches bool `json:"batches,omitempty"`
}

// Micros is a duration, or a time on the clock of a node, in microseconds.
type Micros int64

// Input is a line from the simulator. The comments name the types of input that have a field.
type Input struct {
	Type string `json:"type"`
	Run  uint64 `json:"run"` // 0 outside of a batch.
	Node uint64 `json:"node"`
	Now  Micros `json:"now"`

	Seed       uint64     `json:"seed"`       // start
	Bugs       []string   `json:"bugs"`       // start
	Settings   Settings   `json:"settings"`   // start
	Vote       uint64     `json:"vote"`       // start
	Commit     uint64     `json:"commit"`     // start
	Snapshot   Snapshot   `json:"snapshot"`   // start
	Base       EntryID    `json:"base"`       // start
	Log        []Entry    `json:"log"`        // start
	Other      []uint64   `json:"other"`      // start
	Term       uint64     `json:"term"`       // start, snapshot
	Membership Membership `json:"membership"` // start, snapshot
	Index      uint64     `json:"index"`      // snapshot
	Compacted  uint64     `json:"compacted"`  // snapshot
	Data       Hex        `json:"data"`       // snapshot, propose
	From       uint64     `json:"from"`       // message
	Message    Message    `json:"message"`    // message
	Count      int        `json:"count"`      // persisted
	ID         string     `json:"id"`         // read
	To         uint64     `json:"to"`         // transfer
	Changes    []Change   `json:"changes"`    // change_membership
}

// Settings are those of the scenario.
type Settings struct {
	HeartbeatInterval   Micros `json:"heartbeat_interval"`
	ElectionTimeoutMin  Micros `json:"election_timeout_min"`
	ElectionTimeoutMax  Micros `json:"election_timeout_max"`
	MaxBatchEntries     int    `json:"max_batch_entries"`
	MaxInflightMessages int    `json:"max_inflight_messages"`
	PreVote             bool   `json:"pre_vote"`
	CheckQuorum         bool   `json:"check_quorum"`
}

// Output is one state of a node, with its writes and messages since the previous one.
type Output struct {
	Role          string      `json:"role"`
	Term          uint64      `json:"term"`
	Vote          uint64      `json:"vote,omitempty"`
	Leader        uint64      `json:"leader,omitempty"`
	Commit        uint64      `json:"commit"`
	Applied       *uint64     `json:"applied,omitempty"`
	Deadline      Micros      `json:"deadline,omitempty"`
	Writes        []Record    `json:"writes,omitempty"`
	Atomic        bool        `json:"atomic,omitempty"`
	Sends         []Message   `json:"sends,omitempty"`
	Followers     []Follower  `json:"followers,omitempty"`
	Membership    *Membership `json:"membership,omitempty"`
	Reads         []Read      `json:"reads,omitempty"`
	WantsSnapshot bool        `json:"wants_snapshot,omitempty"`
}

// Record is a write to the disk. The comments name the types of record that have a field.
type Record struct {
	Type       string      `json:"type"`
	Vote       uint64      `json:"vote,omitempty"`       // term
	Commit     uint64      `json:"commit,omitempty"`     // term
	Term       uint64      `json:"term"`                 // term, snapshot
	Index      uint64      `json:"index,omitempty"`      // append, snapshot
	Entries    []Entry     `json:"entries,omitzero"`     // append
	Data       Hex         `json:"data,omitempty"`       // snapshot
	Compacted  *uint64     `json:"compacted,omitempty"`  // snapshot
	Membership *Membership `json:"membership,omitempty"` // snapshot
	Value      []uint64    `json:"value,omitempty"`      // other
}

// Message carries a message of the library in Body. The other fields describe it for checkers and traces.
type Message struct {
	To         uint64  `json:"to"`
	Type       string  `json:"type"`
	Term       uint64  `json:"term"`
	Early      bool    `json:"early,omitempty"`
	LastIndex  *uint64 `json:"last_index,omitempty"`
	LastTerm   *uint64 `json:"last_term,omitempty"`
	Granted    *bool   `json:"granted,omitempty"`
	PrevIndex  uint64  `json:"prev_index,omitempty"`
	PrevTerm   uint64  `json:"prev_term,omitempty"`
	Entries    int     `json:"entries,omitempty"`
	Success    *bool   `json:"success,omitempty"`
	MatchIndex uint64  `json:"match_index,omitempty"`
	Body       []byte  `json:"body"`
}

// EntryID identifies a log entry.
type EntryID = seaworthy.EntryID

// Entry is a log entry. If it changes the configuration, Membership is the whole new one.
type Entry = seaworthy.Entry

// Snapshot is the state of the application after an entry.
type Snapshot struct {
	EntryID
	Data Hex `json:"data"`
}

// Membership is a configuration.
type Membership = seaworthy.Membership

// Change asks that a node becomes "voter", "learner" or "removed".
type Change = seaworthy.Change

// Follower is a leader's knowledge of another member's log.
type Follower struct {
	Node       uint64 `json:"node"`
	MatchIndex uint64 `json:"match_index"`
	NextIndex  uint64 `json:"next_index"`
}

// Read is a confirmed read, which may be answered when Index is applied.
type Read struct {
	ID    string `json:"id"`
	Index uint64 `json:"index"`
}

// Hex is bytes that JSON shows as hexadecimal digits.
type Hex = seaworthy.Hex
