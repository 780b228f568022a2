//go:build go1.27

package server

import "time"

// Call is the callback of a timer.
type Call func()

// Scheduler is a handler that runs the user's code itself, as that of the package deterministic does.
type Scheduler interface {
	Schedule(Call)
	// Deadline returns when it needs a step at the latest.
	Deadline() time.Duration
}

// Watcher is an observer that says when its method Observe has work. Each call costs a goroutine.
type Watcher interface{ IsWatching() bool }

// Sleeper is a handler that can report where its goroutines wait.
type Sleeper interface {
	// OnAsleep ends each step, outside of the node's goroutines. Without an input, the next step is at wakesAt. The
	// function stacks is slow, and returns a line for each kind of goroutine.
	OnAsleep(wakesAt time.Duration, stacks func() string)
}
