//go:build go1.27

package server

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"seaworthy/go/seaworthy"
)

// Node is where a server runs. Node 2 has the name "n2" and the address "10.0.0.2".
type Node struct {
	ID       int // From 1 on.
	Name, IP string
	Role     string // Empty in a system without Roles.
}

// Address returns the IP address with a port, as in "10.0.0.2:80".
func (n Node) Address(port int) string { return n.IP + ":" + strconv.Itoa(port) }

// Expand replaces {id}, {name} and {ip} in a text.
func (n Node) Expand(text string) string {
	return strings.NewReplacer("{id}", strconv.Itoa(n.ID), "{name}", n.Name, "{ip}", n.IP).Replace(text)
}

// Nodes is a list of nodes, in the order of their numbers.
type Nodes []Node

// Expand calls [Node.Expand] for each node, as in Expand("{name}=http://{ip}:2380").
func (nodes Nodes) Expand(text string) []string {
	texts := make([]string, len(nodes))
	for i, node := range nodes {
		texts[i] = node.Expand(text)
	}
	return texts
}

// BaseHost is what [Host] and [Client] have in common. Any goroutine may call its methods.
type BaseHost struct {
	Nodes Nodes
	// Settings are those of the scenario. They suit its network, and follow the Timeouts of the System.
	Settings seaworthy.Settings

	bugs []string
	base *seaworthy.Node
}

// Fact states a value on which all hosts must agree, for the whole run.
func (h *BaseHost) Fact(key string, value any) { h.base.Fact(key, value) }

// Always states an assertion. See the function [Always].
func (h *BaseHost) Always(name string, holds bool, text ...any) { Always(name, holds, text...) }

// Mark counts that something has happened. A sweep lists the declared Marks that no run has reached.
func (h *BaseHost) Mark(name string) { h.base.Mark(name) }

// Note adds a line to the trace. It formats its arguments as fmt.Sprint does.
func (h *BaseHost) Note(text ...any) { h.base.Note(fmt.Sprint(text...)) }

// HasBug reports whether the scenario injects one of the declared Bugs.
func (h *BaseHost) HasBug(name string) bool { return slices.Contains(h.bugs, name) }

// FaultPoint reports whether to take a rare, legal path. Declare the name in FaultPoints.
func (h *BaseHost) FaultPoint(name string) bool { return h.base.FaultPoint(name) }

// Host is the machine of a node, from a start until it exits or crashes.
type Host struct {
	Node
	BaseHost
	Peers Nodes // All other nodes.
	// Members are the nodes of the cluster as the operator knows them, with a node that is joining. With ChangeMembers,
	// the other Nodes are spares.
	Members Nodes
	// Joins says that the operator has added this node to a running cluster. Otherwise it is one of the founders.
	Joins bool

	leads func() bool
	value func() any
}

// WatchLeader sets a function that says whether faults that aim at the leader should hit this node. It is called after
// each step, and must not use the network.
func (h *Host) WatchLeader(leads func() bool) { h.leads = leads }

// WatchValue sets a function that returns what must become equal on all nodes of a convergent system. It is called like
// that of WatchLeader. The order of a slice counts.
func (h *Host) WatchValue(value func() any) { h.value = value }

// Client is the machine of a client or of the operator. Its files are in memory, and are gone after the run.
type Client struct {
	// ID counts from 1, and is 0 for the operator. Client 2 has the name "c2" and the address "10.0.1.2".
	ID int
	BaseHost
}

// Context returns a new context for a call of the server. It ends after three times the longest election timeout.
func (c *Client) Context() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 3*c.Settings.ElectionTimeoutMax)
	_ = cancel // The deadline releases the context.
	return ctx
}

// MemberChange is a step of the operator.
type MemberChange struct {
	// Step is "add" before Node starts with a blank disk, and "promote" after that. It is "remove" before Node is killed
	// and its disk is erased.
	Step string
	Node Node
	// To is the member to ask, and Members are all members but Node.
	To      Node
	Members Nodes
}
