//go:build linux

package main

import (
	"fmt"
	"maps"
	"sync"
	"sync/atomic"

	"seaworthy/go/server"
)

type panicsAsJSON struct{}

func (panicsAsJSON) MarshalJSON() ([]byte, error) { panic("it is no JSON") }

// These fail inside of the SDK or the standard library, or in a function that the SDK calls, by their own fault.
func init() {
	maps.Copy(starts, map[string]func(*server.Host){
		"nil-host":         func(*server.Host) { (*server.Host)(nil).Note("x") },
		"wrong-fact":       func(h *server.Host) { h.Fact("x", make(chan int)) },
		"callback":         func(h *server.Host) { h.Fact("x", panicsAsJSON{}) },
		"watcher":          func(h *server.Host) { h.WatchLeader(func() bool { panic("it does not know") }) },
		"standard-watcher": func(h *server.Host) { h.WatchLeader((*atomic.Bool)(nil).Load) },
		"unlock":           func(*server.Host) { new(sync.Mutex).Unlock() },
		"nil-mutex":        func(*server.Host) { (*sync.Mutex)(nil).Lock() },
		"last-words": func(h *server.Host) {
			h.Note("a note")
			fmt.Print("a whole line\nand half a line")
			panic("it has gone wrong")
		},
	})
}
