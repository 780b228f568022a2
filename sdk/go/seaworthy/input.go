//go:build go1.27

package seaworthy

import (
	"bytes"
	"fmt"
	"strconv"

	"seaworthy/go/internal/server"
)

// input is a line from the simulator. Its memory is reused for the next line.
//
// encoding/json would take longer than most steps. So a line is only split into its fields, and these are decoded
// when they are needed.
type input struct {
	server.Header
	object
	message object
}

func (in *input) read(line []byte) (err error) {
	defer func() {
		if recover() != nil {
			err = fmt.Errorf("not a line of the process protocol: %.200q", line)
		}
	}()
	in.object = in.split(line)
	in.Header = server.Header{Type: in.text("type"), Run: in.number("run"), Node: in.number("node")}
	return nil
}

// object is the fields of an object of JSON. A missing field or null stands for a zero value.
type object []field

type field struct{ key, value []byte }

// split returns the fields of an object, in the memory of o. It finds where values end, but does not validate them.
func (o object) split(text []byte) object {
	o, text = o[:0], bytes.TrimSpace(text)
	if len(text) < 2 || text[0] != '{' || text[len(text)-1] != '}' {
		panic(fmt.Sprintf("expected the fields of a struct or a map, but found %.200s", text))
	}
	for at := 1; ; {
		quote := bytes.IndexByte(text[at:], '"')
		if quote < 0 {
			return o
		}
		keyEnd := endOfString(text, at+quote)
		valueStart := keyEnd + bytes.IndexByte(text[keyEnd:], ':') + 1
		valueEnd := endOfValue(text, valueStart)
		o = append(o, field{text[at+quote+1 : keyEnd], bytes.TrimSpace(text[valueStart:valueEnd])})
		at = valueEnd
	}
}

// endOfString returns the position of the closing quote.
func endOfString(text []byte, at int) int {
	for at++; text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return at
}

// endOfValue returns the position of the comma or the brace after a value.
func endOfValue(text []byte, at int) int {
	for depth := 0; ; at++ {
		switch text[at] {
		case '"':
			at = endOfString(text, at)
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth < 0 {
				return at
			}
		case ',':
			if depth == 0 {
				return at
			}
		}
	}
}

func (o object) value(key string) Value {
	for i := range o {
		if string(o[i].key) == key && string(o[i].value) != "null" {
			return o[i].value
		}
	}
	return nil
}

func (o object) number(key string) uint64 {
	value := o.value(key)
	if value == nil {
		return 0
	}
	number, err := strconv.ParseUint(string(value), 10, 64)
	if err != nil {
		panic(fmt.Sprintf("the field %s is %.200s, which is no whole number", key, value))
	}
	return number
}

func (o object) text(key string) string {
	value := o.value(key)
	if len(value) >= 2 && value[0] == '"' && bytes.IndexByte(value, '\\') < 0 {
		return string(value[1 : len(value)-1])
	}
	return decoded[string](value)
}

func decoded[T any](value Value) (zero T) {
	if value == nil {
		return zero
	}
	var target T
	value.Decode(&target)
	return target
}
