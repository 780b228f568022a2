//go:build go1.27

package deterministic

import (
	"math/rand/v2"
	"slices"

	"seaworthy/go/internal/server"
)

// sites chooses where a server stalls. It passes hundreds of scheduling points in a step, most of them at a few sites of
// its transport and its metrics. So a firing first watches some steps, and picks one of their sites, each with the same
// chance. The stall comes at the next pass of that site. No firing depends on another, so `shrink` can remove any.
type sites struct {
	// By the address of the point, or the number of its system call. It is nil in the standard library and the SDK.
	known   map[uintptr]*site
	passes  uint64
	firings []firing
}

type site struct{ lastPass uint64 }

type firing struct {
	random rand.PCG
	// It watches from the first of these on, until the end of the second.
	afterPass, lastStep uint64
	seenSites           uint64
	target              uintptr
	// Unless it is 0, the firing counts down all passes instead. That reaches a site that comes only once, and a late
	// iteration of a loop.
	passesLeft uint64
}

// pointOfServer is any scheduling point of a server. It has a process of its own, so those in libraries repeat too.
func (h *host) pointOfServer(pc uintptr) {
	defer server.CatchMistake()
	i := h.interleaver
	if !server.Host.HasPoints() || h.group.Current() == i.exempt {
		return
	}
	if !i.step.isAsked {
		if i.ask(); i.step.stalls {
			i.step.stalls = false
			h.sites.fire(i.step.choice.random.Uint64(), i.questions)
		}
	}
	// Looking up the site would cost more than all else here.
	if len(h.sites.firings) == 0 && !i.step.yields && h.total < workUntilSleepPolling && h.sleeps == nil {
		h.total++
		return
	}
	site := h.sites.at(pc)
	if site == nil {
		return
	}
	h.countWork()
	if random, stalls := h.sites.pass(pc, site, i.questions); stalls {
		i.stall(h, pc, random)
	} else if i.step.isAsked {
		i.atPoint(h, pc)
	}
}

func (s *sites) at(pc uintptr) *site {
	found, isKnown := s.known[pc]
	if isKnown {
		return found
	}
	if pc < server.SystemCallsMax || server.IsUserFrame(frameAt(pc)) {
		found = new(site)
	}
	if s.known == nil {
		s.known = map[uintptr]*site{}
	}
	s.known[pc] = found
	return found
}

func (s *sites) fire(seed, step uint64) {
	f := firing{afterPass: s.passes}
	f.random.Seed(seed, step)
	if f.lastStep = step + 4<<(f.random.Uint64()%4); f.random.Uint64()%4 == 0 {
		f.passesLeft = 1 + f.random.Uint64()%(4<<(f.random.Uint64()%10))
	}
	s.firings = append(s.firings, f)
}

// A firing whose site has not come again after so many steps is dropped.
const stepsUntilDrop = 1000

// pass reports whether a firing acts here, and gives a number for the length of its stall.
func (s *sites) pass(pc uintptr, at *site, step uint64) (random uint64, stalls bool) {
	previous := at.lastPass
	s.passes++
	at.lastPass = s.passes
	if len(s.firings) > 0 && s.firings[0].lastStep+stepsUntilDrop < step {
		s.firings = s.firings[1:]
	}
	for i := range s.firings {
		if f := &s.firings[i]; f.actsAt(pc, previous, step) {
			random = f.random.Uint64()
			s.firings = slices.Delete(s.firings, i, i+1)
			return random, true
		}
	}
	return 0, false
}

func (f *firing) actsAt(pc uintptr, previousPass, step uint64) bool {
	switch {
	case f.passesLeft > 0:
		f.passesLeft--
		return f.passesLeft == 0
	case f.lastStep < step:
		return f.target == pc
	case previousPass <= f.afterPass:
		if f.seenSites++; f.random.Uint64()%f.seenSites == 0 {
			f.target = pc
		}
	}
	return false
}
