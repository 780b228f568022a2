//go:build linux

// A store of registers with one classic mistake or one correct idiom, which the first argument names.
// A second argument "posix" sets PosixNames.
package main

import (
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

var variant = os.Args[1]

func main() {
	system := seaworthy.System{
		Name: "store", Guarantee: seaworthy.Linearizability, MinVoters: 1, ClusterSizes: []int{1, 2},
		UnsupportedFaults: []string{"corrupt_disk"},
		Timeouts: seaworthy.Timeouts{
			HeartbeatInterval: 50 * time.Millisecond, ElectionTimeoutMin: 150 * time.Millisecond, ElectionTimeoutMax: 300 * time.Millisecond,
		},
	}
	if strings.HasPrefix(variant, "lease-") || strings.HasPrefix(variant, "udp-") {
		system.MinVoters, system.ClusterSizes = 2, []int{2}
	}
	server.Serve(server.Server{
		System: system, PosixNames: slices.Contains(os.Args, "posix"),
		Start: func(h *server.Host) { serve("/data", "0.0.0.0:7000", h.ID != 1) },
		Perform: func(_ *server.Client, op server.Operation) (any, error) {
			address := "n1:7000" // Only n1 stores anything, so no peer hides a loss.
			if strings.HasPrefix(variant, "lease-") {
				address = op.Node.Address(7000)
			}
			return call(address, op.Type+" "+op.Key+" "+op.Value)
		},
	})
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
