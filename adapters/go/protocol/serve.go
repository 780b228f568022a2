// Package protocol speaks Seaworthy's process protocol (docs/process-protocol.md). It depends on no Raft library.
package protocol

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"os"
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
	s := server{system: system, newNode: newNode, nodes: map[uint64]Node{}}
	lines, encoder := bufio.NewScanner(os.Stdin), json.NewEncoder(os.Stdout)
	lines.Buffer(nil, math.MaxInt)
	for lines.Scan() {
		var in Input
		if err := json.Unmarshal(lines.Bytes(), &in); err != nil {
			return fmt.Errorf("decoding an input: %w", err)
		}
		if err := encoder.Encode(s.answer(&in)); err != nil {
			return fmt.Errorf("writing an output: %w", err)
		}
	}
	return lines.Err()
}

type server struct {
	system  System
	newNode func(*Input) Node
	nodes   map[uint64]Node
}

func (s *server) answer(in *Input) (answer any) {
	defer func() {
		if cause := recover(); cause != nil {
			answer = map[string]string{"error": fmt.Sprint(cause)}
		}
	}()
	switch in.Type {
	case "hello":
		return s.system
	case "reset":
		for id := range s.nodes {
			s.stop(id)
		}
		return struct{}{}
	case "start":
		s.stop(in.Node)
		s.nodes[in.Node] = s.newNode(in)
	}
	return s.nodes[in.Node].Step(in)
}

func (s *server) stop(id uint64) {
	if node, ok := s.nodes[id]; ok {
		delete(s.nodes, id)
		node.Stop()
	}
}
