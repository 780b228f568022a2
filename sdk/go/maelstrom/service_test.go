//go:build go1.27

package maelstrom

import (
	"fmt"
	"strings"
	"testing"
)

func TestASequentialStoreIsAsStaleAsItMayBe(t *testing.T) {
	store := newService(3)
	for _, step := range [][3]string{
		{"a", `"type":"cas","from":1,"to":2`, `"code":20`},
		{"a", `"type":"cas","to":{"x":1,"y":9007199254740993},"create_if_not_exists":true`, "cas_ok"},
		{"b", `"type":"read"`, `"code":20`},
		{"a", `"type":"cas","from":{"x":1,"y":9007199254740992},"to":2`, `"code":22`},
		{"a", `"type":"cas","from":{"y":9007199254740993,"x":1},"to":2`, "cas_ok"},
		// An update is judged by the last state, and brings its client there.
		{"b", `"type":"cas","from":0,"to":5,"create_if_not_exists":true`, `"code":22`},
		{"a", `"type":"write","value":3`, "write_ok"},
		{"b", `"type":"read"`, `"value":2`},
		// A write that changes nothing does not.
		{"b", `"type":"write","value":2`, "write_ok"},
		{"b", `"type":"read"`, `"value":2`},
		{"a", `"type":"read"`, `"value":3`},
		{"c", `"type":"read"`, `"value":2`},
		{"c", `"type":"delete"`, "null"},
	} {
		request := line{Body: []byte(`{"key":"k",` + step[1] + "}")}.body()
		reply, _ := store.answer(step[0], request, func(ageMax int) int { return ageMax })
		if !strings.Contains(encode(reply).String(), step[2]) {
			t.Fatalf("%s: got %s", step, encode(reply))
		}
	}
}

func TestTheTopologyIsAGrid(t *testing.T) {
	if got := fmt.Sprint(grid(strings.Fields("a b c d e"))); got != "map[a:[d b] b:[e c a] c:[b] d:[a e] e:[b d]]" {
		t.Error(got)
	}
}

func TestAnAddWithoutAnAnswerCountsOnceOrNever(t *testing.T) {
	c, possible := counter{acknowledged: 10, undecided: []int64{3, -1}}, []int64{}
	for value := range int64(20) {
		if c.isPossible(value) {
			possible = append(possible, value)
		}
	}
	if fmt.Sprint(possible) != "[9 10 12 13]" {
		t.Error(possible)
	}
}
