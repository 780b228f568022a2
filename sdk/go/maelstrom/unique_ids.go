//go:build go1.27

package maelstrom

import (
	"fmt"

	"seaworthy/go/seaworthy"
)

// uniqueIDs is the workload unique-ids. Each id is the key of a fact, so a second owner contradicts the first.
type uniqueIDs struct{}

func (uniqueIDs) declare(system *seaworthy.System) {
	// Only this guarantee allows own commands.
	system.Guarantee, system.Commands = seaworthy.Convergence, []seaworthy.Command{{"type": "generate"}}
}

func (uniqueIDs) showBlank(node *seaworthy.Node) {
	node.ShowVersions(sameVersions)
}

func (uniqueIDs) keysOfReply(string) []string { return []string{"id"} }

func (uniqueIDs) begin(o operation) {
	o.call("generate", fields{}, func(reply body) {
		o.hub.Fact("the owner of the id "+canonical(reply["id"]), fmt.Sprintf("c%d with msg_id %s", o.Client, reply["in_reply_to"]))
		o.answer(reply["id"], seaworthy.WithVersions(sameVersions))
	})
}
