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

	calls   map[call]func(body)
	lastID  int64
	clients map[uint64]*client

	isReady bool
	waiting []seaworthy.Request // Until it is ready.

	nextFinalReads *seaworthy.Timer
}

// member is a node of the solution.
type member struct {
	name string
	link *link

	finalRead  *finalRead // The one that is open.
	shownValue string
}

type call struct {
	client string
	id     int64
}

// client stays with a node for as long as that answers. The simulator expects an answer from some node in the end.
type client struct {
	position   int
	isAnswered bool
}

func newHub(node *seaworthy.Node, newWorkload func(*hub) workload) *hub {
	h := &hub{Node: node, calls: map[call]func(body){}, clients: map[uint64]*client{}}
	h.services = map[string]*service{sequentialKV: newService(versionsKept), linearizableKV: newService(1)}
	for _, id := range node.Peers {
		m := &member{name: nameOf(id)}
		m.link = newLink(node, id, func(payload []byte, _ bool) { h.onLine(m, payload) })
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
		h.call(0, m, kind, request(m.name), func(reply body) {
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

// call sends a request. The reply is an error, or of the type that belongs to it. Client 0 is the hub itself.
func (h *hub) call(client uint64, m *member, kind string, request fields, onReply func(body)) {
	h.lastID++
	request["type"], request["msg_id"] = kind, h.lastID
	name := fmt.Sprint("c", client)
	h.calls[call{name, h.lastID}] = func(reply body) {
		if reply.kind() != "error" && reply.kind() != kind+"_ok" {
			h.reject(m, kind, reply, "the type must be "+kind+"_ok")
		}
		onReply(reply)
	}
	m.link.sendLine(line{name, m.name, encode(request)})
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
		c = &client{position: int(request.Client - 1)}
		h.clients[request.Client] = c
	} else if !c.isAnswered {
		c.position++
	}
	c.isAnswered = false
	o := operation{hub: h, Request: request, member: h.members[c.position%len(h.members)]}
	request.Command.Decode(&o.command)
	h.workload.begin(o)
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
	if reply.Dest == "" || reply.Dest[0] != 'c' {
		panic(fmt.Sprintf("%q calls %s with the src %q: a node has its name only after init", sender.name, reply.Src, reply.Dest))
	}
	h.onLine(sender, encode(reply))
}
