package deterministic

import (
	"math/rand/v2"
	"slices"

	"seaworthy/go/internal/server"
)

// sites chooses where a server stalls. It passes hundreds of scheduling points in a step, most of them in a few places
// of its transport. So a firing starts a countdown, which may end in a later step.
type sites struct {
	// By the address of the point, or the number of its system call. It is nil in the standard library and the SDK.
	known map[uintptr]*site
	// How many have been passed in more than one step, and so are likely to come again.
	recurring  uint64
	passes     uint64
	countdowns []countdown
}

type site struct {
	lastPass    uint64
	firstStep   uint64
	isRecurring bool
}

type countdown struct {
	left uint64
	// It counts only the first pass of each site after this one, which gives a rare site the same chance as a frequent
	// one. With the largest number, it counts every pass.
	afterPass uint64
	random    uint64 // For the length of the stall.
}

// pointOfServer is any scheduling point of a server. It has a process of its own, so those in libraries repeat too.
func (h *host) pointOfServer(pc uintptr) {
	if !server.Host.HasPoints() {
		return
	}
	site, i := h.sites.at(pc), h.interleaver
	if site == nil || h.group.Current() == i.exempt {
		return
	}
	h.countWork()
	if !i.step.isAsked {
		i.ask()
	}
	if i.step.stalls {
		i.step.stalls = false
		h.sites.startCountdown(&i.step.choice.random)
	}
	if ended, ok := h.sites.pass(site, i.questions); ok {
		i.stall(h, pc, ended.random)
	} else {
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

func (s *sites) startCountdown(random *rand.PCG) {
	c := countdown{left: random.Uint64() % max(s.recurring, 8), afterPass: s.passes, random: random.Uint64()}
	if random.Uint64()%3 == 0 {
		c.left, c.afterPass = random.Uint64()%(4<<(random.Uint64()%9)), ^uint64(0)
	}
	s.countdowns = append(s.countdowns, c)
}

// pass returns a countdown that ends here.
func (s *sites) pass(at *site, step uint64) (ended countdown, ok bool) {
	previous := at.lastPass
	s.passes++
	if at.lastPass = s.passes; previous == 0 {
		at.firstStep = step
	} else if !at.isRecurring && at.firstStep != step {
		at.isRecurring = true
		s.recurring++
	}
	for i := range s.countdowns {
		if c := &s.countdowns[i]; previous <= c.afterPass && c.left == 0 {
			ended = *c
			s.countdowns = slices.Delete(s.countdowns, i, i+1)
			return ended, true
		} else if previous <= c.afterPass {
			c.left--
		}
	}
	return ended, false
}
