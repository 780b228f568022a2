//go:build go1.27

package maelstrom

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"seaworthy/go/seaworthy"
)

// line is a message of Maelstrom's protocol.
type line struct {
	Src  string          `json:"src"`
	Dest string          `json:"dest"`
	Body seaworthy.Value `json:"body"`
}

// fields are a body that is written, and body is one that is read.
type (
	fields = map[string]any
	body   map[string]seaworthy.Value
)

// Codes of errors.
const (
	notSupported       = 10
	keyDoesNotExist    = 20
	preconditionFailed = 22
)

func (l line) body() (b body) {
	l.Body.Decode(&b)
	return b
}

// describe returns the kind and the text for traces.
func (l line) describe() (kind, text string) {
	const textMax = 200
	if text = string(l.Body); len(text) > textMax {
		text = strings.ToValidUTF8(text[:textMax], "") + "…"
	}
	return cmp.Or(l.body().kind(), "untyped"), fmt.Sprintf("%q→%q %s", l.Src, l.Dest, text)
}

// lineWriter gives each message of a run another id, as Maelstrom does.
type lineWriter struct{ node, count uint64 }

func (w *lineWriter) write(l line) []byte {
	w.count++
	return fmt.Appendf(nil, `{"id":%d,"src":%q,"dest":%q,"body":%s}`, w.count<<4|w.node, l.Src, l.Dest, []byte(l.Body))
}

func isClient(name string) bool {
	number, hasPrefix := strings.CutPrefix(name, "c")
	_, err := strconv.ParseUint(number, 10, 64)
	return hasPrefix && err == nil
}

func (b body) kind() (kind string) {
	_ = json.Unmarshal(b["type"], &kind)
	return kind
}

func (b body) number(key string) (number int64, ok bool) {
	number, err := strconv.ParseInt(string(b[key]), 10, 64)
	return number, err == nil
}

func (b body) isError(codes ...int64) bool {
	code, _ := b.number("code")
	return b.kind() == "error" && slices.Contains(codes, code)
}

// isDefiniteError reports whether the request has had no effect. A timeout, a crash or an own code leave that open.
func (b body) isDefiniteError() bool {
	return b.isError(1, notSupported, 11, 12, 14, keyDoesNotExist, 21, preconditionFailed, 30)
}

func encode(value any) seaworthy.Value {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

// canonical returns the same text for equal values, whatever the order of their keys. Large numbers stay exact.
func canonical(value seaworthy.Value) string {
	decoder := json.NewDecoder(strings.NewReader(value.String()))
	decoder.UseNumber()
	var decoded any
	_ = decoder.Decode(&decoded) // It is part of a line that was decoded.
	return encode(decoded).String()
}
