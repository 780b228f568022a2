// Package protocol speaks Seaworthy's process protocol (docs/process-protocol.md). It depends on no Raft library.
package protocol

import (
	"bufio"
	"fmt"
	"math"
)

// Node is one member of the cluster, from a start until its crash or the end of the run.
type Node interface {
	// Step handles an input, beginning with "start". It returns the states that the node went through, at least one.
	// A panic is reported to the simulator as a failed assertion.
	Step(*Input) []Output
	// Stop releases what the garbage collector cannot, such as goroutines.
	Stop()
}

// Serve answers the lines on stdin until it closes. It calls newNode for each "start".
func Serve(system System, newNode func(start *Input) Node) error {
	system.Protocol = 1
	s := server{system: system, newNode: newNode, nodes: map[nodeKey]Node{}}
	lines := bufio.NewScanner(stdin)
	lines.Buffer(make([]byte, 64<<10), math.MaxInt)
	var decoder reader
	var unwritten []byte
	for lines.Scan() {
		var in Input
		if err := decoder.decode(lines.Bytes(), &in); err != nil {
			return fmt.Errorf("decoding an input: %w", err)
		}
		unwritten = append(s.appendAnswer(unwritten, &in), '\n')
		if in.Run != 0 {
			continue
		}
		if err := stdout.writeAll(unwritten); err != nil {
			return fmt.Errorf("writing an output: %w", err)
		}
		unwritten = unwritten[:0]
	}
	return lines.Err()
}

type server struct {
	system  System
	newNode func(*Input) Node
	nodes   map[nodeKey]Node
}

type nodeKey struct{ run, node uint64 }

func (s *server) appendAnswer(b []byte, in *Input) (withAnswer []byte) {
	defer func() {
		if cause := recover(); cause != nil {
			withAnswer = appendJSON(b, map[string]string{"error": fmt.Sprint(cause)})
		}
	}()
	key := nodeKey{in.Run, in.Node}
	switch in.Type {
	case "hello":
		return appendJSON(b, s.system)
	case "flush":
		return append(b, `{"flushed":true}`...)
	case "reset":
		for key := range s.nodes {
			if key.run == in.Run {
				s.stop(key)
			}
		}
		return append(b, "{}"...)
	case "start":
		s.stop(key)
		s.nodes[key] = s.newNode(in)
	}
	return appendOutputs(b, s.nodes[key].Step(in))
}

func (s *server) stop(key nodeKey) {
	if node, ok := s.nodes[key]; ok {
		delete(s.nodes, key)
		node.Stop()
	}
}
