//go:build go1.27

// Command scripted is the scripted node that sdk/conformance/README.md describes. Its argument is "raft" or "other".
package main

import (
	"fmt"
	"os"
	"slices"
	"time"

	"seaworthy/go/seaworthy"
)

func main() {
	system := seaworthy.System{
		Name:              "scripted",
		Bugs:              []string{"fails at start"},
		Marks:             []string{"a mark"},
		FaultPoints:       []string{"a point"},
		Properties:        []seaworthy.Property{{Name: "a property", Holds: "always"}},
		MinVoters:         1,
		Assumes:           []string{"ordered_links"},
		UnsupportedFaults: []string{"clock_jump"},
		Unchecked:         []string{"liveness"},
		BlockingSync:      true,
		Timeouts: seaworthy.Timeouts{
			HeartbeatInterval:  time.Millisecond,
			ElectionTimeoutMin: 5 * time.Millisecond,
			ElectionTimeoutMax: 9 * time.Millisecond,
		},
		ClusterSizes: []int{1, 3},
		Features:     []string{"persisted"},
	}
	if os.Args[1] == "raft" {
		serveRaft(system)
	} else {
		serveOther(system)
	}
}

type fields = map[string]any

type action struct {
	Do, Text string
	Number   int64
	Value    seaworthy.Value
}

type scripted struct {
	node      *seaworthy.BaseNode
	timers    map[string]*seaworthy.Timer
	isUnmet   bool
	actAsKind func(action)
}

func newScripted(n *seaworthy.BaseNode, bugs []string, showStart func()) *scripted {
	if slices.Contains(bugs, "fails at start") {
		panic("no start")
	}
	if slices.Contains(bugs, "shows start") {
		n.Fact("node", []any{n.ID, n.Now().Microseconds(), n.Settings.HeartbeatInterval.Microseconds(), n.FaultPoint("a point")})
		showStart()
	}
	return &scripted{node: n, timers: map[string]*seaworthy.Timer{}}
}

func (s *scripted) OnMessage(message seaworthy.Message) {
	if message.Kind == "Opaque" {
		payload := message.Payload()
		slices.Reverse(payload)
		s.node.SendPayload(message.From, "Opaque", payload, "reversed", nil)
	}
	var body struct{ Script []action }
	message.Decode(&body)
	for _, action := range body.Script {
		s.act(message.From, action)
	}
}

func (s *scripted) OnTimeout()            { s.node.Note("deadline") }
func (s *scripted) OnPersisted(count int) { s.node.Fact("persisted", count) }
func (s *scripted) Close()                { fmt.Println("closed", s.node.ID) }

func (s *scripted) Observe() {
	if s.isUnmet {
		s.node.Unmet("a property", "it is false", seaworthy.IfHealthyFor(900*time.Microsecond))
	}
}

func (s *scripted) act(sender uint64, a action) {
	n, duration := s.node, time.Duration(a.Number)*time.Microsecond
	switch a.Do {
	case "send":
		n.Send(sender, a.Text, fields{"value": a.Value})
	case "send_early":
		n.Send(sender, a.Text, fields{"value": a.Value}, seaworthy.Early())
	case "send_and_change":
		numbers := []int{1}
		n.Send(sender, a.Text, fields{"value": numbers})
		n.Fact(a.Text, numbers)
		numbers[0] = 2
	case "after":
		s.timers[a.Text] = n.After(duration, func() { n.Note(a.Text) })
	case "every":
		s.timers[a.Text] = n.Every(duration, func() { n.Note(a.Text) })
	case "cancel":
		s.timers[a.Text].Cancel()
	case "cancel_after":
		n.After(duration, func() { s.timers[a.Text].Cancel() })
	case "deadline":
		n.SetDeadline(duration)
	case "random":
		n.Fact("random", n.Random.IntN(1e9))
	case "mark":
		n.Mark(a.Text)
	case "fault_point":
		n.Fact(a.Text, n.FaultPoint(a.Text))
	case "fact":
		n.Fact(a.Text, a.Value)
	case "unmet":
		s.isUnmet = a.Number == 1
	case "show_state":
		n.ShowState(a.Text)
	case "atomic":
		n.Atomic()
	case "print":
		fmt.Println(a.Text)
	case "fail":
		panic(a.Text)
	default:
		s.actAsKind(a)
	}
}
