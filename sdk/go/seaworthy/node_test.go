//go:build go1.27

package seaworthy

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"
)

type inbox []Message

func (i *inbox) OnMessage(message Message) { *i = append(*i, message) }

func inputOf(line string) *input {
	in := new(input)
	if err := in.read([]byte(line)); err != nil {
		panic(err)
	}
	return in
}

const startLine = `{"type":"start","node":1,"now":5,"term":3,"settings":{}}`

// outcome returns the output of a start in which a function acts, or its panic.
func outcome(act func(*Node)) (text string) {
	defer func() {
		if cause := recover(); cause != nil {
			text = fmt.Sprint(cause)
		}
	}()
	n, _ := newNode(inputOf(startLine))
	n.setHandler(new(inbox))
	act(n)
	return string(n.step(inputOf(startLine), nil))
}

func TestEdgesAndMistakes(t *testing.T) {
	for want, act := range map[string]func(*Node){
		`{"deadline":null}`:                 func(n *Node) { n.After(math.MaxInt64, func() {}) },
		`{"deadline":7}`:                    func(n *Node) { n.After(1001, func() {}) },
		`{"value":[],`:                      func(n *Node) { n.ShowValue([]int(nil)) },
		`{"key":"k","value":{}}`:            func(n *Node) { n.Fact("k", map[int]int(nil)) },
		`[{"to":2,"type":"A","early":true}`: func(n *Node) { n.Send(2, "A", struct{}{}, Early(), Option{}, Early()) },
		`the field "type" of the message A`: func(n *Node) { n.Send(2, "A", Command{"type": 1}) },
		`the field "text" of the message A`: func(n *Node) { n.SendPayload(2, "A", nil, "", Command{"text": 1}) },
		`a struct or a map, but found [1]`:  func(n *Node) { n.Send(2, "A", []int{1}) },
		`with capital letters`:              func(n *Node) { n.Send(2, "A", &struct{ count int }{1}) },
		`does not take the option "early"`:  func(n *Node) { n.Write("k", 1, Early()) },
		`inbox needs the method OnRequest`:  func(n *Node) { n.step(inputOf(`{"type":"request"}`), nil) },
		`cannot decode "a"`:                 func(n *Node) { Value(`"a"`).Decode(new(int)) },
	} {
		if got := outcome(act); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestFieldsWithoutTagsArriveAndMayBeKept(t *testing.T) {
	type fields struct {
		To, Early           string
		Type, Term, Payload int
		Text                []int
	}
	n, _ := newRaftNode(inputOf(startLine))
	sent, received, messages := fields{"a", "b", 7, 9, 1, []int{2}}, fields{}, inbox{}
	n.setHandler(&messages)
	n.SendPayload(1, "A", []byte("bytes"), "text", sent, Early())
	in := inputOf(fmt.Sprintf(`{"type":"message","from":1,"message":%s}`, n.output[listSends][1:]))
	n.step(in, nil)
	clear(in.value("message"))
	messages[0].Decode(&received)
	if !reflect.DeepEqual(received, sent) || messages[0].Term != 9 || string(messages[0].Payload()) != "bytes" {
		t.Errorf("got %+v from %+v", received, messages[0])
	}
}

func TestALineIsSplitAsByTheStandardLibrary(t *testing.T) {
	const line = `{"a":"x\\","b":[{"c":"]},\""},[]],"d":{"e":{}},"f":-1.5,"":true}`
	for at := range len(line) {
		for _, extra := range []string{"", " ", "\t", "1", ":", ",", "}", "é", `"g":0,`} {
			text := []byte(line[:at] + extra + line[at:])
			var in input
			var want map[string]Value
			err := in.read(text)
			if json.Unmarshal(text, &want) != nil {
				continue
			}
			got := map[string]Value{}
			for _, field := range in.object {
				got[string(field.key)] = field.value
			}
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: got %s, %v", text, got, err)
			}
		}
		if new(input).read([]byte(line[:at])) == nil {
			t.Errorf("%s is accepted", line[:at])
		}
	}
}
