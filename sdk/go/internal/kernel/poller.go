//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"sync"
	"syscall"
	"time"

	"seaworthy/go/internal/server"
)

// condition is something for which goroutines wait. They must look again when they wake up.
type condition struct {
	waiters sync.Cond
	// The number of calls of signal.
	changes uint64
}

type noLock struct{}

func (noLock) Lock()   {}
func (noLock) Unlock() {}

func (c *condition) wait() {
	c.waiters.L = noLock{}
	c.waiters.Wait()
}

// waitAtMost reports whether a signal has come in time.
func (c *condition) waitAtMost(timeout time.Duration) bool {
	changes, deadline := c.changes, time.Now().Add(timeout)
	defer time.AfterFunc(timeout, c.waiters.Broadcast).Stop()
	for c.changes == changes && time.Now().Before(deadline) {
		c.wait()
	}
	return c.changes != changes
}

func (c *condition) signal() {
	c.changes++
	c.waiters.Broadcast()
}

// side is a direction of a socket or a pipe.
type side int

const (
	reading side = iota
	writing
)

// readiness is signaled when a call that has returned EAGAIN may get further.
type readiness [2]condition

func (r *readiness) signalBoth() {
	r[reading].signal()
	r[writing].signal()
}

// polledDescriptor is what the network poller of the runtime would keep. The methods of this file replace that poller,
// and have its results.
type polledDescriptor struct {
	isEvicted bool
	sides     [2]polledSide
}

type polledSide struct {
	seenChanges uint64
	deadline    time.Time
	// It runs only while a goroutine waits, so that no other deadline costs a step.
	timer *time.Timer
}

const pollReady, pollClosing, pollTimeout = 0, 1, 2

func sideOf(mode int) side {
	if mode == 'w' {
		return writing
	}
	return reading
}

// PollOpen returns an error number if a descriptor cannot be polled.
func (k *Kernel) PollOpen(number int) int {
	defer server.CatchMistake()
	d, err := k.descriptor(number)
	if err != nil {
		return int(syscall.EBADF)
	} else if d.readiness == nil {
		return int(syscall.EPERM)
	}
	d.polled = polledDescriptor{}
	return 0
}

// polled returns nil if the program has closed the descriptor behind the back of its os.File.
func (k *Kernel) polled(number int) *descriptor {
	if d, err := k.descriptor(number); err == nil && d.readiness != nil {
		return d
	}
	return nil
}

// PollPrepare comes before a read or a write.
func (k *Kernel) PollPrepare(number, mode int) int {
	defer server.CatchMistake()
	d := k.polled(number)
	if d == nil {
		return pollReady
	}
	d.polled.sides[sideOf(mode)].seenChanges = d.readiness[sideOf(mode)].changes
	return d.polled.check(sideOf(mode))
}

func (p *polledDescriptor) check(side side) int {
	if p.isEvicted {
		return pollClosing
	} else if deadline := p.sides[side].deadline; !deadline.IsZero() && time.Until(deadline) <= 0 {
		return pollTimeout
	}
	return pollReady
}

// PollWait comes after EAGAIN.
func (k *Kernel) PollWait(number, mode int) int {
	defer server.CatchMistake()
	d := k.polled(number)
	if d == nil {
		return pollClosing
	}
	s, ready := &d.polled.sides[sideOf(mode)], &d.readiness[sideOf(mode)]
	for {
		if result := d.polled.check(sideOf(mode)); result != pollReady || s.seenChanges != ready.changes {
			s.seenChanges = ready.changes
			return result
		}
		if s.deadline.IsZero() {
			ready.wait()
			continue
		}
		if s.timer == nil {
			s.timer = time.AfterFunc(time.Until(s.deadline), ready.waiters.Broadcast)
		} else {
			s.timer.Reset(time.Until(s.deadline))
		}
		deadline := s.deadline
		ready.wait()
		// Go learns of a deadline only from its timer.
		if s.timer.Stop() && k.holdsTimers && s.deadline == deadline && !d.polled.isEvicted && s.seenChanges != ready.changes {
			s.seenChanges = ready.changes
			return pollReady
		}
	}
}

// PollDeadline gets nanoseconds from now, or 0 for no deadline. The mode is 'r', 'w' or their sum.
func (k *Kernel) PollDeadline(number, mode int, delay int64) {
	defer server.CatchMistake()
	d := k.polled(number)
	var deadline time.Time
	if delay != 0 {
		deadline = time.Now().Add(time.Duration(delay))
	}
	for side, otherMode := range [...]int{reading: 'w', writing: 'r'} {
		if d != nil && mode != otherMode {
			d.polled.sides[side].deadline = deadline
			d.readiness[side].waiters.Broadcast()
		}
	}
}

// PollEvict ends all waits, before the descriptor is closed.
func (k *Kernel) PollEvict(number int) {
	defer server.CatchMistake()
	if d := k.polled(number); d != nil {
		d.polled.isEvicted = true
		d.readiness.signalBoth()
	}
}
