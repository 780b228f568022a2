//go:build go1.27

// Package server is the loop that answers the lines of the simulator: hello, batches, the life of nodes, and errors.
package server

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
)

// Header is the part of an input that the loop reads. Run is 0 outside of a batch.
type Header struct {
	Type      string
	Run, Node uint64
}

// System is what differs between the interfaces of the SDK.
type System[Input, Node any] struct {
	Hello any
	// Decode gets a line that is valid until its next call.
	Decode func(line []byte) (Input, Header, error)
	Start  func(Input) Node
	// Step appends the output for an input, beginning with "start".
	Step func(Node, Input, []byte) []byte
	Stop func(Node)
	// Describe words a panic. It is called on the stack of that panic.
	Describe func(cause any) string
}

// Serve answers the lines on stdin until it closes.
func Serve[Input, Node any](system System[Input, Node]) error {
	stdout, err := takeStdout()
	if err != nil {
		return fmt.Errorf("sending stdout to stderr: %w", err)
	}
	defer stdout.giveBack()
	if Answers = uintptr(stdout); Host != nil {
		defer reportMistake(stdout)
	}
	s := server[Input, Node]{system, map[uint64]map[uint64]Node{}}
	lines := bufio.NewScanner(stdin)
	lines.Buffer(make([]byte, 64<<10), math.MaxInt)
	var unwritten []byte
	for lines.Scan() {
		in, header, err := s.Decode(lines.Bytes())
		if err == nil && Host != nil {
			err = Host.Read(lines.Bytes())
		}
		if err != nil && Host != nil {
			panic(fmt.Sprintf("decoding an input: %v", err))
		} else if err != nil {
			return fmt.Errorf("decoding an input: %w", err)
		}
		if unwritten = s.appendAnswer(unwritten, header, in); Host != nil {
			unwritten = Host.Complete(unwritten)
		}
		if unwritten = append(unwritten, '\n'); header.Run != 0 {
			continue
		}
		if err := stdout.writeAll(unwritten); err != nil {
			return fmt.Errorf("writing an output: %w", err)
		}
		unwritten = unwritten[:0]
	}
	return lines.Err()
}

// reportMistake answers for a host that has failed outside of a step.
func reportMistake(stdout pipe) {
	if cause := recover(); cause != nil {
		_ = stdout.writeAll(append(appendMistake(nil, cause), '\n')) // Without the simulator, no report is needed.
	}
}

func appendMistake(b []byte, cause any) []byte {
	return appendJSON(b, map[string]any{"deadline": nil, "internal_error": DescribeMistake(cause)})
}

type server[Input, Node any] struct {
	System[Input, Node]
	runs map[uint64]map[uint64]Node
}

func (s *server[Input, Node]) appendAnswer(b []byte, header Header, in Input) (withAnswer []byte) {
	defer func() {
		if cause := recover(); cause != nil && Host != nil { // A host runs the user's code only in its bubble.
			withAnswer = appendMistake(b, cause)
		} else if cause != nil {
			withAnswer = appendJSON(b, map[string]string{"error": s.Describe(cause)})
		}
	}()
	nodes := s.runs[header.Run]
	node, isStarted := nodes[header.Node]
	switch header.Type {
	case "hello":
		return appendHello(b, s.Hello)
	case "flush":
		return append(b, `{"flushed":true}`...)
	case "reset":
		s.reset(header.Run)
		return append(b, "{}"...)
	case "start":
		if isStarted {
			delete(nodes, header.Node)
			s.Stop(node)
		} else if nodes == nil {
			s.runs[header.Run] = map[uint64]Node{}
		}
		node = s.Start(in)
		s.runs[header.Run][header.Node] = node
	default:
		if !isStarted {
			return fmt.Appendf(b, `{"error":"node %d has not been started"}`, header.Node)
		}
	}
	return s.Step(node, in, b)
}

// reset stops each node of a run in order, even if one of them panics.
func (s *server[Input, Node]) reset(run uint64) {
	nodes := s.runs[run]
	delete(s.runs, run)
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(nodes))) {
		defer s.Stop(nodes[id])
	}
}

func appendJSON(b []byte, value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return append(b, text...)
}
