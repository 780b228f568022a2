//go:build go1.27

// Package protocol is the lower interface of the SDK for a Raft: a node gets each line of the process protocol as a
// value, and makes its outputs itself. That suits the adapter of a library that has its own timers and queues its
// inputs. For timers, marks, facts and systems other than Raft, see the package seaworthy.
package protocol

import (
	"fmt"

	"seaworthy/go/internal/server"
	"seaworthy/go/seaworthy"
)

// Node is one member of the cluster, from a start until its crash or the end of the run.
type Node interface {
	// Step handles an input, beginning with "start". It returns the states that the node went through, at least one.
	// A panic is reported to the simulator as a failed assertion.
	Step(*Input) []Output
	// Stop releases what the garbage collector cannot, such as goroutines.
	Stop()
}

// ServeSystem answers the lines on stdin until it closes. It calls newNode for each "start".
// What the program prints goes to the trace, and a panic is reported with its stack.
func ServeSystem(system seaworthy.System, newNode func(start *Input) Node) error {
	return serve(system, newNode, server.DescribeWithStack)
}

// Serve is like [ServeSystem], but has fewer declarations, and reports a panic without its stack.
func Serve(system System, newNode func(start *Input) Node) error {
	system.Protocol = 1
	return serve(system, newNode, func(cause any) string { return fmt.Sprint(cause) })
}

func serve(hello any, newNode func(*Input) Node, describe func(any) string) error {
	var decoder reader
	return server.Serve(server.System[*Input, Node]{
		Hello: hello,
		Decode: func(line []byte) (*Input, server.Header, error) {
			in := new(Input) // A node may keep it.
			err := decoder.decode(line, in)
			return in, server.Header{Type: in.Type, Run: in.Run, Node: in.Node}, err
		},
		Start:    newNode,
		Step:     func(node Node, in *Input, b []byte) []byte { return appendOutputs(b, node.Step(in)) },
		Stop:     Node.Stop,
		Describe: describe,
	})
}
