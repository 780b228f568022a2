//go:build go1.27

package protocol

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"strconv"
)

// appendOutputs appends the same text as json.Marshal, without the cost of reflection.
func appendOutputs(b []byte, outputs []Output) []byte {
	return appendList(b, outputs, appendOutput)
}

func appendOutput(b []byte, out *Output) []byte {
	b = appendString(append(b, `{"role":`...), out.Role)
	b = appendNumber(b, `,"term":`, out.Term)
	b = appendUnlessZero(b, `,"vote":`, out.Vote)
	b = appendUnlessZero(b, `,"leader":`, out.Leader)
	b = appendNumber(b, `,"commit":`, out.Commit)
	if out.Applied != nil {
		b = appendNumber(b, `,"applied":`, *out.Applied)
	}
	if out.Deadline != 0 {
		b = strconv.AppendInt(append(b, `,"deadline":`...), int64(out.Deadline), 10)
	}
	if len(out.Writes) > 0 {
		b = appendList(append(b, `,"writes":`...), out.Writes, appendRecord)
	}
	if out.Atomic {
		b = append(b, `,"atomic":true`...)
	}
	if len(out.Sends) > 0 {
		b = appendList(append(b, `,"sends":`...), out.Sends, appendMessage)
	}
	if len(out.Followers) > 0 {
		b = appendList(append(b, `,"followers":`...), out.Followers, appendFollower)
	}
	b = appendMembership(b, out.Membership)
	if len(out.Reads) > 0 {
		b = appendList(append(b, `,"reads":`...), out.Reads, appendRead)
	}
	if out.WantsSnapshot {
		b = append(b, `,"wants_snapshot":true`...)
	}
	return append(b, '}')
}

func appendRecord(b []byte, record *Record) []byte {
	b = appendString(append(b, `{"type":`...), record.Type)
	b = appendUnlessZero(b, `,"vote":`, record.Vote)
	b = appendUnlessZero(b, `,"commit":`, record.Commit)
	b = appendNumber(b, `,"term":`, record.Term)
	b = appendUnlessZero(b, `,"index":`, record.Index)
	if record.Entries != nil {
		b = appendList(append(b, `,"entries":`...), record.Entries, appendEntry)
	}
	if len(record.Data) > 0 {
		b = appendData(b, record.Data)
	}
	if record.Compacted != nil {
		b = appendNumber(b, `,"compacted":`, *record.Compacted)
	}
	b = appendMembership(b, record.Membership)
	if len(record.Value) > 0 {
		b = appendJSON(append(b, `,"value":`...), record.Value)
	}
	return append(b, '}')
}

func appendEntry(b []byte, entry *Entry) []byte {
	b = appendData(appendNumber(b, `{"term":`, entry.Term), entry.Data)
	return append(appendMembership(b, entry.Membership), '}')
}

func appendMessage(b []byte, m *Message) []byte {
	b = appendNumber(b, `{"to":`, m.To)
	b = appendString(append(b, `,"type":`...), m.Type)
	b = appendNumber(b, `,"term":`, m.Term)
	if m.Early {
		b = append(b, `,"early":true`...)
	}
	if m.LastIndex != nil {
		b = appendNumber(b, `,"last_index":`, *m.LastIndex)
	}
	if m.LastTerm != nil {
		b = appendNumber(b, `,"last_term":`, *m.LastTerm)
	}
	if m.Granted != nil {
		b = strconv.AppendBool(append(b, `,"granted":`...), *m.Granted)
	}
	b = appendUnlessZero(b, `,"prev_index":`, m.PrevIndex)
	b = appendUnlessZero(b, `,"prev_term":`, m.PrevTerm)
	if m.Entries != 0 {
		b = strconv.AppendInt(append(b, `,"entries":`...), int64(m.Entries), 10)
	}
	if m.Success != nil {
		b = strconv.AppendBool(append(b, `,"success":`...), *m.Success)
	}
	b = appendUnlessZero(b, `,"match_index":`, m.MatchIndex)
	if m.Body == nil {
		return append(b, `,"body":null}`...)
	}
	return append(base64.StdEncoding.AppendEncode(append(b, `,"body":"`...), m.Body), `"}`...)
}

func appendFollower(b []byte, follower *Follower) []byte {
	b = appendNumber(b, `{"node":`, follower.Node)
	b = appendNumber(b, `,"match_index":`, follower.MatchIndex)
	return append(appendNumber(b, `,"next_index":`, follower.NextIndex), '}')
}

func appendRead(b []byte, read *Read) []byte {
	b = appendString(append(b, `{"id":`...), read.ID)
	return append(appendNumber(b, `,"index":`, read.Index), '}')
}

func appendMembership(b []byte, membership *Membership) []byte {
	if membership == nil {
		return b
	}
	return appendJSON(append(b, `,"membership":`...), membership)
}

func appendData(b []byte, data Hex) []byte {
	return append(hex.AppendEncode(append(b, `,"data":"`...), data), '"')
}

func appendList[T any](b []byte, items []T, appendItem func([]byte, *T) []byte) []byte {
	if items == nil {
		return append(b, "null"...)
	}
	b = append(b, '[')
	for i := range items {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendItem(b, &items[i])
	}
	return append(b, ']')
}

func appendNumber(b []byte, key string, value uint64) []byte {
	if b = append(b, key...); value < 10 {
		return append(b, '0'+byte(value))
	}
	return strconv.AppendUint(b, value, 10)
}

func appendUnlessZero(b []byte, key string, value uint64) []byte {
	if value == 0 {
		return b
	}
	return appendNumber(b, key, value)
}

// isPlain says which bytes stand for themselves in the strings of encoding/json.
var isPlain = func() (table [256]bool) {
	for c := ' '; c <= '~'; c++ {
		table[c] = c != '"' && c != '\\' && c != '<' && c != '>' && c != '&'
	}
	return table
}()

func appendString(b []byte, text string) []byte {
	for i := range len(text) {
		if !isPlain[text[i]] {
			return appendJSON(b, text)
		}
	}
	return append(append(append(b, '"'), text...), '"')
}

// appendJSON is for values that are rare.
func appendJSON(b []byte, value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return append(b, text...)
}
