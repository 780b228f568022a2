//go:build go1.27

package main

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

var maelstromCommand = command{
	name:    "maelstrom",
	summary: "Test an unmodified Maelstrom solution, such as for Gossip Glomers",
	help: `<DIR> --workload <NAME> [OPTIONS] [COMMAND]

Arguments:
  <DIR>      The main package's folder, or its file if the folder contains
             several programs
  [COMMAND]  A seaworthy command with its arguments, such as "replay PATH"
             or "sweep --for 1min" [default: sweep]

Options:
  --workload <NAME>  broadcast, g-set, g-counter, pn-counter, unique-ids, lin-kv
  --nodes <N>        From 1 to 14 [default: 5 for broadcast, otherwise 3]
  --faults <KIND>    none; partitions; or network, which also loses, duplicates
                     and delays messages [default: partitions]
  --arg <WORD>       Pass an argument to the solution; can be repeated
  --prints           Include the solution's stderr in traces`,
	run: runMaelstrom,
}

type maelstromWorkload struct {
	nodes int // The default.
	// About how many operations even a short run has.
	operations int
	// The highest number of requests per second in the Gossip Glomers or in Maelstrom's guide.
	peakRate      int
	hasFinalReads bool
}

var maelstromWorkloads = map[string]maelstromWorkload{
	"broadcast": {5, 20, 100, true}, "g-set": {3, 30, 100, true}, "g-counter": {3, 30, 100, true}, "pn-counter": {3, 30, 100, true},
	"unique-ids": {3, 60, 1000, false}, "lin-kv": {3, 80, 100, false},
}

// What to do instead of an option of `maelstrom test`.
var optionsOfMaelstrom = map[string]string{
	"-w": "use --workload", "--bin": "name the folder of its source", "--node-count": "use --nodes", "--nemesis": "use --faults",
	"--rate": notCovered, "--time-limit": notCovered, "--concurrency": notCovered, "--nemesis-interval": notCovered,
	"--latency": notCovered, "--latency-dist": notCovered, "--topology": notCovered, "--availability": notCovered,
}

const notCovered = "this command does not cover it"

// The simulator has at most 15 nodes, and one stands for Maelstrom.
const maelstromNodesMax = 14

type maelstromOptions struct {
	solution, workload, faults string
	nodes                      int
	prints                     bool
	arguments                  []string // Of the solution.

	own, others []string // The arguments for this command, and those for seaworthy.
}

func runMaelstrom(arguments []string) error {
	o, err := parseMaelstromOptions(arguments)
	if err != nil {
		return err
	}
	solution, err := filepath.Abs(o.solution)
	if err != nil {
		return err
	}
	cache, err := lockedCacheFolder("maelstrom", solution)
	if err != nil {
		return err
	}
	program, err := buildMaelstromSolution(solution, cache)
	if err != nil {
		return err
	}
	scenarios, err := o.writeScenarios(cache)
	if err != nil {
		return err
	}
	return simulate(o.system(program), append([]string{"maelstrom"}, o.own...), withMaelstromDefaults(o.others, scenarios))
}

func parseMaelstromOptions(arguments []string) (o maelstromOptions, err error) {
	var nodes, argument string
	values := map[string]*string{"--workload": &o.workload, "--nodes": &nodes, "--faults": &o.faults, "--arg": &argument}
	for i := 0; i < len(arguments); i++ {
		word := arguments[i]
		switch name, value, hasValue := strings.Cut(word, "="); {
		case values[name] != nil:
			if !hasValue && i+1 < len(arguments) {
				i++
				value = arguments[i]
			}
			if value == "" {
				return o, usageError(name + " needs a value")
			}
			*values[name], o.own = value, append(o.own, name, value)
			if name == "--arg" {
				o.arguments = append(o.arguments, argument)
			}
		case optionsOfMaelstrom[name] != "":
			return o, usageError(name + " is an option of Maelstrom itself: " + optionsOfMaelstrom[name])
		case word == "--prints":
			o.prints, o.own = true, append(o.own, word)
		case isHelp(word) && o.others == nil:
			return o, flag.ErrHelp
		case o.solution == "" && o.others == nil && !strings.HasPrefix(word, "-"):
			o.solution, o.own = word, append(o.own, word)
		default:
			o.others = append(o.others, word)
		}
	}
	workload, isKnown := maelstromWorkloads[o.workload]
	o.faults = cmp.Or(o.faults, "partitions")
	o.nodes, _ = strconv.Atoi(cmp.Or(nodes, strconv.Itoa(workload.nodes)))
	switch {
	case o.solution == "":
		return o, usageError("the folder of the solution is missing")
	case o.workload == "":
		return o, usageError("--workload is missing")
	case !isKnown:
		names := strings.Join(slices.Sorted(maps.Keys(maelstromWorkloads)), ", ")
		return o, fmt.Errorf("the workload %q is not supported; these are: %s", o.workload, names)
	case o.nodes < 1 || maelstromNodesMax < o.nodes:
		return o, fmt.Errorf("--nodes is %s, but must be from 1 to %d", nodes, maelstromNodesMax)
	case !slices.Contains([]string{"none", "partitions", "network"}, o.faults):
		return o, fmt.Errorf("--faults is %q, but must be none, partitions or network", o.faults)
	}
	return o, nil
}

func (o maelstromOptions) system(program string) []string {
	return slices.Concat([]string{
		program, "-workload=" + o.workload, "-faults=" + o.faults, fmt.Sprint("-nodes=", o.nodes), fmt.Sprint("-prints=", o.prints),
	}, []string{"--"}, o.arguments)
}

// writeScenarios returns their files.
func (o maelstromOptions) writeScenarios(cache string) (paths []string, err error) {
	folder := filepath.Join(cache, fmt.Sprint(o.workload, "-", o.nodes))
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, err
	}
	for _, scenario := range maelstromScenarios(o.faults, o.nodes) {
		text, err := json.MarshalIndent(scenario.json(o.nodes, o.workload), "", "  ")
		if err != nil {
			return nil, err
		}
		// Another sweep may be reading the file.
		path := filepath.Join(folder, scenario.name+".json")
		if err := os.WriteFile(path+".new", text, 0o644); err != nil {
			return nil, err
		}
		if err := os.Rename(path+".new", path); err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// withMaelstromDefaults replaces the names of these scenarios by their files. A sweep that names no scenario gets all.
func withMaelstromDefaults(arguments, scenarios []string) []string {
	switches := []string{"--no-swarm", "--all-rows", "--coverage", "--verify-determinism", "--quiet", "--help", "--trace"}
	arguments = slices.Clone(arguments)
	var words []string
	flags := map[string]bool{}
	for i := 0; i < len(arguments); i++ {
		switch name, _, hasValue := strings.Cut(arguments[i], "="); {
		case strings.HasPrefix(name, "--"):
			if flags[name] = true; !hasValue && !slices.Contains(switches, name) {
				i++
			}
		case name == "-" || !strings.HasPrefix(name, "-"):
			words = append(words, name)
			if at := slices.IndexFunc(scenarios, func(path string) bool { return filepath.Base(path) == name+".json" }); at >= 0 {
				arguments[i] = scenarios[at]
			}
		}
	}
	if words == nil {
		// This option goes before the command.
		at := 0
		if len(arguments) > 0 && strings.HasPrefix(arguments[0], "--system-timeout") {
			at = min(2-strings.Count(arguments[0], "="), len(arguments))
		}
		arguments = slices.Insert(arguments, max(at, 0), "sweep")
	} else if words[0] != "sweep" {
		return arguments
	}
	var defaults []string
	if len(words) < 2 {
		defaults = slices.Clone(scenarios)
	}
	if !flags["--seeds"] && !flags["--for"] {
		defaults = append(defaults, "--seeds=20")
	}
	if !flags["--max-failures"] {
		defaults = append(defaults, "--max-failures=1")
	}
	return slices.Insert(arguments, slices.Index(arguments, "sweep")+1, defaults...)
}
