// A counter that converges by gossip. It has a bug, which the test finds.
//
// Each node counts what its own clients add, and sends the others every count it knows. The value is their sum.
package main

import (
	"fmt"
	"maps"
	"slices"

	"seaworthy/go/seaworthy"
)

func main() {
	seaworthy.Serve(seaworthy.System{
		Name:           "my-protocol",
		Guarantee:      seaworthy.Convergence,
		Commands:       []seaworthy.Command{{"type": "add", "amount": "$small"}, {"type": "read"}},
		UniqueVersions: true,
	}, newCounter)
}

type gossip struct {
	Counts map[string]int `json:"counts"`
}

type counter struct {
	*seaworthy.Node
	counts map[string]int
}

// newCounter runs at startup and after every crash. Only the disk survives a crash.
func newCounter(node *seaworthy.Node, start seaworthy.Start) *counter {
	c := &counter{Node: node, counts: map[string]int{}}
	for name, value := range start.Disk {
		var count int
		value.Decode(&count)
		c.counts[name] = count
	}
	c.Every(c.Settings.ElectionTimeoutMin, c.sendCounts)
	return c
}

func (c *counter) OnRequest(request seaworthy.Request) {
	var command struct {
		Type   string
		Amount int
	}
	request.Command.Decode(&command)
	if command.Type == "read" {
		c.Reply(request.Token, c.sum())
		return
	}
	own := fmt.Sprint("n", c.ID)
	c.raiseCount(own, c.counts[own]+command.Amount)
	versions := map[string]int{own: c.counts[own]}
	// The bug: an early reply does not wait for the disk. To fix it, remove the last argument.
	c.Reply(request.Token, "ok", seaworthy.WithVersions(versions), seaworthy.Early())
}

func (c *counter) OnMessage(message seaworthy.Message) {
	var received gossip
	message.Decode(&received)
	// Map iteration order varies between runs, but the order of the writes must not.
	for _, name := range slices.Sorted(maps.Keys(received.Counts)) {
		c.raiseCount(name, received.Counts[name])
	}
}

// Observe runs after each step. The values must converge, and every node must reach the versions of every
// acknowledged update.
func (c *counter) Observe() {
	c.ShowValue(c.sum())
	c.ShowVersions(c.counts)
}

func (c *counter) sendCounts() {
	for _, peer := range c.Peers {
		c.Send(peer, "Gossip", gossip{c.counts})
	}
}

func (c *counter) raiseCount(name string, count int) {
	if c.counts[name] < count {
		c.counts[name] = count
		c.Write(name, count)
	}
}

func (c *counter) sum() (sum int) {
	for _, count := range c.counts {
		sum += count
	}
	return sum
}
