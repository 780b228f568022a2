//go:build go1.27

package seaworthy

import "encoding/hex"

// EntryID identifies a log entry.
type EntryID struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// Entry is a log entry. A no-op entry has no Data. If it changes the configuration, Membership is the whole new one.
type Entry struct {
	Term       uint64      `json:"term"`
	Data       Hex         `json:"data"`
	Membership *Membership `json:"membership,omitempty"`
}

// Snapshot is the state of the application after an entry.
type Snapshot struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Data  Hex    `json:"data"`
	// Storing the snapshot removes the log up to this index; with nil, up to Index.
	Compacted *uint64 `json:"compacted,omitempty"`
	// Only a system with membership changes needs it.
	Membership *Membership `json:"membership,omitempty"`
}

// Membership is a configuration. Only a joint one has the last three fields.
type Membership struct {
	Voters       []uint64 `json:"voters"`
	Learners     []uint64 `json:"learners,omitempty"`
	Outgoing     []uint64 `json:"outgoing,omitempty"`
	LearnersNext []uint64 `json:"learners_next,omitempty"`
	AutoLeave    bool     `json:"auto_leave,omitempty"`
}

// Change asks that a node becomes "voter", "learner" or "removed".
type Change struct {
	Node    uint64 `json:"node"`
	Becomes string `json:"becomes"`
}

// Hex is bytes that JSON shows as hexadecimal digits.
type Hex []byte

// MarshalText implements encoding.TextMarshaler.
func (h Hex) MarshalText() ([]byte, error) {
	return hex.AppendEncode(nil, h), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *Hex) UnmarshalText(text []byte) (err error) {
	*h, err = hex.AppendDecode(nil, text)
	return err
}
