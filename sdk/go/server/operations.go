//go:build go1.27

package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	lines "seaworthy/go/internal/server"
	"seaworthy/go/seaworthy"
)

// Operation is what a client wants. Values are text, as a server stores them: the number 7 is "7".
type Operation struct {
	// Node is the node to ask. A client library may go on to others.
	Node Node
	// Type is "read", "write" or "cas", or that of a [Workload], or that of one of the declared Commands.
	Type, Key string
	// Value is that of a write, an append, a put or a confirm. A cas replaces From by To. "" stands for no value.
	Value, From, To string
	// Amount is the Value of an add, as a number.
	Amount int64
	// Accesses are the parts of a transaction, in their order.
	Accesses []Access
	// Wait is how long a take may wait for a message.
	Wait time.Duration
	// Sequence counts the operations of the client from 1. It stays the same if a request is repeated.
	Sequence uint64
	// Command is the whole command, for fields of your own.
	Command seaworthy.Value
}

// Access is a part of a transaction. Its Type is "append" or "read", and its Key names a list.
type Access struct{ Type, Key, Value string }

// ErrRefused says that an operation has had no effect, and never will.
var ErrRefused = errors.New("refused")

// Refused returns an error that wraps both [ErrRefused] and its cause.
func Refused(cause error) error { return fmt.Errorf("%w: %w", ErrRefused, cause) }

// PerNode keeps one real client for each node. Its result calls connect until that has succeeded for the node, and
// wraps an error with [Refused]. Each [Client] is a process, and so has its own connections.
func PerNode[T any](connect func(Node) (T, error)) func(Node) (T, error) {
	type slot struct {
		sync.Mutex
		client *T
	}
	var slots sync.Map
	return func(node Node) (T, error) {
		found, _ := slots.LoadOrStore(node.ID, new(slot))
		s := found.(*slot)
		s.Lock()
		defer s.Unlock()
		if s.client == nil {
			client, err := connect(node)
			if err != nil {
				return client, Refused(err)
			}
			s.client = &client
		}
		return *s.client, nil
	}
}

func newOperation(request seaworthy.Request, node Node) Operation {
	var fields struct{ Type, Key, Value, From, To seaworthy.Value }
	request.Command.Decode(&fields)
	return Operation{
		Node: node, Type: textOf(fields.Type), Key: textOf(fields.Key),
		Value: textOf(fields.Value), From: textOf(fields.From), To: textOf(fields.To),
		Sequence: request.Sequence, Command: request.Command,
	}
}

func textOf(value seaworthy.Value) (text string) {
	if len(value) > 0 && value[0] != '"' && value.String() != "null" {
		return value.String()
	}
	value.Decode(&text)
	return text
}

// outcome returns the field of the reply.
func outcome(op Operation, guarantee seaworthy.Guarantee, answer any, err error) string {
	switch isRead := op.Type == "read"; {
	case errors.Is(err, ErrRefused) || err != nil && isRead:
		return `"refused":true`
	case err != nil:
		return `"unknown":true`
	case isRead && guarantee == seaworthy.Linearizability:
		answer = registerValue(answer)
	case op.Type == "write" && guarantee == seaworthy.Linearizability:
		answer = "ok" // An empty one would look like none in a report.
	}
	return answerField(answer)
}

func answerField(answer any) string {
	text, err := json.Marshal(answer)
	if err != nil {
		lines.Blame(fmt.Sprintf("the answer of Perform is no JSON: %v", err))
	}
	return `"answer":` + string(text)
}

// registerValue leaves other text as it is, so that the checker reports it as a value that no client has written.
func registerValue(answer any) any {
	if bytes, ok := answer.([]byte); ok {
		answer = string(bytes)
	}
	text, ok := answer.(string)
	if !ok {
		return answer
	} else if text == "" {
		return nil
	} else if number, err := strconv.ParseInt(text, 10, 64); err == nil && strconv.FormatInt(number, 10) == text {
		return number
	}
	return text
}
