//go:build go1.27

package server

import (
	"io"
	"testing"
)

func TestAnAnswerToAWorkloadIsPassedOnWithBytesAsText(t *testing.T) {
	for _, row := range []struct {
		kind   string
		answer any
		err    error
		want   string
	}{
		{"take", []byte("7"), nil, `"answer":"7"`},
		{"transaction", []any{[]byte("1 2"), [][]byte{[]byte("3")}, nil}, nil, `"answer":["1 2",["3"],null]`},
		{"transaction", []string(nil), nil, `"answer":[]`},
		{"put", make(chan int), nil, `"answer":"ok"`},
		{"read_counter", nil, io.EOF, `"refused":true`},
		{"take", nil, io.EOF, `"unknown":true`},
		{"append", nil, Refused(io.EOF), `"refused":true`},
	} {
		if got := workloadOutcome(Operation{Type: row.kind}, row.answer, row.err); got != row.want {
			t.Errorf("%v gives %s", row, got)
		}
	}
}
