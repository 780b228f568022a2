//go:build go1.27

package maelstrom

import (
	"fmt"
	"math"
	"time"

	"seaworthy/go/seaworthy"
)

// The time after the setup, for the work that the nodes begin in it.
const warmUp = 100 * time.Millisecond

// hub is the node that stands for Maelstrom.
type hub struct {
	*seaworthy.Node
	workload workload
	members  []*member
	services map[string]*service

	lines       lineWriter
	calls       map[call]func(body)
	clients     map[uint64]*client
	unsupported map[string]int // By the type of request.
	// How many clients the hub has made for calls of its own.
	ownClients uint64

	isReady bool
	waiting []seaworthy.Request // Until it is ready.

	finalReads
}

// member is a node of the solution.
type member struct {
	name string
	link *link

	finalRead  *finalRead // The one that is open.
	shownValue string
	isRight    bool // At its last final read.
}

type call struct {
	client string
	id     int64
}

// client stays with a node for as long as that answers. The simulator expects an answer from some node in the end.
type client struct {
	name       string
	lastID     int64
	position   int
	isAnswered bool
}

func newHub(node *seaworthy.Node, newWorkload func(*hub) workload) *hub {
	h := &hub{Node: node, calls: map[call]func(body){}, clients: map[uint64]*client{}, unsupported: map[string]int{}}
	h.lines.node, h.finalReads.firstPause = node.ID, finalReadPauseMin
	h.services = map[string]*service{sequentialKV: newService(versionsKept), linearizableKV: newService(1)}
	for _, id := range node.Peers {
		m := &member{name: nameOf(id)}
		m.link = newLink(node, id, &h.lines, func(payload []byte, _ bool) { h.onLine(m, payload) })
		h.members = append(h.members, m)
	}
	h.workload = newWorkload(h)
	h.workload.showBlank(node)
	go h.setUp()
	return h
}

func (h *hub) setUp() {
	var names []string
	for _, m := range h.members {
		names = append(names, m.name)
	}
	h.callAll("init", func(name string) fields { return fields{"node_id": name, "node_ids": names} })
	if set, ok := h.workload.(*set); ok && set.hasTopology {
		h.callAll("topology", func(string) fields { return fields{"topology": grid(names)} })
	}
	h.ShowState("Maelstrom")
	time.Sleep(warmUp)
	h.isReady = true
	h.postponeFinalReads()
	for _, request := range h.waiting {
		h.OnRequest(request)
	}
}

func (h *hub) callAll(kind string, request func(name string) fields) {
	h.ShowState("Maelstrom waits for " + kind + "_ok")
	done := make(chan struct{}, len(h.members))
	for _, m := range h.members {
		h.call(h.newOwnClient(), m, kind, request(m.name), func(reply body) {
			if reply.kind() == "error" {
				h.reject(m, kind, reply, "it must succeed")
			}
			done <- struct{}{}
		})
	}
	for range h.members {
		<-done
	}
}

// grid is Maelstrom's default topology: the nodes fill the rows of a square.
func grid(names []string) map[string][]string {
	width, neighbours := int(math.Ceil(math.Sqrt(float64(len(names))))), map[string][]string{}
	for i, name := range names {
		neighbours[name] = []string{}
		for _, j := range []int{i + width, i - width, i + 1, i - 1} {
			if 0 <= j && j < len(names) && (i/width == j/width || i%width == j%width) {
				neighbours[name] = append(neighbours[name], names[j])
			}
		}
	}
	return neighbours
}

// newOwnClient returns a client for one call. The simulator's clients have lower numbers.
func (h *hub) newOwnClient() *client {
	h.ownClients++
	return &client{name: fmt.Sprint("c", 1000+h.ownClients)}
}

// call sends a request. The reply is an error, or fits the schema that belongs to it.
func (h *hub) call(from *client, m *member, kind string, request fields, onReply func(body)) {
	from.lastID++
	request["type"], request["msg_id"] = kind, from.lastID
	h.calls[call{from.name, from.lastID}] = func(reply body) {
		if reply.kind() != "error" {
			if rule := reply.brokenRuleOfReply(kind, h.workload.keysOfReply(kind)); rule != "" {
				h.reject(m, kind, reply, rule)
			}
		}
		h.countReply(m, kind, reply)
		onReply(reply)
	}
	m.link.sendLine(line{from.name, m.name, encode(request)})
}

// After so many errors "not supported" without a success, a type of request counts as not implemented.
const unsupportedMax = 10

func (h *hub) countReply(m *member, kind string, reply body) {
	if reply.kind() != "error" {
		h.unsupported[kind] = math.MinInt
	} else if reply.isError(notSupported) {
		if h.unsupported[kind]++; h.unsupported[kind] == unsupportedMax {
			h.reject(m, kind, reply, "Maelstrom demands that each type of request succeeds at least once")
		}
	}
}

// reject fails the run for a reply that Maelstrom would not accept.
func (h *hub) reject(m *member, kind string, reply body, rule string) {
	panic(fmt.Sprintf("%q answers %s with %.300s, but %s", m.name, kind, encode(reply), rule))
}

func (h *hub) OnRequest(request seaworthy.Request) {
	if !h.isReady {
		h.waiting = append(h.waiting, request)
		return
	}
	c := h.clients[request.Client]
	if c == nil {
		c = &client{name: fmt.Sprint("c", request.Client), position: int(request.Client - 1)}
		h.clients[request.Client] = c
	} else if !c.isAnswered {
		c.position++
	}
	c.isAnswered = false
	o := operation{hub: h, Request: request, client: c, member: h.members[c.position%len(h.members)]}
	request.Command.Decode(&o.command)
	if o.command["final"] != nil {
		h.beginRecovery(o)
	} else {
		h.workload.begin(o)
	}
	h.postponeFinalReads()
}

func (h *hub) OnMessage(message seaworthy.Message) {
	h.members[message.From-hubID-1].link.receive(message)
}

func (h *hub) onLine(sender *member, payload seaworthy.Value) {
	var message line
	payload.Decode(&message)
	received := message.body()
	if service := h.services[message.Dest]; service != nil {
		reply, age := service.answer(message.Src, received, h.ageOfView(sender, received))
		if age > 0 {
			h.Note(fmt.Sprintf("%s answers %q from an old state, without the last %d of its updates", message.Dest, message.Src, age))
		}
		if reply == nil {
			h.Note(fmt.Sprintf("%s does not answer %q: the type must be read, write or cas", message.Dest, message.Src))
			return
		}
		reply["in_reply_to"] = received["msg_id"]
		h.sendFromService(sender, line{message.Dest, message.Src, encode(reply)})
		return
	}
	// Any node may reply, and a client ignores all but the first reply.
	id, _ := received.number("in_reply_to")
	if onReply := h.calls[call{message.Dest, id}]; onReply != nil {
		delete(h.calls, call{message.Dest, id})
		onReply(received)
	}
}

// sendFromService also serves a node that has passed on a request in the name of a client or of another node.
func (h *hub) sendFromService(sender *member, reply line) {
	for _, m := range h.members {
		if m.name == reply.Dest {
			m.link.sendLine(reply)
			return
		}
	}
	if isClient(reply.Dest) {
		h.onLine(sender, encode(reply))
	}
}
