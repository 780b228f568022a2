//go:build go1.27

// Package lab runs a solution of the Raft lab of MIT 6.5840 (earlier 6.824). `seaworthy go lab` builds a program from it;
// its names are no interface for other programs.
//
// The system is three registers, whose reads and writes go through Start and applyCh.
package lab

import (
	"encoding/json"
	"fmt"
	"os"

	"seaworthy/go/deterministic"
	"seaworthy/go/lab/settings"
	"seaworthy/go/seaworthy"
)

// Main serves the simulator with the settings in its argument. Without one, it prints what it measures of the solution.
func Main(solution Solution) {
	if err := run(solution); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}

func run(solution Solution) error {
	if err := solution.check(); err != nil {
		return err
	}
	if len(os.Args) < 2 {
		return json.NewEncoder(os.Stdout).Encode(measure(solution))
	}
	var s settings.Settings
	if err := json.Unmarshal([]byte(os.Args[1]), &s); err != nil {
		return err
	}
	options := runtimeOptions
	options.NoInterleavings, options.DiscardPrints, options.LockTimeout = s.NoInterleavings, !s.Prints, 6*s.ElectionMax
	options.TimerSlack = min(s.Heartbeat, s.ElectionMin/6, (s.ElectionMin-s.Heartbeat)/3)
	deterministic.Serve(declare(s), options, func(node *seaworthy.Node, start seaworthy.Start) *server {
		return newServer(node, start, solution, &s)
	})
	return nil
}

var runtimeOptions = deterministic.Options{AllowPolling: true, DiscardPrints: true, FilesArePrints: true}

func declare(s settings.Settings) seaworthy.System {
	system := seaworthy.System{
		Name:      "lab",
		MinVoters: 3,
		Features:  []string{"minority_down"},
		Assumes:   []string{"no_duplicates"},
		Timeouts:  seaworthy.Timeouts{HeartbeatInterval: s.Heartbeat, ElectionTimeoutMin: s.ElectionMin, ElectionTimeoutMax: s.ElectionMax},
	}
	if t := &system.Timeouts; s.RoundTripMax != 0 {
		t.ElectionTimeoutMin = roundTripsPerElection * s.RoundTripMax
		t.HeartbeatInterval = min(t.HeartbeatInterval, t.ElectionTimeoutMin/2)
	}
	if s.Part == "A" {
		system.NoClients, system.Features = true, nil
		system.Properties = []seaworthy.Property{{Name: followersApply, Holds: "eventually"}}
	} else {
		system.Guarantee = seaworthy.Linearizability
		system.Properties = []seaworthy.Property{
			{Name: appliesInOrder, Holds: "always"}, {Name: snapshotsMatch, Holds: "always"},
			{Name: startTellsIndex, Holds: "always"}, {Name: followersApply, Holds: "eventually"},
		}
	}
	if s.Part < "C" {
		system.UnsupportedFaults = []string{"crash", "crash_mid_step"}
	}
	if s.Part == "D" {
		system.Marks = []string{snapshotInstalled}
	}
	if s.NoLateCalls {
		system.UnsupportedFaults = append(system.UnsupportedFaults, "clock_jump", "pause")
	}
	if s.OddClusters {
		system.ClusterSizes = []int{3, 5, 7}
	}
	return system
}
