//go:build go1.27

// Package seaworthy runs the nodes of a replicated system in Seaworthy, a deterministic simulator.
//
// A program calls [Serve], or [ServeRaft] for a Raft. For each start of a node, it gets a [Node] or a [RaftNode], and
// returns a handler. The simulator calls the handler with one input at a time; such a call is a step. The handler acts
// through the node: it sends, writes and sets timers. Nothing here is safe for parallel use.
//
// Values of the type any are encoded with encoding/json at the call, so they may be changed afterwards.
//
// A step must depend only on the inputs of its node since the start. The order of a range over a map, time.Now, the
// functions of math/rand, goroutines and package variables all break this rule.
package seaworthy

import (
	"fmt"
	"log"
	"os"
	"runtime"

	"seaworthy/go/internal/server"
)

// Serve answers the simulator until stdin closes. It calls newHandler at each start of a node: at first, and after each
// crash. That function may already write, send and set timers.
//
// What the program prints goes to the trace, and a panic fails the run. If stdin is not from the simulator, the
// program ends with a message.
func Serve[H Handler](system System, newHandler func(*Node, Start) H) {
	if system.isRaft() {
		exit("Serve needs a System with a Guarantee or with NoClients; for a Raft, call ServeRaft")
	}
	serve(system, func(in *input) runningNode {
		node, start := newNode(in)
		node.setHandler(newHandler(node, start))
		return node
	})
}

// ServeRaft is [Serve] for a Raft.
func ServeRaft[H RaftHandler](system System, newHandler func(*RaftNode, RaftStart) H) {
	if !system.isRaft() {
		exit("a Raft has neither a Guarantee nor NoClients; for another system, call Serve")
	}
	serve(system, func(in *input) runningNode {
		node, start := newRaftNode(in)
		node.setHandler(newHandler(node, start))
		return node
	})
}

type runningNode interface {
	step(in *input, b []byte) []byte
	stop()
}

func serve(system System, start func(*input) runningNode) {
	if isTerminal(os.Stdin) {
		exit("this program is for the simulator: seaworthy --system 'go run .' sweep")
	}
	// The real time would make two traces of one run differ.
	log.SetFlags(log.Flags() &^ (log.Ldate | log.Ltime | log.Lmicroseconds))
	// The simulator has a process per core. A second thread would spin while this one waits for an input.
	runtime.GOMAXPROCS(1)
	var in input
	err := server.Serve(server.System[*input, runningNode]{
		Hello: system,
		Decode: func(line []byte) (*input, server.Header, error) {
			err := in.read(line)
			return &in, in.Header, err
		},
		Start:    start,
		Step:     runningNode.step,
		Stop:     runningNode.stop,
		Describe: server.DescribeWithStack,
	})
	if err != nil {
		exit(err.Error())
	}
}

func isTerminal(file *os.File) bool {
	info, err := file.Stat()
	null, _ := os.Stat(os.DevNull)
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && !os.SameFile(info, null)
}

func exit(message string) {
	fmt.Fprintln(os.Stderr, "seaworthy:", message)
	os.Exit(2)
}
