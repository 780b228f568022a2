//go:build go1.27

package lab

import (
	"encoding/binary"
	"reflect"
	"time"

	"seaworthy/go/lab/codec"
	"seaworthy/go/seaworthy"
)

// The course's network delivers a call within about this time, or never.
const courseDelayMax = 30 * time.Millisecond

// header comes before the arguments or the reply in the payload of a message.
type header struct {
	call    uint64
	isReply bool
	// Unless this is 0, the body is not in the payload, but is the start of the text.
	bytesInText int
	sentAt      time.Duration
	// From a leader: its term, and the last index at which it has applied a command of that term.
	leaderTerm, leaderApplied int
}

func (h header) appendTo(b []byte) []byte {
	if b = binary.AppendUvarint(b, uint64(h.bytesInText)); h.isReply {
		return binary.AppendUvarint(b, h.call<<1|1)
	}
	for _, number := range [...]uint64{h.call << 1, uint64(h.sentAt), uint64(h.leaderTerm), uint64(h.leaderApplied)} {
		b = binary.AppendUvarint(b, number)
	}
	return b
}

func split(message seaworthy.Message) (h header, body string) {
	payload := message.Payload()
	next := func() uint64 {
		number, size := binary.Uvarint(payload)
		payload = payload[size:]
		return number
	}
	h.bytesInText = int(next())
	first := next()
	if h.call, h.isReply = first>>1, first&1 == 1; !h.isReply {
		h.sentAt, h.leaderTerm, h.leaderApplied = time.Duration(next()), int(next()), int(next())
	}
	if h.bytesInText > 0 {
		return h, message.Text()[:h.bytesInText]
	}
	return h, string(payload)
}

// call gives up after a moment or after several election timeouts, as in the course's network.
func (s *server) call(to int, method, arguments string) (reply string, ok bool) {
	if s.ids[to] == s.node.ID {
		<-s.made
		return s.raft.handle(method, arguments), true
	}
	s.lastCall++
	h, replies := header{call: s.lastCall, sentAt: s.node.Now()}, make(chan string, 1)
	if s.node.Leads {
		h.leaderTerm, h.leaderApplied = s.term, s.appliedAsLeader
	}
	s.calls[h.call] = replies
	defer delete(s.calls, h.call)
	s.send(s.ids[to], method, h, arguments, "")
	timeout := time.NewTimer(s.settings.ElectionMax / 2 << (h.call * 0x9e3779b97f4a7c15 >> 62))
	defer timeout.Stop()
	select {
	case reply = <-replies:
		return reply, true
	case <-timeout.C:
		s.mayHaveChanged = true
		return "", false
	}
}

func (s *server) receiver() reflect.Type { return s.raft.receiver() }

// send shows a reply with the arguments that it answers, because many bugs come from a reply to an old call.
func (s *server) send(to uint64, kind string, h header, body, answered string) {
	if s.buffer = codec.AppendShortened(s.buffer[:0], body); string(s.buffer) == body {
		h.bytesInText, body = len(body), ""
	}
	if h.isReply {
		s.buffer = codec.AppendShortened(append(s.buffer, " to "...), answered)
	}
	text := string(s.buffer)
	s.buffer = append(h.appendTo(s.buffer[:0]), body...)
	s.node.SendPayload(to, kind, s.buffer, text, nil)
	s.mayHaveChanged, s.lastSent = true, s.node.Now()
}

// OnMessage implements seaworthy.Handler.
func (s *server) OnMessage(message seaworthy.Message) {
	h, body := split(message)
	s.mayHaveChanged = true
	if h.isReply {
		if replies := s.calls[h.call]; replies != nil {
			replies <- body
		} else {
			s.node.Note("the reply is dropped: Call has returned false")
		}
		return
	}
	if s.settings.NoLateCalls {
		if s.newestCall[message.From] = max(s.newestCall[message.From], h.sentAt); h.sentAt+courseDelayMax < s.newestCall[message.From] {
			s.node.Note("the call is dropped: a much later one has overtaken it")
			return
		}
	}
	if h.leaderTerm > 0 && s.term <= h.leaderTerm {
		s.heardLeader(message.From, h)
	}
	s.send(message.From, message.Kind+"Reply", header{call: h.call, isReply: true}, s.raft.handle(message.Kind, body), body)
}
