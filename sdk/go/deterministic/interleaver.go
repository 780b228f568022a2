package deterministic

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime"
	"time"

	"seaworthy/go/seaworthy"
)

// The fault points that change the order of goroutines. As such, they come from the seed, and `shrink` removes them.
const (
	// Goroutines let the other ready ones go first.
	pointYield = "yield"
	// One goroutine stands still while timers fire and further inputs arrive.
	pointStall = "stall"
)

const yieldNotesMax = 8

// interleaver decides what happens at the scheduling points of a node.
type interleaver struct {
	node *seaworthy.BaseNode
	seed uint64
	// The goroutine that is never interrupted: the constructor, and later Observe.
	exempt  uint64
	stalled int

	questions uint64

	step interleavedStep
}

// interleavedStep has the answers of the fault points, which hold for a step.
type interleavedStep struct {
	isAsked, yields, stalls bool
	random                  rand.PCG
	oneIn                   uint64
	notes                   []string // A failure replaces the output of its step, and so must repeat them.
}

func (i *interleaver) beginStep() { i.step = interleavedStep{} }

// ask decides at which scheduling points a firing acts. That depends on the number of the question, so that it stays
// when `shrink` removes other firings or tries other seeds. If both points fire, the seed counts too, so that a step
// that is the same in each run still gets all choices.
func (i *interleaver) ask() {
	s := &i.step
	s.isAsked, s.yields, s.stalls = true, i.node.FaultPoint(pointYield), i.node.FaultPoint(pointStall)
	i.questions++
	if s.random.Seed(i.node.ID, i.questions); s.yields && s.stalls {
		s.random.Seed(i.seed, i.questions)
	}
	s.oneIn = [...]uint64{2, 2, 4, 12}[s.random.Uint64()%4]
}

func (i *interleaver) atPoint(h *host, pc uintptr) {
	if h.group.Current() == i.exempt {
		return
	}
	s := &i.step
	if !s.isAsked {
		i.ask()
	}
	if s.stalls && s.random.Uint64()%s.oneIn == 0 {
		longest := cmp.Or(h.options.StallMax, i.node.Settings.ElectionTimeoutMax/2)
		pause := (longest >> (s.random.Uint64() % 8)).Round(100 * time.Microsecond)
		pause, s.stalls = max(pause, time.Microsecond), false
		i.note(fmt.Sprintf("a goroutine stalls for %v at %s", pause, placeOf(pc)))
		i.stalled++
		time.Sleep(pause)
		i.stalled--
		// Scenarios name a firing by the number of its question. If the step that ends a stall asked too, removing that
		// stall would change the numbers of all later ones.
		s.isAsked = true
		i.note("the stalled goroutine goes on at " + placeOf(pc))
	} else if s.yields && h.group.Ready() > 0 && s.random.Uint64()%s.oneIn == 0 {
		if len(i.step.notes) < yieldNotesMax {
			i.note("a goroutine lets others go first at " + placeOf(pc))
		}
		runtime.Gosched()
	}
}

func (i *interleaver) note(text string) {
	i.step.notes = append(i.step.notes, text)
	i.node.Note(text)
}
