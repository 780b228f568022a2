//go:build go1.27

package main

import (
	"fmt"
	"slices"
	"time"
)

// The generators of the simulator would also cut off node 1, which has the clients and the services. Maelstrom never
// does, and solutions rely on that. These scenarios separate only the other nodes.

type jsonObject = map[string]any

// maelstromScenario is a run in phases of equal length, each with its own partition or nil.
type maelstromScenario struct {
	name, claim string
	phase       time.Duration
	phases      []jsonObject
	isLossy     bool
	hasPeakRate bool
}

// maelstromScenarios returns the scenarios for a value of --faults.
func maelstromScenarios(faults string, nodes int) []maelstromScenario {
	calm := []jsonObject{nil}
	all := []maelstromScenario{
		{name: "burst", claim: "Requests overlap.", phase: 100 * time.Millisecond, phases: calm},
		{name: "calm", claim: "Nothing goes wrong.", phase: 6 * time.Second, phases: calm, hasPeakRate: true},
	}
	if faults != "none" && nodes > 1 {
		all = append(all, maelstromPartitions(nodes)...)
	}
	if faults == "network" && nodes > 1 {
		const claim = "Messages between nodes are lost, duplicated and late."
		all = append(all, maelstromScenario{name: "bad-links", claim: claim, phase: 6 * time.Second, phases: calm, isLossy: true})
	}
	return all
}

func maelstromPartitions(nodes int) []maelstromScenario {
	sever := func(between, and []int) jsonObject {
		return jsonObject{"sever": jsonObject{"between": between, "and": and}}
	}
	var ids []int
	var byParity [2][]int
	for id := 2; id < 2+nodes; id++ {
		ids, byParity[id%2] = append(ids, id), append(byParity[id%2], id)
	}
	alone := func(i int) jsonObject { return sever(ids[i:i+1], slices.Concat(ids[:i], ids[i+1:])) }
	first, second, last := alone(0), alone(1), alone(nodes-1)
	halves := sever(ids[:nodes/2], ids[nodes/2:])
	alternate := sever(byParity[0], byParity[1])
	// With an odd number of nodes, the one in the middle reaches both sides.
	bridge := sever(ids[:nodes/2], ids[nodes-nodes/2:])
	return []maelstromScenario{
		{
			name: "burst-in-partition", claim: "Requests overlap while a node is cut off.",
			phase: 300 * time.Millisecond, phases: []jsonObject{last},
		},
		{
			name: "short-partitions", claim: "Partitions follow each other quickly.",
			phase: 600 * time.Millisecond, phases: []jsonObject{nil, last, halves, second, nil, first, alternate},
		},
		{
			name: "changing-partitions", claim: "Each partition lasts long enough for an election.",
			phase: 4 * time.Second, phases: []jsonObject{nil, first, last, bridge, second},
		},
		{
			name: "long-partition", claim: "A node is cut off until after the last request.",
			phase: 15 * time.Second, phases: []jsonObject{first},
		},
	}
}

// The requests per second of the challenges of broadcast with partitions.
const maelstromRate = 10

func (s maelstromScenario) json(nodes int, name string) jsonObject {
	workload, rate, timeout := maelstromWorkloads[name], maelstromRate, "5s"
	if s.hasPeakRate {
		rate = workload.peakRate
	}
	if name == "lin-kv" {
		timeout = "1s"
	}
	const setup = 300 * time.Millisecond
	text := func(duration time.Duration) string { return fmt.Sprint(duration.Microseconds(), "us") }
	uniform := func(min, max string) jsonObject { return jsonObject{"uniform": jsonObject{"min": min, "max": max}} }
	timeline, end, isCut := []jsonObject{}, setup, false
	for _, action := range s.phases {
		if isCut {
			timeline = append(timeline, jsonObject{"at": text(end), "do": "heal"})
		}
		if action != nil {
			timeline = append(timeline, jsonObject{"at": text(end), "do": action})
		}
		end, isCut = end+s.phase, action != nil
	}
	// Each node gets two clients, whose requests can overlap.
	clients, operations := 2*nodes, max(workload.operations, rate*int((end-setup)/time.Second))
	if workload.hasFinalReads {
		final := jsonObject{"client": clients + 1, "node": 1, "command": jsonObject{"type": "read", "final": true}}
		timeline = append(timeline, jsonObject{"at": text(end - time.Millisecond), "do": jsonObject{"invoke": final}})
	}
	return jsonObject{
		"name": s.name, "claim": s.claim, "duration": text(end), "timeline": timeline,
		"cluster": jsonObject{
			"nodes": 1 + nodes, "heartbeat_interval": "100ms", "election_timeout_min": "300ms", "election_timeout_max": "1800ms",
		},
		"network": jsonObject{"latency": uniform("100us", "2ms"), "client_latency": uniform("100us", "1ms"), "links": s.links(nodes)},
		"workload": jsonObject{
			"clients": clients, "start": text(setup), "attempt_timeout": timeout, "operation_timeout": "5s",
			"think_time": uniform("0s", text(2*(end-setup)*time.Duration(clients)/time.Duration(operations))),
		},
		"fault_points": []jsonObject{
			{"name": "yield", "probability": 0.3}, {"name": "stall", "probability": 0.1}, {"name": "preempt", "probability": 0.1},
			{"name": "map_order"},
		},
		"liveness": jsonObject{"within": "30s"},
	}
}

func (s maelstromScenario) links(nodes int) []jsonObject {
	late := jsonObject{"heavy_tail": jsonObject{"min": "1ms", "max": "20ms", "tail": "2s", "probability": 0.03}}
	links := []jsonObject{}
	for from := 2; from < 2+nodes && s.isLossy; from++ {
		for to := 2; to < 2+nodes; to++ {
			if from != to {
				links = append(links, jsonObject{"from": from, "to": to, "loss": 0.05, "duplicate": 0.05, "latency": late})
			}
		}
	}
	return links
}
