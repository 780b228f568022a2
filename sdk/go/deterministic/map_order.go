//go:build go1.27

package deterministic

import (
	"math/rand/v2"
	"strings"
	"time"

	"seaworthy/go/seaworthy"
)

// The fault point that makes the order of maps random. Without it, a map has the same order in each node and run.
const pointMapOrder = "map_order"

// mapOrder chooses where each range over a map starts. It asks its fault point once for each line of the user's code, so
// `shrink` finds the line that matters. It draws no number from the bubble, whose other choices stay as they are.
type mapOrder struct {
	node *seaworthy.BaseNode
	seed uint64
	// By the address of the range. It is nil for a fixed order.
	lines               map[uintptr]*rand.PCG
	isRandomInLibraries bool
	// Where the order has become random in this step.
	places []string
}

func newMapOrder(node *seaworthy.BaseNode, seed uint64) *mapOrder {
	return &mapOrder{node: node, seed: seed, lines: map[uintptr]*rand.PCG{}}
}

// askForLibraries is the first question of a start. A library cannot ask at a range: one that fills a cache runs only
// in the first run of a process.
func (m *mapOrder) askForLibraries() {
	if m.isRandomInLibraries = m.node.FaultPoint(pointMapOrder); m.isRandomInLibraries {
		m.places = append(m.places, "in libraries")
	}
}

// takeNote returns one text for a step, or none. A report leaves out all but the last note of a long step.
func (m *mapOrder) takeNote() (note string) {
	if len(m.places) > 0 {
		note = "from here on, the order of maps is random " + strings.Join(m.places, ", and ")
	}
	m.places = nil
	return note
}

// MapOrder is called at the start of a range over several entries.
func (h *host) MapOrder(pc uintptr) uint64 {
	if h.mapOrder == nil {
		return 0
	}
	if pc = ownCaller(pc); pc == 0 {
		return h.mapOrder.inLibrary(h.now)
	}
	return h.mapOrder.at(pc)
}

// inLibrary keeps no state, for the same reason as askForLibraries.
func (m *mapOrder) inLibrary(now time.Duration) uint64 {
	if !m.isRandomInLibraries {
		return 0
	}
	return rand.NewPCG(m.seed, uint64(now)).Uint64()
}

func (m *mapOrder) at(pc uintptr) uint64 {
	random, isAsked := m.lines[pc]
	if !isAsked {
		if m.node.FaultPoint(pointMapOrder) {
			random = rand.NewPCG(^m.seed, uint64(len(m.lines)))
			m.places = append(m.places, "at "+placeOf(pc))
		}
		m.lines[pc] = random
	}
	if random == nil {
		return 0
	}
	return random.Uint64()
}
