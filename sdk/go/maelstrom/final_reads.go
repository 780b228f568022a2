package maelstrom

import (
	"time"

	"seaworthy/go/seaworthy"
)

// Maelstrom reads each node once, some time after the last request. The hub does not know when the faults end, so it
// reads again and again while no client asks. The simulator ends the run when the results are right.
const (
	finalReadPauseMin = time.Second
	finalReadPauseMax = 3500 * time.Millisecond
	finalReadTimeout  = 5 * time.Second
)

// finalReader is a workload with final reads.
type finalReader interface {
	onFinalRead(m *member, reply body) finalValue
}

// finalValue is the result of a final read. Its node shows it to the checkers of convergence.
type finalValue struct {
	Value    seaworthy.Value
	Versions map[string]int
}

type finalRead struct {
	since time.Duration
	asked map[string]bool // What the node has asked a service since.
}

func (h *hub) postponeFinalReads() {
	if reader, ok := h.workload.(finalReader); ok {
		h.nextFinalReads.Cancel()
		h.readAllAfter(reader, finalReadPauseMin)
	}
}

func (h *hub) readAllAfter(reader finalReader, pause time.Duration) {
	// Without a random part, each read could meet the same phase of a ticker of the solution.
	h.nextFinalReads = h.After(pause+time.Duration(h.Random.Int64N(int64(pause/4))), func() {
		for _, m := range h.members {
			if m.finalRead == nil || m.finalRead.since+finalReadTimeout <= h.Now() {
				h.read(reader, m)
			}
		}
		h.readAllAfter(reader, min(2*pause, finalReadPauseMax))
	})
}

func (h *hub) read(reader finalReader, m *member) {
	read := &finalRead{since: h.Now(), asked: map[string]bool{}}
	m.finalRead = read
	h.call(0, m, "read", fields{}, func(reply body) {
		if m.finalRead != read {
			return
		}
		if m.finalRead = nil; reply.kind() == "error" {
			return
		}
		if value := encode(reader.onFinalRead(m, reply)); string(value) != m.shownValue {
			m.shownValue = string(value)
			m.link.send(packet{IsFinalValue: true, kind: "final_value", payload: value})
		}
	})
}

// ageOfView returns the function that chooses how many updates a request to a service does not see.
//
// Each final read stands for Maelstrom's only one, so repeating it must not bring its node up to date. The first request
// for a key therefore gets the oldest state, as it may from Maelstrom.
func (h *hub) ageOfView(m *member, request body) func(ageMax int) int {
	return func(ageMax int) int {
		if what := request.kind() + request["key"].String(); m.finalRead != nil && !m.finalRead.asked[what] {
			m.finalRead.asked[what] = true
			return ageMax
		}
		if h.Random.IntN(2) == 0 {
			return 0
		}
		return h.Random.IntN(ageMax + 1)
	}
}
