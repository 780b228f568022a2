//go:build go1.27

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
	// The same, at a preemption point.
	pointPreempt = "preempt"
)

const yieldNotesMax = 8

// interleaver decides what happens at the scheduling points of a node.
type interleaver struct {
	node *seaworthy.BaseNode
	seed uint64
	// The goroutine that is never interrupted: the constructor, and later Observe.
	exempt  uint64
	stalled int

	questions, preemptQuestions uint64

	step interleavedStep
}

// interleavedStep has the answers of the fault points, which hold for a step.
type interleavedStep struct {
	isAsked, yields, stalls  bool
	isPreemptAsked, preempts bool
	choice, preemptChoice    choice
	notes                    []string // A failure replaces the output of its step, and so must repeat them.
}

// choice selects the points of a step at which a firing acts.
type choice struct {
	random rand.PCG
	oneIn  uint64
}

func newChoice(seed, question uint64) (c choice) {
	c.random.Seed(seed, question)
	c.oneIn = [...]uint64{2, 2, 4, 12}[c.random.Uint64()%4]
	return c
}

func (c *choice) isHere() bool { return c.random.Uint64()%c.oneIn == 0 }

func (i *interleaver) beginStep() { i.step = interleavedStep{} }

// ask decides at which scheduling points a firing acts. That depends on the number of the question, so that it stays
// when `shrink` removes other firings or tries other seeds. If both points fire, the seed counts too, so that a step
// that is the same in each run still gets all choices.
func (i *interleaver) ask() {
	s := &i.step
	s.isAsked, s.yields, s.stalls = true, i.node.FaultPoint(pointYield), i.node.FaultPoint(pointStall)
	i.questions++
	if s.choice = newChoice(i.node.ID, i.questions); s.yields && s.stalls {
		s.choice = newChoice(i.seed, i.questions)
	}
}

// askPreempt chooses as ask does.
func (i *interleaver) askPreempt() {
	s := &i.step
	s.isPreemptAsked, s.preempts = true, i.node.FaultPoint(pointPreempt)
	if i.preemptQuestions++; !s.preempts {
		return
	}
	if !s.isAsked {
		i.ask()
	}
	if s.preemptChoice = newChoice(^i.node.ID, i.preemptQuestions); s.yields {
		s.preemptChoice = newChoice(^i.seed, i.preemptQuestions)
	}
}

func (i *interleaver) atPoint(h *host, pc uintptr) {
	if h.group.Current() == i.exempt {
		return
	}
	s := &i.step
	if !s.isAsked {
		i.ask()
	}
	if s.stalls && s.choice.isHere() {
		s.stalls = false
		i.stall(h, pc, s.choice.random.Uint64())
	} else if s.yields && h.group.Ready() > 0 && s.choice.isHere() {
		if len(i.step.notes) < yieldNotesMax {
			// The simulator knows these words, and leaves such notes out of the report of a server.
			i.note("a goroutine lets others go first at " + placeOf(pc))
		}
		runtime.Gosched()
	}
}

func (i *interleaver) atPreemptionPoint(h *host, pc uintptr) {
	if h.group.Current() == i.exempt {
		return
	}
	s := &i.step
	if !s.isPreemptAsked {
		i.askPreempt()
	}
	if s.preempts && s.preemptChoice.isHere() {
		s.preempts = false
		i.stall(h, pc, s.preemptChoice.random.Uint64())
	}
}

func (i *interleaver) stall(h *host, pc uintptr, random uint64) {
	longest := cmp.Or(h.options.StallMax, i.node.Settings.ElectionTimeoutMax/2)
	pause := max((longest >> (random % 8)).Round(100*time.Microsecond), time.Microsecond)
	i.note(fmt.Sprintf("a goroutine stalls for %v at %s", pause, placeOf(pc)))
	i.stalled++
	time.Sleep(pause)
	i.stalled--
	// Scenarios name a firing by the number of its question. If the step that ends a stall asked too, removing that
	// stall would change the numbers of all later ones.
	i.step.isAsked, i.step.isPreemptAsked = true, true
	i.note("the stalled goroutine goes on at " + placeOf(pc))
}

func (i *interleaver) note(text string) {
	i.step.notes = append(i.step.notes, text)
	i.node.Note(text)
}
