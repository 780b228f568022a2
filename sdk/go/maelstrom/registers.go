//go:build go1.27

package maelstrom

import "seaworthy/go/seaworthy"

// registers is the workload lin-kv. As in Maelstrom, keys and values are small numbers.
type registers struct{}

func (registers) declare(system *seaworthy.System) {
	system.Guarantee = seaworthy.Linearizability
	for key := range 2 {
		system.Commands = append(system.Commands,
			seaworthy.Command{"type": "read", "key": key},
			seaworthy.Command{"type": "write", "key": key, "value": "$small"},
			seaworthy.Command{"type": "cas", "key": key, "from": "$small", "to": "$small"},
		)
	}
}

func (registers) showBlank(*seaworthy.Node) {}

func (registers) keysOfReply(kind string) []string { return keyOfRead(kind, "value") }

func (registers) begin(o operation) {
	kind, request := o.command.kind(), fields{}
	o.Command.Decode(&request)
	o.hub.call(o.client, o.member, kind, request, func(reply body) {
		switch {
		case reply.kind() == "read_ok":
			o.answer(reply["value"])
		case reply.kind() != "error":
			o.answer(true)
		case kind == "read" && reply.isError(keyDoesNotExist):
			o.answer(nil)
		case kind == "cas" && reply.isError(keyDoesNotExist, preconditionFailed):
			o.answer(false)
		case kind == "read" || reply.isDefiniteError():
			o.hub.Refuse(o.Token, 0)
		}
		// After any other error, the client times out, and the outcome stays unknown.
	})
}
