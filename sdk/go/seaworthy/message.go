//go:build go1.27

package seaworthy

import (
	"encoding/base64"
	"fmt"
	"slices"
)

// Message is a message that has arrived. It may be kept.
type Message struct {
	From uint64
	Kind string
	Term uint64 // Only in a Raft.

	fields, payload, text Value
}

// Decode stores the fields that the sender has passed, as [Value.Decode] does.
func (m Message) Decode(target any) {
	fields := m.fields
	// encoding/json ignores case, so the fields of SendPayload would be stored in the sender's own Text or Payload.
	if m.payload != nil {
		own := object(nil).split(fields)
		w := objectWriter("{")
		for _, field := range own {
			key := string(field.key)
			if !(key == "text" && own.value("Text") != nil || key == "payload" && own.value("Payload") != nil) {
				w = w.json(key, field.value)
			}
		}
		fields = w.end()
	}
	fields.Decode(target)
}

// Payload returns the bytes that the sender has passed to [BaseNode.SendPayload].
func (m Message) Payload() []byte {
	if len(m.payload) < 2 {
		panic(fmt.Sprintf("the message %s has no payload", m.Kind))
	}
	payload, err := base64.StdEncoding.AppendDecode(nil, m.payload[1:len(m.payload)-1])
	if err != nil {
		return decoded[[]byte](m.payload) // It has escapes, or is not Base64.
	}
	return payload
}

// Text returns the text that the sender has passed to [BaseNode.SendPayload].
func (m Message) Text() string {
	return object{{[]byte("text"), m.text}}.text("text")
}

// Send sends a message, with the fields of a struct or a map, or with nil. It leaves when all writes so far and of this
// step are durable, unless it has the option [Early].
//
// In a Raft, the default of the field "term" is [RaftNode.Term]. The checkers read the fields of Raft's messages by the
// names that the process protocol lists, such as "last_index".
func (n *BaseNode) Send(to uint64, kind string, fields any, options ...Option) {
	n.output[listSends] = n.beginMessage(to, kind, fields).options(options, "early").end()
}

// SendPayload is [BaseNode.Send] with bytes in any encoding. Traces show the text instead.
func (n *BaseNode) SendPayload(to uint64, kind string, payload []byte, text string, fields any, options ...Option) {
	w := n.beginMessage(to, kind, fields, "text", "payload").text("text", text)
	w = append(base64.StdEncoding.AppendEncode(append(w.key("payload"), '"'), payload), '"')
	n.output[listSends] = w.options(options, "early").end()
}

func (n *BaseNode) beginMessage(to uint64, kind string, fields any, reserved ...string) objectWriter {
	own := make(object, 0, 12)
	if fields != nil {
		if text := encode(fields); string(text) != "null" {
			own = own.split(text)
		}
	}
	w := n.output.item(listSends).number("to", to).text("type", kind)
	if n.term != nil && own.value("term") == nil {
		// A field without a tag has the name Term.
		if term := own.value("Term"); term != nil {
			w = w.json("term", term)
		} else {
			w = w.number("term", *n.term)
		}
	}
	for _, field := range own {
		if isEnvelope(field.key) || slices.Contains(reserved, string(field.key)) {
			panic(fmt.Sprintf("the field %q of the message %s has a meaning in the protocol: rename yours", field.key, kind))
		}
		w = w.json(string(field.key), field.value)
	}
	return w
}

// readMessage leaves the envelope out of the fields: encoding/json ignores case, and would store it in To or Type.
func (n *BaseNode) readMessage(in *input) Message {
	text := in.value("message")
	in.message = in.message.split(text)
	message := Message{From: in.number("from"), Kind: in.message.text("type")}
	if n.term != nil {
		message.Term = in.message.number("term")
	}
	w := append(make(objectWriter, 0, len(text)), '{')
	for _, field := range in.message {
		if !isEnvelope(field.key) {
			w = w.json(string(field.key), field.value)
		}
		if string(field.key) == "payload" {
			message.payload = Value(w[len(w)-len(field.value):])
		} else if string(field.key) == "text" {
			message.text = Value(w[len(w)-len(field.value):])
		}
	}
	message.fields = w.end()
	return message
}

func isEnvelope(key []byte) bool {
	return string(key) == "to" || string(key) == "type" || string(key) == "early"
}
