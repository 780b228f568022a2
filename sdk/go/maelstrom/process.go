//go:build go1.27

package maelstrom

import (
	"bytes"
	"fmt"
	"strconv"
	"time"

	"seaworthy/go/deterministic"
	"seaworthy/go/seaworthy"
)

const (
	startDelayMax = 2 * time.Millisecond
	latencyToSelf = 500 * time.Microsecond
)

// process is a node that runs the solution. It is its stdin and its stdout.
type process struct {
	*seaworthy.Node
	hub    *link
	lines  lineWriter
	ids    map[string]uint64 // Of all nodes of the solution, by their names.
	echoes map[uint64]echoes

	unread     [][]byte
	hasInput   chan struct{}
	lastRead   time.Time
	unfinished []byte // Of stdout.

	// Maelstrom sets up all nodes at nearly the same time. Lines from peers wait, so that they do not overtake "init".
	early       [][]byte
	isListening bool
}

func newProcess(node *seaworthy.Node, solution func()) *process {
	p := &process{Node: node, ids: map[string]uint64{nameOf(node.ID): node.ID}, hasInput: make(chan struct{}, 1)}
	for _, id := range node.Peers[1:] {
		p.ids[nameOf(id)] = id
	}
	p.lines.node = node.ID
	p.hub, p.echoes = newLink(node, hubID, &p.lines, p.onPacket), map[uint64]echoes{}
	p.ShowState(strconv.Quote(nameOf(p.ID)))
	deterministic.Redirect(p, p)
	// Many solutions take a seed from the time of their start.
	p.After(time.Duration(p.Random.Int64N(int64(startDelayMax))), func() {
		solution()
		panic("the function main has returned, although stdin is open; if it needs arguments, pass each with --arg")
	})
	return p
}

func (p *process) OnMessage(message seaworthy.Message) {
	switch {
	case message.From == hubID:
		p.hub.receive(message)
	case p.isListening:
		last := echoes{line: message.Payload()}
		message.Decode(&last)
		p.echoes[message.From] = last
		p.input(last.line)
	default:
		p.early = append(p.early, message.Payload())
	}
}

func (p *process) onPacket(payload []byte, isFinalValue bool) {
	if isFinalValue {
		var final finalValue
		seaworthy.Value(payload).Decode(&final)
		p.ShowValue(final.Value)
		p.ShowVersions(final.Versions)
		p.ShowState(fmt.Sprintf("%q reads %.200s", nameOf(p.ID), final.Value))
		return
	}
	// A solution without locks and channels would never ask, and a sweep would warn of these rules of each scenario.
	p.FaultPoint("yield")
	p.FaultPoint("stall")
	p.FaultPoint("preempt")
	if p.input(payload); p.hub.received == 1 {
		p.After(warmUp/2, func() {
			for _, text := range p.early {
				p.input(text)
			}
			p.early, p.isListening = nil, true
		})
	}
}

func (p *process) input(text []byte) {
	p.unread = append(p.unread, append(text, '\n'))
	select {
	case p.hasInput <- struct{}{}:
	default:
	}
}

// Read is stdin.
func (p *process) Read(buffer []byte) (int, error) {
	// No real process reads two lines in the same nanosecond, and some make ids from the time.
	for len(p.unread) == 0 || time.Now().Equal(p.lastRead) {
		if len(p.unread) == 0 {
			<-p.hasInput
		} else {
			time.Sleep(10 * time.Microsecond)
		}
	}
	count := copy(buffer, p.unread[0])
	if p.unread[0] = p.unread[0][count:]; len(p.unread[0]) == 0 {
		p.unread, p.lastRead = p.unread[1:], time.Now()
	}
	return count, nil
}

// Write is stdout.
func (p *process) Write(text []byte) (int, error) {
	p.unfinished = append(p.unfinished, text...)
	for {
		first, rest, isWhole := bytes.Cut(p.unfinished, []byte("\n"))
		if !isWhole {
			return len(text), nil
		}
		p.unfinished = rest
		p.route(first)
	}
}

func (p *process) route(text []byte) {
	message, brokenRule := parseLine(text)
	if brokenRule != "" {
		panic(fmt.Sprintf("stdout has %.200q, which is no message of Maelstrom: %s", text, brokenRule))
	}
	if _, isNode := p.ids[message.Src]; !isNode && !isForHub(message.Src) {
		panic(fmt.Sprintf("a message to %q has the src %q: a node has its name only after init", message.Dest, message.Src))
	}
	switch to, isNode := p.ids[message.Dest]; {
	case to == p.ID:
		p.After(latencyToSelf, func() { p.input(p.lines.write(message)) })
	case isNode:
		kind, description := message.describe()
		p.SendPayload(to, kind, p.lines.write(message), description, p.echoes[to].next(message))
	case isForHub(message.Dest):
		p.hub.sendLine(message)
	case message.Dest == "lww-kv" || message.Dest == "lin-tso":
		panic(fmt.Sprintf("a message goes to %q: this command does not cover that service of Maelstrom, so it cannot test the solution",
			message.Dest))
	default:
		panic(fmt.Sprintf("a message goes to %q, but there are only the nodes n0 to n%d (see --nodes), and the services %s and %s",
			message.Dest, len(p.ids)-1, sequentialKV, linearizableKV))
	}
}

func isForHub(name string) bool {
	return name == sequentialKV || name == linearizableKV || isClient(name)
}
