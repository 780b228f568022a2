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
