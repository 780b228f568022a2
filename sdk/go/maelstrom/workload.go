//go:build go1.27

package maelstrom

import "seaworthy/go/seaworthy"

// workload translates between the clients of the simulator and the requests of one of Maelstrom's workloads.
type workload interface {
	// declare and showBlank need no hub. The second shows the checkers a node that has just started.
	declare(*seaworthy.System)
	showBlank(*seaworthy.Node)
	begin(operation)
	// keysOfReply returns the keys of the reply to a type of request, besides those of all replies.
	keysOfReply(kind string) []string
}

var workloads = map[string]func(*hub) workload{
	"broadcast": func(h *hub) workload {
		return &set{hub: h, add: "broadcast", element: "message", elements: "messages", hasTopology: true}
	},
	"g-set":      func(h *hub) workload { return &set{hub: h, add: "add", element: "element", elements: "value"} },
	"g-counter":  func(h *hub) workload { return &counter{hub: h} },
	"pn-counter": func(h *hub) workload { return &counter{hub: h, deltaMin: -5} },
	"unique-ids": func(*hub) workload { return uniqueIDs{} },
	"lin-kv":     func(*hub) workload { return registers{} },
}

func keyOfRead(kind, key string) []string {
	if kind == "read" {
		return []string{key}
	}
	return nil
}

// The versions of each node and each update, in a workload that does not follow single updates.
var sameVersions = map[string]int{"any": 0}

// operation is a request of a client of the simulator.
type operation struct {
	seaworthy.Request
	hub     *hub
	client  *client
	member  *member
	command body
}

// call is for a request that does no harm if the client sends it again, as it does after an error.
func (o operation) call(kind string, request fields, onSuccess func(body)) {
	o.hub.call(o.client, o.member, kind, request, func(reply body) {
		if reply.kind() == "error" {
			o.hub.Refuse(o.Token, 0)
		} else {
			onSuccess(reply)
		}
	})
}

func (o operation) answer(value any, options ...seaworthy.Option) {
	o.client.isAnswered = true
	o.hub.Reply(o.Token, value, options...)
}
