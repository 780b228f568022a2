package runtime

import _ "unsafe" // For go:linkname.

// A BubbleHost is called by the goroutines of a bubble. The type host of the package deterministic describes it.
// It cannot get more methods: a project has a copy of that package, which may be of an older release.
type BubbleHost interface {
	BeforeLock(pc, mutex uintptr)
	AfterLock(pc, mutex uintptr)
	AfterUnlock(pc, mutex uintptr)
	Point(pc uintptr)
	Loop(isCounted bool)
	Fail(kind string, cause any)
	Exit(code int)
	ProcessID() int
	Read(file string, buffer []byte) (int, error)
	Write(file string, text []byte) (int, error)
	AccessFile(name string)
}

// A bubbleChooser has the methods that the host of 0.1.2 lacks.
type bubbleChooser interface {
	Preempt(pc uintptr)
	MapOrder(pc uintptr) uint64
}

// CurrentBubbleHost returns nil unless the caller is a goroutine of a bubble that may block.
func CurrentBubbleHost() BubbleHost {
	if gp := getg(); runningBubble != nil && gp.bubble != nil && gp == gp.m.curg && gp.m.locks == 0 {
		return runningBubble.host
	}
	return nil
}

func bubblePoint(pc uintptr) {
	if host := CurrentBubbleHost(); host != nil {
		host.Point(pc)
	}
}

// BubblePreempt is called before an atomic operation, or a similar one, with the address of that call.
func BubblePreempt(pc uintptr) {
	if CurrentBubbleHost() != nil && runningBubble.chooser != nil {
		runningBubble.chooser.Preempt(pc)
	}
}

// BubbleMapOrder returns where a range over a map starts.
func BubbleMapOrder(pc uintptr) uint64 {
	if CurrentBubbleHost() != nil && runningBubble.chooser != nil {
		return runningBubble.chooser.MapOrder(pc)
	}
	return 0
}

// BubbleIsNow reports whether a number is time.Now().UnixNano(), or that plus a small id.
func BubbleIsNow(number int64) bool {
	b := runningBubble
	number -= ServerTime.WallOffset
	return b != nil && b.group.now <= number && number < b.group.now+1000
}

var bubbleOpenLoops, bubbleCountedLoops uint

// BubbleOpenLoop is called in each iteration of `for {` and `for condition {`.
func BubbleOpenLoop() {
	if bubbleOpenLoops++; bubbleOpenLoops%64 == 0 {
		bubbleLoop(false)
	}
}

// BubbleCountedLoop is called in each iteration of a loop with a condition and a post statement.
func BubbleCountedLoop() {
	if bubbleCountedLoops++; bubbleCountedLoops%64 == 0 {
		bubbleLoop(true)
	}
}

func bubbleLoop(isCounted bool) {
	if host := CurrentBubbleHost(); host != nil {
		host.Loop(isCounted)
	}
}

const bubbleSharedChannel = "a goroutine waits for a channel that was made outside of its node, so all nodes share it"

func bubbleCheckWait(reason waitReason) {
	isShared := reason == waitReasonChanReceive || reason == waitReasonChanSend || reason == waitReasonSelect
	if b := runningBubble; b != nil && isShared && !IsServer {
		b.haltedBy, b.haltCause = getg(), bubbleSharedChannel
	}
}

// bubbleCheckStack is called by newstack, which must have no write barrier. A server has the limit of Go.
//
//go:yeswritebarrierrec
func bubbleCheckStack(gp *g, size uintptr) {
	limit := uintptr(64 << 20)
	if IsServer {
		limit = min(maxstacksize, maxstackceiling)
	}
	if b := runningBubble; b != nil && limit < size {
		b.haltedBy, b.haltCause = gp, "stack overflow"
		goyield_m(gp)
	}
}

// The state for the initialization of libraries, which must be the same in each process.
var randomOutsideOfBubbles uint64

// bubbleRand returns the next random number of the running bubble, by SplitMix64.
//
//go:linkname bubbleRand
func bubbleRand() uint64 {
	state := &randomOutsideOfBubbles
	if runningBubble != nil {
		state = &runningBubble.random
	}
	*state += 0x9e3779b97f4a7c15
	x := *state
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// BubbleRandomBytes replaces the random numbers of the operating system.
func BubbleRandomBytes(buffer []byte) {
	for i := range buffer {
		buffer[i] = byte(bubbleRand())
	}
}
