//go:build go1.27

// Package deterministic runs nodes of ordinary Go in the simulator: with goroutines, channels, mutexes, sleeps, maps,
// random numbers and package variables. Build the program with `seaworthy go build`.
//
// [Serve] and [ServeRaft] replace those of the package seaworthy. Each input gets a goroutine of its own, which may
// block. Any goroutine may call the methods of the node, without a lock.
package deterministic

import (
	"fmt"
	"os"
	"slices"
	"time"

	"seaworthy/go/internal/server"
	"seaworthy/go/seaworthy"
)

// Options adapt the runtime to code that was not written for it. The struct may get more fields.
type Options struct {
	// NoInterleavings runs each goroutine until it blocks.
	NoInterleavings bool
	// StallMax is the longest time for which a goroutine stalls. The default is half of the longest election timeout.
	StallMax time.Duration
	// AllowPolling accepts a loop that never blocks. Its goroutine is put to sleep again and again.
	AllowPolling bool
	// TimerSlack is the least time from a step to the next one for a timer. Each timer still sees about its own time,
	// but its effects leave later. It speeds up code that wakes up every few milliseconds.
	TimerSlack time.Duration
	// LockTimeout, unless it is 0, makes it a deadlock if a mutex is awaited for this long while its holder is not in a
	// select. It is for code that waits for other nodes only in a select with a timeout.
	LockTimeout time.Duration
	// DiscardPrints keeps what the node prints out of the trace.
	DiscardPrints bool
	// FilesArePrints accepts log files: each file is empty, and what is written to it is printed.
	FilesArePrints bool
}

// Serve is [seaworthy.Serve] for a handler with goroutines. Inputs wait until newHandler has returned. A crash ends all
// goroutines, and calls no method Close.
func Serve[H seaworthy.Handler](system seaworthy.System, options Options, newHandler func(*seaworthy.Node, seaworthy.Start) H) {
	seaworthy.Serve(declare(system, options), func(n *seaworthy.Node, start seaworthy.Start) *node {
		return newNode(&n.BaseNode, start.Seed, &system, options, func() seaworthy.Handler { return newHandler(n, start) })
	})
}

// ServeRaft is [Serve] for a Raft.
func ServeRaft[H seaworthy.RaftHandler](
	system seaworthy.System, options Options, newHandler func(*seaworthy.RaftNode, seaworthy.RaftStart) H,
) {
	system.LateProposals = true // The goroutine of OnPropose can stall.
	seaworthy.ServeRaft(declare(system, options), func(n *seaworthy.RaftNode, start seaworthy.RaftStart) *node {
		return newNode(&n.BaseNode, start.Seed, &system, options, func() seaworthy.Handler { return newHandler(n, start) })
	})
}

func declare(system seaworthy.System, options Options) seaworthy.System {
	if !isRuntimeChanged {
		fmt.Fprintln(os.Stderr, "seaworthy:", needsBuild)
		os.Exit(2)
	}
	system.FaultPoints = slices.Clip(system.FaultPoints)
	if server.Declaration != nil {
		system.FaultPoints = append(system.FaultPoints, pointYield, pointStall, pointMapOrder)
		return system
	}
	if !options.NoInterleavings {
		system.FaultPoints = append(system.FaultPoints, pointYield, pointStall, pointPreempt)
	}
	system.FaultPoints = append(system.FaultPoints, pointMapOrder)
	system.Properties = append(slices.Clip(system.Properties), seaworthy.Property{Name: noDeadlock, Holds: "eventually"})
	return system
}
