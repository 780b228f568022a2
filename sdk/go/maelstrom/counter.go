//go:build go1.27

package maelstrom

import (
	"fmt"
	"maps"
	"slices"

	"seaworthy/go/seaworthy"
)

const deltaMax = 4

// counter is the workload g-counter or pn-counter. A sum does not tell which updates a node has. So the hub shows the
// right sum as its own value, and that of each node must become equal to it.
type counter struct {
	hub          *hub
	deltaMin     int
	acknowledged int64
	undecided    []int64 // The deltas that have got an error or no reply. Each may count or not.
}

func (c *counter) declare(system *seaworthy.System) {
	system.Guarantee = seaworthy.Convergence
	for delta := c.deltaMin; delta <= deltaMax; delta++ {
		system.Commands = append(system.Commands, seaworthy.Command{"type": "add", "delta": delta}, seaworthy.Command{"type": "read"})
	}
}

func (c *counter) showBlank(node *seaworthy.Node) {
	node.ShowValue("no answer to a final read")
	node.ShowVersions(sameVersions)
}

func (c *counter) keysOfReply(kind string) []string { return keyOfRead(kind, "value") }

func (c *counter) begin(o operation) {
	if o.command.kind() == "read" {
		o.call("read", fields{}, func(reply body) { o.answer(c.valueOf(o.member, reply)) })
		return
	}
	delta, _ := o.command.number("delta")
	c.undecided = append(c.undecided, delta)
	c.awaitFinalRead()
	o.call("add", fields{"delta": delta}, func(body) {
		i := slices.Index(c.undecided, delta)
		c.acknowledged, c.undecided = c.acknowledged+delta, slices.Delete(c.undecided, i, i+1)
		c.awaitFinalRead()
		o.answer("ok", seaworthy.WithVersions(sameVersions))
	})
}

// awaitFinalRead shows a text, to which no value of a node is equal. A report quotes it.
func (c *counter) awaitFinalRead() { c.hub.ShowValue(c.describeSum()) }

func (c *counter) describeSum() string {
	text := fmt.Sprint(c.acknowledged, ", the sum of all acknowledged adds")
	if len(c.undecided) > 0 {
		text += fmt.Sprint(", plus any of ", c.undecided)
	}
	return text
}

func (c *counter) onFinalRead(m *member, reply body) (_ finalValue, mistake string) {
	value := c.valueOf(m, reply)
	if c.isPossible(value) {
		c.hub.ShowValue(value)
	} else if mistake = fmt.Sprint("is ", value, " instead of ", c.describeSum()); m == c.hub.members[0] {
		// The checker compares the hub with this node.
		c.awaitFinalRead()
	}
	return finalValue{encode(value), sameVersions}, mistake
}

func (c *counter) isPossible(value int64) bool {
	sums := map[int64]bool{c.acknowledged: true}
	for _, delta := range c.undecided {
		for _, sum := range slices.Collect(maps.Keys(sums)) {
			sums[sum+delta] = true
		}
	}
	return sums[value]
}

func (c *counter) valueOf(m *member, reply body) int64 {
	value, ok := reply.number("value")
	if !ok {
		c.hub.reject(m, "read", reply, "value must be a whole number")
	}
	return value
}
