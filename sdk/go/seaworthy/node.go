//go:build go1.27

package seaworthy

import (
	"bytes"
	"reflect"
	"slices"
)

// Node is the node of a system other than Raft. It answers its clients itself, and has a disk of keys and values.
type Node struct {
	BaseNode
	Peers []uint64 // All other nodes.
	Leads bool     // Set it while faults that aim at the leader should hit this node.
}

// Start is what a [Node] starts from, at first and after each crash.
type Start struct {
	Seed  uint64   // That of [BaseNode.Random].
	Bugs  []string // The declared Bugs that the scenario injects.
	Nodes []uint64
	Role  string              // Empty in a system without Roles.
	Roles map[string][]uint64 // The nodes of each role.
	Disk  map[string]Value    // The durable values by their keys.
}

// Request is a client's command. A repeated request has a new Token, and the same Client and Sequence.
type Request struct {
	Token, Client, Sequence uint64
	Command                 Value
}

// Reply answers a request when all writes so far and of this step are durable. It takes [Early] and [WithVersions].
func (n *Node) Reply(token uint64, answer any, options ...Option) {
	text := encode(answer)
	w := n.output.item(listReplies).number("token", token).json("answer", text)
	n.output[listReplies] = w.options(options, "early", "versions").end()
}

// Refuse promises that a request never takes effect. The client asks the leader next, unless that is 0.
func (n *Node) Refuse(token, leader uint64) {
	w := n.output.item(listReplies).number("token", token)
	n.output[listReplies] = w.flag("refused", true).unlessZero("leader", leader).end()
}

// Write stores a value; nil removes the key. Writes become durable later, in order. It takes the option [WithText].
func (n *Node) Write(key string, value any, options ...Option) {
	text := encode(value)
	n.output[listWrites] = n.output.item(listWrites).text("key", key).json("value", text).options(options, "text").end()
}

// ShowTerm sets the term of the node until it restarts. With [System.OneLeaderPerTerm], no two nodes may lead in one term.
func (n *Node) ShowTerm(term uint64) {
	n.output[fieldShownTerm] = encode(term)
}

// ShowValue shows what must become equal on all nodes of a convergent system. The order of a slice counts.
func (n *Node) ShowValue(value any) {
	n.output[fieldValue] = encodeNilAsEmpty(value)
}

// ShowVersions shows which updates the node of a convergent system has: a map from strings to whole numbers, or to
// slices of them.
func (n *Node) ShowVersions(versions any) {
	n.output[fieldVersions] = encodeVersions(versions)
}

func encodeVersions(versions any) []byte {
	if versions == nil {
		return []byte("{}")
	}
	return encodeNilAsEmpty(versions)
}

// encodeNilAsEmpty avoids null for an empty map or slice, which would mean that it has not changed.
func encodeNilAsEmpty(value any) []byte {
	switch v := reflect.ValueOf(value); {
	case v.Kind() == reflect.Map && v.IsNil():
		value = reflect.MakeMap(v.Type()).Interface()
	case v.Kind() == reflect.Slice && v.IsNil():
		value = reflect.MakeSlice(v.Type(), 0, 0).Interface()
	}
	return encode(value)
}

func newNode(in *input) (*Node, Start) {
	start := Start{
		Seed:  in.number("seed"),
		Bugs:  decoded[[]string](in.value("bugs")),
		Nodes: decoded[[]uint64](in.value("nodes")),
		Role:  in.text("role"),
		Roles: decoded[map[string][]uint64](in.value("roles")),
		Disk:  decoded[map[string]Value](in.value("disk")),
	}
	n := &Node{Peers: slices.DeleteFunc(slices.Clone(start.Nodes), func(id uint64) bool { return id == in.Node })}
	n.start(in)
	return n, start
}

func (n *Node) step(in *input, b []byte) []byte {
	if n.dispatch(in); in.Type == "request" {
		request := Request{in.number("token"), in.number("client"), in.number("sequence"), bytes.Clone(in.value("command"))}
		handlerAs[RequestHandler](n.handler, "OnRequest(seaworthy.Request)").OnRequest(request)
	}
	n.observe()
	return n.beginOutput(b).flag("leads", n.Leads).end()
}
