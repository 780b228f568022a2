//go:build go1.27

package deterministic

import (
	"slices"
	"strings"
	"time"

	"seaworthy/go/internal/server"
)

// A later input can end nearly any wait, so only a circle of mutexes is a failure at once. Other long waits make this
// property false, which must become true when all faults have ended.
const noDeadlock = "no deadlock"

// Inputs whose handlers are all blocked, from which on a node counts as stuck. A single one may be a harmless leak.
const blockedHandlersMin = 3

// deadlockWatch looks for goroutines that have waited for longer than an election timeout.
type deadlockWatch struct {
	lastLook    time.Duration
	isContended bool
	report      string
	reportedAt  time.Duration
	messages    blockedCalls
}

// blockedCalls are the calls of a method of the handler since one has returned.
type blockedCalls struct {
	count int
	since time.Duration
}

func (n *node) patience() time.Duration { return n.base.Settings.ElectionTimeoutMax }

func (n *node) watchForDeadlock() {
	w, now := &n.watch, n.bubble.now
	// Neither a jump of the clock nor a stall counts as waiting.
	passed := min(now-w.lastLook, n.patience()/4)
	if !w.isContended || n.interleaver.stalled > 0 {
		passed = 0
	}
	w.lastLook, w.isContended = now, len(n.bubble.awaited) > 0
	longest := n.bubble.longestContended(passed)
	if !n.bubble.hasEnded && n.patience() <= longest.contended && n.bubble.waitsInCircle(longest.goroutine) {
		n.bubble.failNode("deadlock: goroutines wait for mutexes that they hold themselves or for each other" +
			n.bubble.describeGoroutines(n.bubble.goroutines()))
	}
	// A library may well keep a mutex locked while it waits for a peer.
	if server.Host != nil {
		return
	}
	isStuck := blockedHandlersMin <= w.messages.count && w.messages.since+n.patience() <= now
	if longest.contended < n.patience()/4 && !isStuck {
		w.report = ""
		return
	}
	if w.report == "" || w.reportedAt+n.patience() <= now {
		w.report, w.reportedAt = inOneLine.Replace(n.examineWait(longest)), now
	}
	n.base.Unmet(noDeadlock, w.report)
}

var inOneLine = strings.NewReplacer("]\n  ", "] ", "\n  ", ", ", "\n", "; ")

// examineWait describes a long wait, and panics if it is beyond Options.LockTimeout.
func (n *node) examineWait(longest lockUse) string {
	all := n.bubble.goroutines()
	if longest.contended == 0 {
		return "no call of OnMessage returns" + n.bubble.describeGoroutines(all)
	}
	text, isInSelect := "a mutex stays locked", false
	if holder := slices.IndexFunc(all, func(g goroutine) bool { return g.id == longest.goroutine }); holder >= 0 {
		isInSelect = strings.HasPrefix(all[holder].state, "select")
	} else {
		text += ": the goroutine that locked it at " + placeOf(longest.pc) + " has ended"
	}
	text += n.bubble.describeGoroutines(all)
	timeout := n.bubble.options.LockTimeout
	if 0 < timeout && timeout <= longest.contended && !isInSelect && n.bubble.needsLocker(longest) {
		panic("deadlock: " + text)
	}
	return text
}
