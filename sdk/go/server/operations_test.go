//go:build go1.27

package server

import (
	"errors"
	"io"
	"testing"

	"seaworthy/go/seaworthy"
)

func TestTheValuesOfACommandAreText(t *testing.T) {
	op := newOperation(seaworthy.Request{Command: seaworthy.Value(`{"type":"cas","key":"a","from":null,"to":999999999}`)}, Node{})
	if got := [...]string{op.Type, op.Key, op.Value, op.From, op.To}; got != [...]string{"cas", "a", "", "", "999999999"} {
		t.Errorf("got %q", got)
	}
}

func TestAResultOfPerformBecomesOneOfThreeOutcomes(t *testing.T) {
	for _, row := range []struct {
		kind   string
		answer any
		err    error
		want   string
	}{
		{"read", "7", nil, `"answer":7`},
		{"read", []byte("7"), nil, `"answer":7`},
		{"read", []byte(nil), nil, `"answer":null`},
		{"read", "07", nil, `"answer":"07"`},
		{"read", nil, io.EOF, `"refused":true`},
		{"cas", false, nil, `"answer":false`},
		{"write", "", nil, `"answer":"ok"`},
		{"write", "ok", io.EOF, `"unknown":true`},
		{"write", nil, Refused(io.EOF), `"refused":true`},
	} {
		if got := outcome(Operation{Type: row.kind}, seaworthy.Linearizability, row.answer, row.err); got != row.want {
			t.Errorf("%v gives %s", row, got)
		}
	}
}

func TestPerNodeKeepsEachClientOnceItHasConnected(t *testing.T) {
	attempts := 0
	connect := PerNode(func(Node) (int, error) {
		if attempts++; attempts == 1 {
			return 0, io.EOF
		}
		return attempts, nil
	})
	_, err := connect(Node{ID: 1})
	first, _ := connect(Node{ID: 1})
	second, _ := connect(Node{ID: 2})
	if again, _ := connect(Node{ID: 1}); !errors.Is(err, ErrRefused) || first != 2 || second != 3 || again != first {
		t.Errorf("got %v, %d, %d and %d", err, first, second, again)
	}
}
