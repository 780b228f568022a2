//go:build go1.27

package deterministic

import (
	"io"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"seaworthy/go/internal/server"
)

const needsBuild = "this program needs the deterministic runtime: build it with `seaworthy go build`"

// group is the type Bubble that the build adds to the package runtime.
type group interface {
	Run(now int64, f func())
	NextTimer() (next int64, ok bool)
	OwnVariables() (inits []func())
	Ready() int
	Current() uint64
	HeapBytes() uint64
	Halt()
	Halted() (goroutine uint64, cause string)
	Goroutines(visit func(id uint64, waitsFor string, stack []uintptr))
	Destroy()
}

// A Bubble is a group of goroutines with its own clock, random numbers and package variables. [Serve] makes one for each
// start of a node. Use it directly only to drive goroutines yourself. They then run until they block, in the order in
// which they became ready.
type Bubble struct{ host }

// running is the host of the bubble that is in Run.
var running *host

var prepareProcess = sync.OnceFunc(func() {
	// A second thread or a garbage collection would change the order in which goroutines run.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(math.MaxInt64)
	time.Local = time.UTC
})

// NewBubble returns a bubble without goroutines. The first goroutine initializes your packages before it does its work.
func NewBubble(seed uint64, options Options) *Bubble {
	prepareProcess()
	b := &Bubble{host{options: options, stdio: nodeStdio, pollInterval: 5 * time.Millisecond}}
	b.group = newGroup(seed, &b.host)
	if server.Host == nil {
		b.inits = b.group.OwnVariables()
	}
	b.stdout, b.stderr = &b.printed, &b.printed
	if options.DiscardPrints {
		b.stdout, b.stderr = io.Discard, io.Discard
	}
	return b
}

// Run sets the clock, which counts from a day in 2030, and starts f as a goroutine unless it is nil. It returns when all
// goroutines are blocked and no timer is due. If one of them fails, Run panics with the cause and its stack.
// After that, and after Close, it does nothing.
func (b *Bubble) Run(now time.Duration, f func()) {
	if running != nil {
		server.Blame("Run inside of a bubble")
	} else if b.hasEnded {
		return
	}
	if b.inits != nil {
		f, b.inits = b.afterInits(b.inits, f), nil
	}
	b.collectGarbageIfDue()
	b.now = max(b.now, now)
	b.beginCounting()
	b.swapStdio()
	running = &b.host
	b.group.Run(int64(b.now), f)
	running = nil
	b.swapStdio()
	if b.printed.Len() > 0 {
		_, _ = b.printed.WriteTo(os.Stderr)
	}
	if culprit, cause := b.group.Halted(); culprit != 0 {
		// The kernel of a server halts it without a failure when it exits.
		if b.hasEnded = true; cause != "" || b.failure != "" {
			b.reportFailure(culprit, cause)
		}
	}
}

// reportFailure gets the goroutine that has halted the bubble. In a server, a cause is a stack overflow.
func (b *Bubble) reportFailure(culprit uint64, cause string) {
	var mistake string
	if server.Host != nil && cause != "" {
		b.group.Goroutines(func(id uint64, _ string, stack []uintptr) {
			if id == culprit {
				mistake = server.DescribeEndlessRecursion(stack[:len(stack)-1])
			}
		})
	}
	if mistake != "" {
		server.Host.FailInternally(mistake)
	} else {
		b.failNode(b.describeFailure(culprit, cause))
	}
}

// failNode is called between two calls of Run. It returns only in a server, whose step keeps its output.
func (b *Bubble) failNode(text string) {
	if server.Host == nil {
		panic(text)
	}
	b.hasEnded = true
	server.Host.Fail(text)
}

func (b *Bubble) afterInits(inits []func(), f func()) func() {
	return func() {
		for _, initialize := range inits {
			initialize()
		}
		if f != nil {
			f()
		}
	}
}

// NextTimer returns the time of the first timer for which a goroutine waits, if there is one.
func (b *Bubble) NextTimer() (next time.Duration, ok bool) {
	nanoseconds, ok := b.group.NextTimer()
	return time.Duration(nanoseconds), ok && !b.hasEnded
}

// Close ends all goroutines where they are, as a crash does. No deferred call runs.
func (b *Bubble) Close() {
	b.hasEnded = true
	b.group.Destroy()
}

const garbageBytesMin = 8 << 20

var nextCollection uint64 = garbageBytesMin

func (b *Bubble) collectGarbageIfDue() {
	if nextCollection < b.group.HeapBytes() {
		runtime.GC()
		nextCollection = 2*b.group.HeapBytes() + garbageBytesMin
	}
}
