//go:build go1.27

package seaworthy

import (
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"seaworthy/go/internal/server"
)

// BaseNode is what [Node] and [RaftNode] have in common.
type BaseNode struct {
	ID       uint64 // From 1 on.
	Settings Settings
	Random   *rand.Rand // Its numbers repeat with the run.

	handler       Handler
	observer      Observer
	scheduler     server.Scheduler
	term          *uint64 // Only in a Raft.
	now, deadline uint64
	timers        timerQueue
	fires, asked  []string
	output        output
}

// Settings are those of the scenario. They suit its network. Only a Raft needs more than the first three.
type Settings struct {
	HeartbeatInterval, ElectionTimeoutMin, ElectionTimeoutMax time.Duration

	MaxBatchEntries, MaxInflightMessages, MaxChunkBytes int

	PreVote, CheckQuorum bool
}

// Now returns the time of this step, on the node's own clock.
func (n *BaseNode) Now() time.Duration {
	return fromMicros(n.now)
}

// After calls a function once, in a later step.
func (n *BaseNode) After(delay time.Duration, callback func()) *Timer {
	return n.timers.add(n.now, &Timer{callback: callback, delay: toMicros(delay)})
}

// Every calls a function after each interval. Calls that a pause has missed are not made up for.
func (n *BaseNode) Every(interval time.Duration, callback func()) *Timer {
	return n.timers.add(n.now, &Timer{callback: callback, delay: toMicros(interval), repeats: true})
}

// SetDeadline sets the time of the next call of the [TimeoutHandler], on the clock of [BaseNode.Now]. It is for code that
// computes its next timeout. Other code uses After and Every.
func (n *BaseNode) SetDeadline(at time.Duration) {
	n.deadline = toMicros(at)
}

// ClearDeadline takes back SetDeadline.
func (n *BaseNode) ClearDeadline() {
	n.deadline = never
}

// Atomic makes a crash keep all writes of this step or none.
func (n *BaseNode) Atomic() {
	n.output[fieldAtomic] = []byte("true")
}

// Mark counts that something has happened. A sweep lists the declared Marks that no run has reached.
func (n *BaseNode) Mark(name string) {
	n.output.addText(listMarks, name)
}

// FaultPoint reports whether to take a rare, legal path. The answer holds for the step. Declare the name in FaultPoints.
func (n *BaseNode) FaultPoint(name string) bool {
	if !slices.Contains(n.asked, name) {
		n.asked = append(n.asked, name)
		n.output.addText(listAsked, name)
	}
	return slices.Contains(n.fires, name)
}

// Fact states a value on which all nodes must agree, for the whole run.
func (n *BaseNode) Fact(key string, value any) {
	text := encodeNilAsEmpty(value)
	n.output[listFacts] = n.output.item(listFacts).text("key", key).json("value", text).end()
}

// Unmet says that one of the declared Properties is false until the next step. The report shows the text, unless it is
// empty. It takes the option [IfHealthyFor].
func (n *BaseNode) Unmet(name, text string, options ...Option) {
	w := n.output.item(listUnmet).text("name", name)
	if text != "" {
		w = w.text("text", text)
	}
	n.output[listUnmet] = w.options(options, "if_healthy_for").end()
}

// Note adds a line to the trace.
func (n *BaseNode) Note(text string) {
	n.output.addText(listNotes, text)
}

// ShowState describes the node in a line, for traces and reports.
func (n *BaseNode) ShowState(text string) {
	n.output[fieldStateText] = appendText(n.output[fieldStateText][:0], text)
}

func (n *BaseNode) start(in *input) {
	settings := make(object, 0, 8).split(in.value("settings"))
	n.Settings = Settings{
		HeartbeatInterval:   fromMicros(settings.number("heartbeat_interval")),
		ElectionTimeoutMin:  fromMicros(settings.number("election_timeout_min")),
		ElectionTimeoutMax:  fromMicros(settings.number("election_timeout_max")),
		MaxBatchEntries:     int(settings.number("max_batch_entries")),
		MaxInflightMessages: int(settings.number("max_inflight_messages")),
		MaxChunkBytes:       int(settings.number("max_chunk_bytes")),
		PreVote:             string(settings.value("pre_vote")) == "true",
		CheckQuorum:         string(settings.value("check_quorum")) == "true",
	}
	n.ID, n.Random, n.deadline = in.Node, rand.New(rand.NewPCG(in.number("seed"), 0)), never
	n.beginStep(in)
}

func (n *BaseNode) setHandler(handler Handler) {
	n.handler = handler
	n.observer, _ = handler.(Observer)
	n.scheduler, _ = handler.(server.Scheduler)
}

func (n *BaseNode) beginStep(in *input) {
	n.now, n.fires, n.asked = in.number("now"), decoded[[]string](in.value("fires")), n.asked[:0]
	// A step that has panicked has left its effects.
	for i := range n.output {
		n.output[i] = n.output[i][:0]
	}
}

// dispatch begins a step, and handles the inputs that both kinds of node get.
func (n *BaseNode) dispatch(in *input) {
	if in.Type != "start" {
		n.beginStep(in)
	}
	switch in.Type {
	case "message":
		n.handler.OnMessage(n.readMessage(in))
	case "timeout":
		if n.timers.callDue(n.now, n.scheduler); n.deadline <= n.now {
			n.ClearDeadline()
			handlerAs[TimeoutHandler](n.handler, "OnTimeout()").OnTimeout()
		}
	case "persisted":
		if handler, ok := n.handler.(PersistedHandler); ok {
			handler.OnPersisted(int(in.number("count")))
		}
	}
}

func (n *BaseNode) observe() {
	if n.observer != nil {
		n.observer.Observe()
	}
}

// beginOutput appends the fields that both kinds of node have.
func (n *BaseNode) beginOutput(b []byte) objectWriter {
	w := n.output.moveTo(append(b, '{'))
	deadline := min(n.deadline, n.timers.deadline())
	if n.scheduler != nil {
		deadline = min(deadline, toMicros(n.scheduler.Deadline()))
	}
	if deadline < microsMax {
		return w.number("deadline", deadline)
	}
	return append(w.key("deadline"), "null"...)
}

func (n *BaseNode) stop() {
	switch handler := n.handler.(type) {
	case Closer:
		handler.Close()
	case io.Closer:
		if err := handler.Close(); err != nil {
			panic(err)
		}
	}
}
