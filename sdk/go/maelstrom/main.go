//go:build go1.27

// Package maelstrom runs a solution for Maelstrom in the simulator. `seaworthy go maelstrom` builds it into that program.
//
// Node 1 of the simulator is the hub. It stands for Maelstrom itself: it initializes the nodes, passes on the requests
// of clients, is the services, and makes the final reads. Each further node runs the function main of the solution.
package maelstrom

import (
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"seaworthy/go/deterministic"
	"seaworthy/go/seaworthy"
)

const hubID = 1

// Main replaces the function main of a solution. Only `seaworthy go maelstrom` calls it, and knows its arguments.
func Main(solution func()) {
	flags := flag.NewFlagSet("maelstrom", flag.ExitOnError)
	name, nodes := flags.String("workload", "", ""), flags.Int("nodes", 0, "")
	faults, prints := flags.String("faults", "", ""), flags.Bool("prints", false, "")
	_ = flags.Parse(os.Args[1:])
	os.Args = append(os.Args[:1:1], flags.Args()...) // Those of the solution.
	newWorkload := workloads[*name]
	if newWorkload == nil {
		log.Fatal("run this program through `seaworthy go maelstrom`")
	}
	system := seaworthy.System{
		Name:              "maelstrom " + *name,
		Roles:             []seaworthy.Role{{Name: "maelstrom", Count: 1}, {Name: "solution", NoClients: true}},
		ClusterSizes:      []int{1 + *nodes},
		UnsupportedFaults: unsupportedFaults(*faults),
		// They scale other scenarios than those of the command: to short latencies, and a long time to recover.
		Timeouts: seaworthy.Timeouts{
			HeartbeatInterval:  100 * time.Millisecond,
			ElectionTimeoutMin: 300 * time.Millisecond,
			ElectionTimeoutMax: 1800 * time.Millisecond,
		},
	}
	newWorkload(nil).declare(&system)
	if _, ok := newWorkload(nil).(finalReader); ok {
		system.Properties = []seaworthy.Property{{Name: recoversInTime, Holds: "always"}}
	}
	options := deterministic.Options{
		AllowPolling:   true,
		FilesArePrints: true,
		DiscardPrints:  !*prints,
		// A longer stall would be a pause of the process, in which the timeouts of calls expire.
		StallMax: 10 * time.Millisecond,
	}
	deterministic.Serve(system, options, func(node *seaworthy.Node, _ seaworthy.Start) seaworthy.Handler {
		if node.ID == hubID {
			return newHub(node, newWorkload)
		}
		newWorkload(nil).showBlank(node)
		return newProcess(node, solution)
	})
}

func unsupportedFaults(wanted string) []string {
	faults := []string{"crash", "crash_mid_step", "restart", "pause", "slow_disk", "clock_jump", "campaign", "client_drop"}
	if wanted != "network" {
		faults = append(faults, "cut", "clog", "loss", "drop", "duplication", "duplicate", "latency", "overflow", "rule")
	}
	if wanted == "none" {
		faults = append(faults, "partition", "isolate", "sever")
	}
	return faults
}

// nameOf returns the name that the solution has for a node of the simulator. Solutions rely on "n0", "n1", and so on.
func nameOf(id uint64) string {
	return fmt.Sprint("n", id-hubID-1)
}
