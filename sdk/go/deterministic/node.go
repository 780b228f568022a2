//go:build go1.27

package deterministic

import (
	"math"
	"slices"
	"strings"
	"time"

	"seaworthy/go/internal/server"
	"seaworthy/go/seaworthy"
)

// node is the handler that the SDK sees. It collects the calls of a step, and runs them in the bubble at its end.
type node struct {
	base        *seaworthy.BaseNode
	bubble      *Bubble
	interleaver interleaver
	watch       deadlockWatch

	// The bubble's clock is ahead by this. Otherwise all nodes would get the same seed from time.Now.
	offset   time.Duration
	deadline time.Duration // On the bubble's clock.

	handler     seaworthy.Handler // nil until the constructor returns.
	construct   func()            // Until the first step.
	calls       []func()
	observe     func() // nil if the handler is no Observer.
	isObserving bool
	// With ordered links, for each sender: closed when its last message has been handled.
	lastMessages map[uint64]chan struct{}
}

const never = time.Duration(math.MaxInt64)

func newNode(base *seaworthy.BaseNode, seed uint64, system *seaworthy.System, options Options, newHandler func() seaworthy.Handler) *node {
	n := &node{base: base, bubble: NewBubble(seed, options), interleaver: interleaver{node: base, seed: seed}}
	// It is below the simulator's microsecond, so that a restart does not set the clock back.
	n.offset = time.Duration(seed%62*16 + base.ID%16)
	n.bubble.pollInterval = max(base.Settings.ElectionTimeoutMin/50, time.Microsecond)
	n.bubble.processID = int(seed%1000*16 + base.ID%16)
	if slices.Contains(system.Assumes, "ordered_links") {
		n.lastMessages = map[uint64]chan struct{}{}
	}
	n.bubble.mapOrder = newMapOrder(base, seed)
	n.construct = func() {
		if n.interleaver.exempt = n.bubble.group.Current(); !options.NoInterleavings {
			n.bubble.interleaver = &n.interleaver
			// Many programs have no preemption point, and a sweep warns of a fault point that is never asked.
			if server.Host == nil {
				n.interleaver.askPreempt()
			}
		}
		n.handler = newHandler()
		if observer, ok := n.handler.(seaworthy.Observer); ok {
			n.observe = func() {
				n.interleaver.exempt, n.isObserving = n.bubble.group.Current(), true
				observer.Observe()
				n.isObserving = false
			}
		}
	}
	return n
}

// Schedule implements server.Scheduler.
func (n *node) Schedule(call server.Call) { n.calls = append(n.calls, call) }

// Deadline implements server.Scheduler.
func (n *node) Deadline() time.Duration { return n.deadline - n.offset }

// Observe is the end of each step.
func (n *node) Observe() {
	now := n.base.Now() + n.offset
	n.interleaver.beginStep()
	if n.construct != nil {
		n.bubble.mapOrder.askForLibraries()
		n.bubble.Run(now, n.construct)
		n.construct = nil
	}
	if server.Host == nil || !server.Host.HoldsTimers() {
		n.runTimers(now)
	}
	if server.Host != nil && server.Host.HasEvents() {
		n.bubble.Run(now, deliverEvents)
	}
	if n.handler != nil {
		for _, call := range n.calls {
			n.bubble.Run(now, call)
		}
		n.calls = n.calls[:0]
	}
	if watcher, ok := n.handler.(server.Watcher); n.observe != nil && !n.isObserving && (!ok || watcher.IsWatching()) {
		n.bubble.Run(now, n.observe)
	}
	if note := n.bubble.mapOrder.takeNote(); note != "" {
		n.base.Note(note)
	}
	n.bubble.now = max(n.bubble.now, now)
	n.watchForDeadlock()
	n.setDeadline(now)
	if sleeper, ok := n.handler.(server.Sleeper); ok {
		sleeper.OnAsleep(n.Deadline(), n.stacks)
	}
}

// runTimers lets the timers up to the deadline see their own time. Later ones have been delayed by a fault.
func (n *node) runTimers(now time.Duration) {
	for next, ok := n.bubble.NextTimer(); ok && next <= now; next, ok = n.bubble.NextTimer() {
		if n.deadline < next || n.deadline+n.bubble.pollInterval < now {
			next = now
		}
		// A loop with sleeps of nanoseconds would take too long.
		n.bubble.Run(min(now, max(next, n.bubble.now+n.bubble.options.TimerSlack/64+time.Microsecond)), nil)
	}
}

var inOneLineEach = strings.NewReplacer("]\n  ", "] ", "\n  ", ", ")

func (n *node) stacks() string {
	return strings.TrimSpace(inOneLineEach.Replace(n.bubble.describeGoroutines(n.bubble.goroutines())))
}

// deliverEvents is no method value, which each step would allocate.
func deliverEvents() { server.Host.Deliver() }

func (n *node) setDeadline(now time.Duration) {
	n.deadline = never
	if next, ok := n.bubble.NextTimer(); ok {
		n.deadline = max(next, now+n.bubble.options.TimerSlack)
	}
	if n.watch.isContended {
		n.deadline = min(n.deadline, now+n.patience()/4)
	}
}

// Close implements seaworthy.Closer.
func (n *node) Close() { n.bubble.Close() }
