package runtime

// A Bubble is a group of goroutines with its own scheduler, clock and randomness. It takes the clock and the timers
// from the bubble of testing/synctest. It needs GOMAXPROCS=1, and no garbage collection during Run.
type Bubble struct {
	group synctestBubble
	host  BubbleHost
	// The host again, or nil.
	chooser bubbleChooser
	// Goroutines run until they block, in the order in which they became ready.
	ready gQueue
	// A mutex in a package variable has the same address in all bubbles.
	semaphores semaRoot
	random     uint64
	// The time of the first awaited timer at the end of Run, or maxWhen.
	firstAwaited int64
	variables    []bubbleValue

	// The goroutine that has halted the bubble, and why, unless the host knows.
	haltedBy  *g
	haltCause string
}

// The time 0 of a bubble is in August 2030, because programs count from recent dates. Scenarios of 0.1.2 began at
// 2000-01-01. math/rand takes its seed modulo 2³¹-1, so with this distance a seed from the clock gives the same numbers.
const bubbleEpoch = 946684800e9 + 450e6*(1<<31-1)

var runningBubble *Bubble

// Many goroutines last for one step. They would spend much of it on growing their stacks.
func init() {
	debug.adaptivestackstart, debug.gcshrinkstackoff, startingStackSize = 0, 1, 8<<10
}

// NewBubble returns a bubble without goroutines.
func NewBubble(seed uint64, host BubbleHost) *Bubble {
	b := &Bubble{host: host, random: seed, firstAwaited: maxWhen}
	b.chooser, _ = host.(bubbleChooser)
	b.group.id = bubbleGen.Add(1)
	return b
}

// Run sets the clock, in nanoseconds, and starts f as a goroutine unless it is nil. It returns when all goroutines are
// blocked and no timer is due, or when the bubble is halted.
func (b *Bubble) Run(now int64, f func()) {
	gp := getg()
	gp.bubble, b.group.root, runningBubble = &b.group, gp, b
	b.group.now = bubbleEpoch + now
	bubbleOpenLoops, bubbleCountedLoops = 0, 0
	b.loadVariables()
	if f != nil {
		go f()
	}
	if ServerTime.HoldsTimers {
		b.runReady()
	}
	for b.haltedBy == nil && !ServerTime.HoldsTimers {
		systemstack(func() {
			// As in synctestRun: a timer takes its bubble from the argument, and must find no goroutine on the thread.
			gp.m.curg = nil
			b.group.timers.check(b.group.now, &b.group)
			gp.m.curg = gp
		})
		if b.runReady(); b.group.now < b.firstAwaited {
			break
		}
	}
	b.storeVariables()
	gp.bubble, runningBubble = nil, nil
}

func (b *Bubble) runReady() {
	goyield()
	b.firstAwaited = maxWhen
	b.findFirstAwaited(0)
}

// bubbleEnqueue replaces runqput for the goroutines of bubbles.
func bubbleEnqueue(gp *g) {
	if b := runningBubble; b != nil && gp.bubble == &b.group && gp != b.group.root {
		b.ready.pushBack(gp)
	}
}

// next replaces findRunnable during Run, whose caller comes last.
func (b *Bubble) next() *g {
	if b.ready.empty() || b.haltedBy != nil {
		return b.group.root
	}
	return b.ready.pop()
}

// Ready returns the number of goroutines that wait only for their turn.
func (b *Bubble) Ready() int { return int(b.ready.size) }

// Current returns the id of the calling goroutine.
func (b *Bubble) Current() uint64 { return getg().goid }

// HeapBytes returns the size of the heap of the process, with its garbage.
func (b *Bubble) HeapBytes() uint64 { return gcController.heapLive.Load() }

// NextTimer returns the time of the first timer that would wake up a goroutine, if there is one.
func (b *Bubble) NextTimer() (next int64, ok bool) {
	return b.firstAwaited - bubbleEpoch, b.firstAwaited != maxWhen
}

// findFirstAwaited searches the heap of timers from a position downwards. Most timers are left over from time.After.
func (b *Bubble) findFirstAwaited(position int) {
	// A timer that was moved is not at its place yet.
	heap, moved := b.group.timers.heap, b.group.timers.minWhenModified.Load()
	if position >= len(heap) || heap[position].when >= b.firstAwaited && (moved == 0 || moved >= b.firstAwaited) {
		return
	}
	if t := heap[position].timer; t.when > 0 && (!t.isChan || t.hchan().recvq.first != nil) {
		b.firstAwaited = min(b.firstAwaited, t.when)
	}
	for child := range timerHeapN {
		b.findFirstAwaited(position*timerHeapN + 1 + child)
	}
}

// Halt is called by a goroutine of the bubble. It does not return, and no other goroutine of the bubble runs again.
func (b *Bubble) Halt() {
	b.haltedBy = getg()
	goyield()
}

// Halted returns the goroutine that has halted the bubble, or 0. The cause is empty after a call of Halt.
func (b *Bubble) Halted() (goroutine uint64, cause string) {
	if b.haltedBy == nil {
		return 0, ""
	}
	return b.haltedBy.goid, b.haltCause
}

// Goroutines visits each goroutine, between two calls of Run. The last address is that of its go statement.
func (b *Bubble) Goroutines(visit func(id uint64, waitsFor string, stack []uintptr)) {
	for _, gp := range allgs {
		if gp.bubble != &b.group {
			continue
		}
		stack, waitsFor := make([]uintptr, 48), ""
		systemstack(func() { stack = stack[:gcallers(gp, 0, stack)] })
		if readgstatus(gp) == _Gwaiting {
			waitsFor = gp.waitreason.String()
		}
		visit(gp.goid, waitsFor, append(stack, gp.gopc))
	}
}

// Destroy ends all goroutines where they are, between two calls of Run. No deferred call runs.
func (b *Bubble) Destroy() {
	systemstack(func() {
		pp := getg().m.p.ptr()
		for _, gp := range allgs {
			// A shared channel outlives the bubble, and still points to its waiting goroutine.
			if gp.bubble != &b.group || gp == b.haltedBy && b.haltCause == bubbleSharedChannel {
				continue
			}
			// The garbage collector must find no pointer from a channel to a freed stack.
			for s := gp.waiting; s != nil && gp.activeStackChans; s = s.waitlink {
				s.elem = sudog{}.elem
			}
			gp.bubble = nil
			casgstatus(gp, readgstatus(gp), _Gdead)
			gcController.addScannableStack(pp, -int64(gp.stack.hi-gp.stack.lo))
			gp._defer, gp._panic, gp.param, gp.labels, gp.timer, gp.waiting = nil, nil, nil, nil, nil, nil
			gp.waitreason, gp.activeStackChans, gp.coroarg, gp.sched.ctxt = waitReasonZero, false, nil, nil
			gp.selectDone.Store(0)
			gfput(pp, gp)
		}
	})
}
