//go:build go1.27 && linux && (amd64 || arm64)

package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"

	"seaworthy/go/deterministic"
	lines "seaworthy/go/internal/server"
	"seaworthy/go/internal/shell"
	"seaworthy/go/seaworthy"
)

// The revision of the protocol of servers that the kernel speaks.
const revision = 3

// The runtime lets this one variable through to a host. It has the Variables as JSON.
const variablesName = "SEAWORTHY_VARIABLES"

// pointsVariable raises lines.PointsMax. It reaches a host among the Variables.
const pointsVariable = "SEAWORTHY_MAX_POINTS_MILLIONS"

func parsePointsMax(millions string) int {
	number, err := strconv.ParseUint(millions, 10, 32)
	if err != nil || number == 0 {
		exit(fmt.Sprintf("%s must be a whole number above 0, not %q", pointsVariable, millions))
	}
	return int(number) * 1_000_000
}

func serve(s Server) {
	if current != nil {
		current.run(s)
	}
	if millions := os.Getenv(pointsVariable); millions != "" {
		parsePointsMax(millions)
		variables := map[string]string{}
		maps.Copy(variables, s.Variables)
		variables[pointsVariable], s.Variables = millions, variables
	}
	lines.Declaration = struct {
		Revision         int      `json:"revision"`
		OperatorCommands []string `json:"operator_commands,omitempty"`
		DiskSize         int64    `json:"disk_size,omitempty"`
		PosixNames       bool     `json:"posix_names"`
		Supervised       bool     `json:"supervised"`
		SurvivesLostDisk bool     `json:"survives_lost_disk"`
		Command          string   `json:"command"`

		Workloads    map[string]any `json:"workloads,omitempty"`
		MaxValueSize *int           `json:"max_value_size,omitempty"`
		Assertions   []string       `json:"assertions,omitempty"`
		Members      bool           `json:"members,omitempty"`
	}{
		revision, slices.Sorted(maps.Keys(s.OperatorCommands)), s.DiskSize, s.PosixNames, s.Supervised, s.SurvivesLostDisk,
		hostCommand(s.Variables), declareWorkloads(s.Workloads), s.maxValueSize(), s.Assertions, s.ChangeMembers != nil,
	}
	if s.System.NoBatches = true; len(s.Workloads) > 0 {
		// The package seaworthy takes a system without a guarantee for a Raft.
		s.System.Guarantee = cmp.Or(s.System.Guarantee, seaworthy.Linearizability)
	}
	deterministic.Serve(s.System, deterministic.Options{}, func(*seaworthy.Node, seaworthy.Start) *process {
		panic("this version of the simulator cannot run a server")
	})
}

// hostCommand runs this very program, even if a later build replaces its file. This process lives as long as it is needed.
func hostCommand(variables map[string]string) string {
	text, _ := json.Marshal(variables) // Strings cannot fail.
	program := append([]string{fmt.Sprintf("/proc/%d/exe", os.Getpid())}, os.Args[1:]...)
	return variablesName + "=" + shell.Line([]string{string(text)}) + " exec " + shell.Line(program)
}
