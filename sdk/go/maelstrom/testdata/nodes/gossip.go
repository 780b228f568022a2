package main

import (
	"context"
	"slices"
	"strconv"
	"time"
)

func broadcast() {
	var neighbours []string
	var messages []int
	handleLocked("topology", func(r request, _ fields) { neighbours = r.Topology[node.ID()] })
	handleLocked("read", func(_ request, reply fields) { reply["messages"] = messages })
	handleLocked("broadcast", func(r request, _ fields) {
		if !slices.Contains(messages, r.Message) {
			messages = append(messages, r.Message)
			for _, neighbour := range neighbours {
				go deliver(neighbour, r.Message)
			}
		}
	})
}

func deliver(to string, message int) {
	for attempt := 0; attempt < 3 || bug != "gives up"; attempt++ {
		limited, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		_, err := node.SyncRPC(limited, to, fields{"type": "broadcast", "message": message})
		if cancel(); err == nil {
			return
		}
	}
}

// gossipedCounts returns numbers that only grow, and of which each node learns the maximum.
func gossipedCounts() map[string]int {
	counts := map[string]int{}
	handleLocked("gossip", func(r request, _ fields) {
		if bug == "replaces" && len(counts) < len(r.Counts) {
			clear(counts)
		}
		for key, count := range r.Counts {
			counts[key] = max(counts[key], count)
		}
	})
	go func() {
		for range time.Tick(2 * time.Second) {
			if bug != "gossips on read" {
				gossip(counts)
			}
		}
	}()
	return counts
}

func gossip(counts map[string]int) {
	for _, to := range node.NodeIDs() {
		locked(func() { _ = node.Send(to, fields{"type": "gossip", "counts": counts}) }) // Also to itself.
	}
}

func growingSet() {
	counts := gossipedCounts()
	handleLocked("add", func(r request, _ fields) { counts[strconv.Itoa(r.Element)] = 1 })
	handleLocked("read", func(_ request, reply fields) {
		var elements []int
		for key := range counts {
			element, _ := strconv.Atoi(key)
			elements = append(elements, element)
		}
		if bug == "invents" {
			elements = append(elements, 1000)
		} else if bug == "gossips on read" {
			time.AfterFunc(10*time.Millisecond, func() { gossip(counts) })
		}
		reply["value"] = elements
	})
}

func gossipedCounter() {
	counts := gossipedCounts()
	handleLocked("add", func(r request, _ fields) {
		if r.Delta >= 0 || bug == "one count" {
			counts["+"+node.ID()] += r.Delta
		} else {
			counts["-"+node.ID()] -= r.Delta
		}
	})
	handleLocked("read", func(_ request, reply fields) {
		sum := 0
		for _, id := range node.NodeIDs() {
			sum += counts["+"+id] - counts["-"+id]
		}
		reply["value"] = sum
	})
}
