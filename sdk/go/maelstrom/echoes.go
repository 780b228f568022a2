//go:build go1.27

package maelstrom

import (
	"bytes"
	"fmt"
)

// Maelstrom's library handles the reply to a message without msg_id as a request. If its handler replies in turn, two nodes
// pass it back and forth without end. More and more such messages would keep a run from ending.
const echoesMax = 50

// echoes counts how often the last line from a peer has gone back and forth. Messages between nodes carry the count.
type echoes struct {
	Count int `json:"echoes,omitempty"`
	line  []byte
}

// next returns the count for a line to that peer.
func (e echoes) next(message line) echoes {
	if !bytes.Contains(message.Body, []byte(`"in_reply_to":0`)) || !bytes.Contains(e.line, message.Body) {
		return echoes{}
	}
	if e.Count == echoesMax {
		panic(fmt.Sprintf("%q and %q answer each other endlessly with %.200s: a message without msg_id needs no reply",
			message.Src, message.Dest, message.Body))
	}
	return echoes{Count: e.Count + 1}
}
