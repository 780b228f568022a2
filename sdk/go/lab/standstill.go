//go:build go1.27

package lab

import (
	"cmp"
	"time"
)

// A working peer campaigns, calls or answers within one election timeout.
const timeoutsUntilSilent = 3

// standstill is what a report needs about a peer that has stopped working.
type standstill struct {
	lastSent time.Duration
	isBehind bool // Whether applyCh has not followed the leader for an election timeout.
	// The symptom and the stacks, as further lines of the state. It is empty while the peer works.
	appendix string
	nextLook time.Duration
}

// OnAsleep implements server.Sleeper. It looks ahead, because a peer without timers may never take another step.
func (s *server) OnAsleep(wakesAt time.Duration, stacks func() string) {
	now, timeout := s.node.Now(), s.settings.ElectionMax
	symptom := ""
	if s.lastSent+timeoutsUntilSilent*timeout < wakesAt {
		symptom = "it sends nothing by itself"
	} else if s.isBehind {
		symptom = "its applyCh stays behind"
	}
	appendix := ""
	if symptom != "" {
		if s.appendix != "" && now < s.nextLook && wakesAt < s.nextLook+timeout {
			return
		}
		appendix = "\n\n" + symptom + "; its goroutines:\n" + cmp.Or(stacks(), "none")
		s.nextLook = now + timeout
	}
	if appendix != s.appendix {
		s.appendix = appendix
		s.showStateText()
	}
}
