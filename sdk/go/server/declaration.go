//go:build go1.24 && linux && (amd64 || arm64)

package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"

	"seaworthy/go/deterministic"
	lines "seaworthy/go/internal/server"
	"seaworthy/go/internal/shell"
	"seaworthy/go/seaworthy"
)

// The runtime lets this one variable through to a host. It has the Variables as JSON.
const variablesName = "SEAWORTHY_VARIABLES"

func serve(s Server) {
	if current != nil {
		current.run(s)
	}
	lines.Declaration = struct {
		OperatorCommands []string `json:"operator_commands,omitempty"`
		DiskSize         int64    `json:"disk_size,omitempty"`
		PosixNames       bool     `json:"posix_names"`
		Command          string   `json:"command"`
	}{slices.Sorted(maps.Keys(s.OperatorCommands)), s.DiskSize, s.PosixNames, hostCommand(s.Variables)}
	s.System.NoBatches = true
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
