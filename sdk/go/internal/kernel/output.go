//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"encoding/base64"
	"strconv"
	"time"
	"unicode/utf8"
)

// output collects the kernel's fields of a step as JSON. A list lacks its brackets, and has a comma before each item.
type output struct {
	calls, replies, log []byte
	// Consecutive writes to a stream become one call.
	sending uint64
	unsent  []byte
	// The field that ends the host, with a comma before it.
	ending []byte
	// The step has passed a limit, so its calls and its log may be too large.
	isDropped bool

	keepsLog bool
	// The last prints explain an exit. The final partialLine bytes are not in the log yet.
	lastPrints  []byte
	partialLine int
	// Of the whole process. A line counts at least lineCostMin.
	printedBytes int64
}

// object is JSON that ends inside of an object, after a field.
type object []byte

// call begins a call, which counts once it is given to add.
func (o *output) call(kind string) object {
	o.flushSend()
	return append(append(append(o.calls, `,{"type":"`...), kind...), '"')
}

func (o *output) add(call object) { o.calls = append(call, '}') }

func (o *output) send(stream uint64, data []byte) {
	if o.sending != stream {
		o.flushSend()
	}
	o.sending, o.unsent = stream, append(o.unsent, data...)
}

func (o *output) flushSend() {
	if data := o.unsent; len(data) > 0 {
		o.unsent = data[:0]
		o.add(o.call("send").id("stream", o.sending).data(data))
	}
}

// It keeps the lines of the protocol short.
const bytesPerStep = 4 << 20

// awaitRoom lets a program that writes much go on in the next step.
func (o *output) awaitRoom() {
	for bytesPerStep < len(o.calls)+len(o.unsent)+len(o.log) {
		time.Sleep(time.Microsecond)
	}
}

// Reply ends an operation. The outcome is a field of JSON, such as `"refused":true`.
func (k *Kernel) Reply(token uint64, outcome string) {
	reply := strconv.AppendUint(append(k.output.replies, `,{"token":`...), token, 10)
	k.output.replies = append(append(append(reply, ','), outcome...), '}')
}

// Assert states an assertion. The text may be empty.
func (k *Kernel) Assert(name string, holds bool, text string) {
	call := k.output.call("assert").text("name", name).flag("holds", holds)
	if text != "" {
		call = call.text("text", text)
	}
	k.output.add(call)
}

// EndMemberChange answers a MemberChange.
func (k *Kernel) EndMemberChange(id uint64, isDone bool) {
	k.output.add(k.output.call("members_changed").id("id", id).flag("done", isDone))
}

const lastPrintsMax, lastLinesMax, lineMax, lineCostMin = 4 << 10, 12, 64 << 10, 100

func (o *output) print(text []byte) {
	for line := range bytes.Lines(text) {
		o.lastPrints, o.partialLine = append(o.lastPrints, line...), o.partialLine+len(line)
		o.printedBytes += int64(len(line))
		if line[len(line)-1] == '\n' || lineMax < o.partialLine {
			o.endLine()
		}
	}
}

func (o *output) endLine() {
	line := o.lastPrints[len(o.lastPrints)-o.partialLine:]
	o.printedBytes += int64(max(0, lineCostMin-len(line)))
	o.log, o.partialLine = appendText(append(o.log, ','), bytes.TrimSuffix(line, []byte{'\n'})), 0
	if excess := len(o.lastPrints) - lastPrintsMax; lastPrintsMax < excess {
		o.lastPrints = append(o.lastPrints[:0], o.lastPrints[excess:]...)
	}
}

func (o *output) lastLines() []byte {
	lines := bytes.Split(bytes.TrimSpace(o.lastPrints[max(0, len(o.lastPrints)-lastPrintsMax):]), []byte{'\n'})
	return bytes.Join(lines[max(0, len(lines)-lastLinesMax):], []byte{'\n'})
}

// moveInto adds the fields to an object of JSON, and empties the output.
func (o *output) moveInto(b []byte) []byte {
	if o.flushSend(); o.ending != nil && o.partialLine > 0 {
		o.endLine()
	}
	if o.isDropped {
		o.calls, o.log = nil, nil
	}
	b = append(b[:len(b)-1], o.ending...)
	b = moveList(moveList(b, "calls", &o.calls), "replies", &o.replies)
	// A log that nobody keeps takes the same memory, so that addresses do not depend on whether a run is traced.
	withLog := append(moveList(b, "log", &o.log), '}', '\n')
	if o.keepsLog {
		return withLog[:len(withLog)-1]
	}
	return append(withLog[:len(b)], '}')
}

func moveList(b []byte, key string, list *[]byte) []byte {
	if len(*list) == 0 {
		return b
	}
	b = append(append(append(object(b).key(key), '['), (*list)[1:]...), ']')
	*list = (*list)[:0]
	return b
}

func (o object) key(key string) object {
	return append(append(append(o, ',', '"'), key...), '"', ':')
}

func (o object) id(key string, value uint64) object { return strconv.AppendUint(o.key(key), value, 10) }

func (o object) number(key string, value int) object { return o.id(key, uint64(value)) }

func (o object) flag(key string, value bool) object { return strconv.AppendBool(o.key(key), value) }

func (o object) text(key, text string) object { return appendText(o.key(key), []byte(text)) }

func (o object) data(data []byte) object {
	return append(base64.StdEncoding.AppendEncode(append(o.key("data"), '"'), data), '"')
}

func appendText(b, text []byte) []byte {
	if !utf8.Valid(text) {
		text = bytes.ToValidUTF8(text, []byte{'?'})
	}
	b = append(b, '"')
	for _, c := range text {
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < ' ':
			b = append(b, '\\', 'u', '0', '0', '0'+c>>4, "0123456789abcdef"[c&15])
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}
