// overlay.sh adds this file to the package runtime.

package runtime

import _ "unsafe" // For go:linkname.

// A Bubble is a group of goroutines with its own clock and randomness. It is the bubble of testing/synctest, except that
// the caller moves the clock, and can ask for the next timer.
//
// Its goroutines are deterministic if GOMAXPROCS is 1, no garbage is collected during Run, and they neither make system
// calls nor depend on addresses.
type Bubble struct {
	group  synctestBubble
	random uint64
	// The time of the first awaited timer at the end of Run, or maxWhen.
	firstAwaited int64
}

// The time 0 of a bubble: 2000-01-01, as in testing/synctest.
const bubbleEpoch = 946684800e9

var runningBubble *Bubble

// Many goroutines last for one step. They would spend much of it on growing their stacks.
func init() {
	debug.adaptivestackstart, debug.gcshrinkstackoff, startingStackSize = 0, 1, 8<<10
}

// NewBubble returns a bubble without goroutines.
func NewBubble(seed uint64) *Bubble {
	b := &Bubble{random: seed, firstAwaited: maxWhen}
	b.group.root, b.group.total, b.group.running = getg(), 1, 1 // The caller of Run.
	b.group.id = bubbleGen.Add(1)
	return b
}

// Run sets the clock to now, in nanoseconds, and calls f inside of the bubble; f must not block. Run returns when all
// goroutines of the bubble are blocked and no timer is due.
func (b *Bubble) Run(now int64, f func()) {
	gp := getg()
	gp.bubble, runningBubble = &b.group, b
	defer func() { gp.bubble, runningBubble = nil, nil }()
	b.group.now = bubbleEpoch + now
	f()
	for {
		systemstack(func() {
			// As in synctestRun: a timer takes its bubble from the argument, and must find no goroutine on the thread.
			gp.m.curg = nil
			b.group.timers.check(b.group.now, &b.group)
			gp.m.curg = gp
		})
		synctestWait()
		b.firstAwaited = maxWhen
		b.findFirstAwaited(0)
		if next, ok := b.NextTimer(); !ok || now < next {
			return
		}
	}
}

// NextTimer returns the time of the first timer that would wake up a goroutine, if there is one.
func (b *Bubble) NextTimer() (next int64, ok bool) {
	return b.firstAwaited - bubbleEpoch, b.firstAwaited != maxWhen
}

// findFirstAwaited searches the heap of timers from a position downwards. Most timers are left over from time.After.
func (b *Bubble) findFirstAwaited(position int) {
	heap := b.group.timers.heap
	// A timer that was moved is not at its place yet.
	if position >= len(heap) || heap[position].when >= b.firstAwaited && b.group.timers.minWhenModified.Load() == 0 {
		return
	}
	if t := heap[position].timer; t.when > 0 && (!t.isChan || t.hchan().recvq.first != nil) {
		b.firstAwaited = min(b.firstAwaited, t.when)
	}
	for child := range timerHeapN {
		b.findFirstAwaited(position*timerHeapN + 1 + child)
	}
}

// bubbleRand returns the next random number of the goroutine's bubble, by SplitMix64.
//
//go:linkname bubbleRand
func bubbleRand() uint64 {
	if getg().bubble == nil {
		return rand()
	}
	runningBubble.random += 0x9e3779b97f4a7c15
	x := runningBubble.random
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
