//go:build go1.27

package maelstrom

import (
	"fmt"
	"slices"
	"time"

	"seaworthy/go/seaworthy"
)

// Maelstrom reads each node once, 10 s after the last request and the last fault. The hub does not know when the faults
// end, so it reads again and again while no client asks. The simulator ends the run when the results are right.
//
// A solution may get them right only by these reads. So a scenario of the command ends with a request that holds them
// back for 10 s, and a wrong result after that time is a violation even if a later one is right.
const (
	recoveryTime   = 10 * time.Second
	recoversInTime = "the final read is right"

	finalReadPauseMin = time.Second
	finalReadPauseMax = 3500 * time.Millisecond
	finalReadTimeout  = 5 * time.Second
)

// finalReader is a workload with final reads.
type finalReader interface {
	// The mistake is empty if Maelstrom accepts the result.
	onFinalRead(m *member, reply body) (value finalValue, mistake string)
}

// finalReads is the part of the hub that makes them.
type finalReads struct {
	nextRound   *seaworthy.Timer
	firstPause  time.Duration
	lastRequest time.Duration
	// The latest wrong result of a read that began at least recoveryTime after the last request.
	mistake   string
	mistakeAt time.Duration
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

// beginRecovery answers {"type":"read","final":true}.
func (h *hub) beginRecovery(o operation) {
	h.firstPause = recoveryTime + 10*time.Millisecond // The faults end just after this request.
	// Otherwise the nodes would send their last replies again, which confuses the reader of a report.
	for _, m := range h.members {
		h.After(finalReadPauseMin, m.link.acknowledge)
	}
	o.answer(fmt.Sprint("the final reads begin in ", recoveryTime))
}

func (h *hub) postponeFinalReads() {
	if reader, ok := h.workload.(finalReader); ok {
		h.nextRound.Cancel()
		h.lastRequest, h.mistake = h.Now(), ""
		h.readAllAfter(reader, h.firstPause)
	}
}

func (h *hub) readAllAfter(reader finalReader, pause time.Duration) {
	// Without a random part, each read could meet the same phase of a ticker of the solution.
	h.nextRound = h.After(pause+time.Duration(h.Random.Int64N(int64(min(pause, finalReadPauseMax)/4))), func() {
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
	h.call(h.newOwnClient(), m, "read", fields{}, func(reply body) {
		if m.finalRead != read {
			return
		}
		if m.finalRead = nil; reply.kind() == "error" {
			return
		}
		result, mistake := reader.onFinalRead(m, reply)
		h.judge(m, read, mistake)
		if value := encode(result); string(value) != m.shownValue {
			m.shownValue = string(value)
			m.link.send(packet{IsFinalValue: true, kind: "final_value", payload: value})
		}
	})
}

// judge reports a late recovery. One that never comes is left to the checkers of convergence.
func (h *hub) judge(m *member, read *finalRead, mistake string) {
	if m.isRight = mistake == ""; !m.isRight && h.lastRequest+recoveryTime <= read.since {
		h.mistakeAt = read.since
		h.mistake = fmt.Sprintf("the read of %q at %v %s. A later one is right, but Maelstrom reads only once, %v after the last request",
			m.name, read.since.Round(time.Millisecond), mistake, recoveryTime)
	}
	if h.mistake != "" && !slices.ContainsFunc(h.members, func(m *member) bool { return !m.isRight }) {
		h.Unmet(recoversInTime, h.mistake, seaworthy.IfHealthyFor(h.Now()-h.mistakeAt+recoveryTime))
		h.mistake = ""
	}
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
