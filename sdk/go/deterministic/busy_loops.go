//go:build go1.27

package deterministic

import (
	"fmt"
	"time"

	"seaworthy/go/internal/server"
)

// The clock stands still while a goroutine runs, so a loop that polls would never see what it waits for. After some
// work without a pause, a goroutine is therefore put to sleep. A unit of work is a scheduling point, or 64 iterations.
const (
	workUntilSleep        = 10_000
	workUntilSleepPolling = 500 // With Options.AllowPolling.
	workOfKnownPoller     = 10  // The same, after its first sleep.
	sleepsMax             = 100
	workMax               = 4_000_000
	readyMax              = 50_000
	heapGrowthMax         = 1 << 30
	// After sleepsMax sleeps, a server sleeps only about as long as its work would take. A long loop would look like a
	// node that is stuck otherwise.
	shortSleep = 100 * time.Microsecond
)

// work counts what the goroutines do in one Run.
type work struct {
	total       int
	byGoroutine map[uint64]int
	heapAtStart uint64
	// For each goroutine that has woken up from a forced sleep in this Run, how many it has had in a row.
	sleeps map[uint64]int
}

func (h *host) beginCounting() {
	h.work, h.lastPrint = work{heapAtStart: h.group.HeapBytes()}, h.lastPrint[:0]
}

// Loop is called after 64 iterations. A counted loop is taken to compute, and not to poll.
func (h *host) Loop(isCounted bool) {
	if isCounted {
		h.countTotal()
	} else {
		h.countWork()
	}
}

func (h *host) countTotal() {
	switch h.total++; {
	case server.Host != nil: // The simulator limits its time and its memory. Garbage is collected only between steps.
		if workUntilSleepPolling <= h.total && h.heapAtStart+heapGrowthMax < h.group.HeapBytes() {
			time.Sleep(time.Microsecond)
		}
	case workMax < h.total:
		h.failBusy("the goroutines of the node never come to rest")
	case h.total < workUntilSleepPolling:
	case readyMax < h.group.Ready():
		h.failBusy("goroutines are started without end")
	case h.total&(h.total-1) == 0 && h.heapAtStart+heapGrowthMax < h.group.HeapBytes():
		// The size of the heap is not exact. Rare looks make sure that each process stops at the same place.
		h.failBusy("a goroutine allocates more than 1 GiB without blocking")
	}
}

func (h *host) countWork() {
	if h.countTotal(); h.total < workUntilSleepPolling && h.sleeps == nil {
		return
	}
	goroutine := h.group.Current()
	limit, sleeps := workUntilSleep, h.sleeps[goroutine]
	if h.options.AllowPolling && sleeps > 0 {
		limit = workOfKnownPoller
	} else if h.options.AllowPolling {
		limit = workUntilSleepPolling
	}
	if h.locks.isHolder(goroutine) {
		limit += workUntilSleepPolling // It will probably unlock soon, and the others can go on while it sleeps.
	}
	if add(&h.byGoroutine, goroutine, 1) < limit {
		return
	}
	// It may spin on an atomic that a stalled goroutine is about to change.
	switch isTooLong := sleepsMax <= sleeps && !h.options.AllowPolling && (h.interleaver == nil || h.interleaver.stalled == 0); {
	case !isTooLong:
		time.Sleep(h.pollInterval)
	case server.Host == nil:
		h.failBusy("a goroutine runs on and on without waiting for a timer or an input")
	case sleeps < server.PointsMax/workUntilSleep:
		time.Sleep(min(h.pollInterval, shortSleep))
	default:
		const format = "a loop that passes more than %d million scheduling points without waiting (raise SEAWORTHY_MAX_POINTS_MILLIONS)"
		server.Host.Exceed(fmt.Sprintf(format, server.PointsMax/1_000_000))
	}
	add(&h.sleeps, goroutine, sleeps+1)
}

func (h *host) failBusy(cause string) {
	h.showsAllStacks = true
	h.Fail("busy loop", cause)
}

func add(counts *map[uint64]int, goroutine uint64, count int) (sum int) {
	if *counts == nil {
		*counts = map[uint64]int{}
	}
	(*counts)[goroutine] += count
	return (*counts)[goroutine]
}
