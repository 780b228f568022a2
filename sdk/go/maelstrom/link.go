//go:build go1.27

package maelstrom

import (
	"time"

	"seaworthy/go/seaworthy"
)

// It is longer than the usual time between final reads, which carry the acknowledgements.
const resendAfter = 5 * time.Second

// link connects the hub and a node. Maelstrom never loses what clients and services send or get. The scenarios of the
// command leave these links alone, but others may not, so each message is numbered, and delivered once and in order.
type link struct {
	node    *seaworthy.Node
	peer    uint64
	lines   *lineWriter
	deliver func(payload []byte, isFinalValue bool)

	sent, received int
	unacknowledged []packet
	ahead          map[int]packet // Those that have overtaken another.
}

type packet struct {
	Number       int  `json:"number"` // 0 in a mere acknowledgement.
	Received     int  `json:"received"`
	IsFinalValue bool `json:"final,omitempty"` // Otherwise the payload is a line.

	kind, text string
	payload    []byte
	resend     *seaworthy.Timer
}

func newLink(node *seaworthy.Node, peer uint64, lines *lineWriter, deliver func([]byte, bool)) *link {
	return &link{node: node, peer: peer, lines: lines, deliver: deliver, ahead: map[int]packet{}}
}

func (l *link) sendLine(message line) {
	kind, text := message.describe()
	l.send(packet{kind: kind, text: text, payload: l.lines.write(message)})
}

func (l *link) send(p packet) {
	l.sent++
	p.Number = l.sent
	p.resend = l.node.Every(resendAfter, func() {
		p.kind = "retransmission"
		l.transmit(p)
	})
	l.unacknowledged = append(l.unacknowledged, p)
	l.transmit(p)
}

func (l *link) transmit(p packet) {
	p.Received = l.received
	l.node.SendPayload(l.peer, p.kind, p.payload, p.text, p)
}

func (l *link) acknowledge() { l.transmit(packet{kind: "acknowledgement"}) }

func (l *link) receive(message seaworthy.Message) {
	p := packet{payload: message.Payload()}
	message.Decode(&p)
	for len(l.unacknowledged) > 0 && l.unacknowledged[0].Number <= p.Received {
		l.unacknowledged[0].resend.Cancel()
		l.unacknowledged = l.unacknowledged[1:]
	}
	if l.received < p.Number {
		l.ahead[p.Number] = p
	} else if p.Number != 0 {
		l.acknowledge()
	}
	for next, ok := l.ahead[l.received+1]; ok; next, ok = l.ahead[l.received+1] {
		l.received++
		delete(l.ahead, l.received)
		l.deliver(next.payload, next.IsFinalValue)
	}
}
