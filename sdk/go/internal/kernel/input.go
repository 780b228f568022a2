//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
)

// input is the part of a line that concerns the kernel. Its memory is reused for the next line.
type input struct {
	Node   int       `json:"node"`
	Nodes  []int     `json:"nodes"`
	Host   hostState `json:"host"`
	To     int       `json:"to"`
	Events []event   `json:"events"`

	payloads []byte
}

type hostState struct {
	IsBlank  bool         `json:"is_blank"`
	KeepsLog bool         `json:"keeps_log"`
	DiskSize int64        `json:"disk_size"`
	IsFull   bool         `json:"is_full"`
	Window   int          `json:"window"`
	NextFile uint64       `json:"next_file"`
	Files    []storedFile `json:"files"`
	limits

	Faults     []string        `json:"faults"`
	WallOffset int64           `json:"wall_offset"`
	Lingering  []lingeringPort `json:"lingering"`

	Members []int `json:"members"`
	Joins   bool  `json:"joins"`
}

// lingeringPort is in TIME_WAIT for so many more microseconds.
type lingeringPort struct {
	Port int   `json:"port"`
	Left int64 `json:"left"`
}

// limits are those of the simulator, in bytes.
type limits struct {
	MaxData int64 `json:"max_data"`
	MaxLog  int64 `json:"max_log"`
}

type storedFile struct {
	File    uint64            `json:"file"`
	Kind    string            `json:"kind"`
	Mode    uint32            `json:"mode"`
	Size    int64             `json:"size"`
	Entries map[string]uint64 `json:"entries"`
	Extents []struct {
		Offset int64  `json:"offset"`
		Data   []byte `json:"data"`
	} `json:"extents"`
}

type event struct {
	Type     string `json:"type"`
	Stream   uint64 `json:"stream"`
	Port     int    `json:"port"`
	From     int    `json:"from"`
	FromPort int    `json:"from_port"`
	Data     []byte `json:"data"`
	Error    string `json:"error"`
	Bytes    int    `json:"bytes"`
	ID       uint64 `json:"id"`
	Failed   bool   `json:"failed"`
	IsFull   bool   `json:"is_full"`
	Command  string `json:"command"`
	To       int    `json:"to"`
	ToPort   int    `json:"to_port"`
	Offset   int64  `json:"offset"`
	Step     string `json:"step"`
	Node     int    `json:"node"`
	Members  []int  `json:"members"`
}

// decode reads the frequent inputs by hand, as the simulator writes them, and leaves all others to encoding/json.
func (in *input) decode(line []byte) error {
	*in = input{Events: in.Events[:0], payloads: in.payloads[:0]}
	if r := (reader{rest: line}); r.input(in) {
		return nil
	}
	in.Events = nil
	return json.Unmarshal(line, in)
}

// reader takes values from a line. After a value that it cannot read, its results mean nothing.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) input(in *input) bool {
	for more := r.expect('{'); more; more = r.hasMore('}') {
		switch string(r.key()) {
		case "type":
			r.text()
		case "node", "now":
			r.number()
		case "fires":
			for more := r.expect('['); more; more = r.hasMore(']') {
				r.text()
			}
		case "events":
			for more := r.expect('['); more; more = r.hasMore(']') {
				in.Events = append(in.Events, r.event(&in.payloads))
			}
		default:
			return false
		}
	}
	return !r.failed
}

var frequentEvents = [...]string{"received", "synced", "datagram", "writable", "accepted", "connected", "ended"}

func (r *reader) event(payloads *[]byte) (e event) {
	for more := r.expect('{'); more; more = r.hasMore('}') {
		switch string(r.key()) {
		case "type":
			text := r.text()
			for _, name := range &frequentEvents {
				if string(text) == name {
					e.Type = name
				}
			}
			r.require(e.Type != "")
		case "stream":
			e.Stream = r.number()
		case "port":
			e.Port = int(r.number())
		case "from":
			e.From = int(r.number())
		case "from_port":
			e.FromPort = int(r.number())
		case "bytes":
			e.Bytes = int(r.number())
		case "id":
			e.ID = r.number()
		case "failed":
			var isFalse bool
			r.rest, isFalse = bytes.CutPrefix(r.rest, []byte("false"))
			r.require(isFalse)
		case "data":
			all, err := base64.StdEncoding.AppendDecode(*payloads, r.text())
			e.Data, *payloads = all[len(*payloads):], all
			r.require(err == nil)
		default:
			r.failed = true
		}
	}
	return e
}

func (r *reader) hasMore(end byte) bool {
	if len(r.rest) > 0 && r.rest[0] == ',' {
		return r.expect(',')
	}
	r.expect(end)
	return false
}

func (r *reader) key() []byte {
	key := r.text()
	r.expect(':')
	return key
}

func (r *reader) text() []byte {
	r.expect('"')
	text, rest, isClosed := bytes.Cut(r.rest, []byte{'"'})
	r.rest = rest
	r.require(isClosed && bytes.IndexByte(text, '\\') < 0)
	return text
}

func (r *reader) number() (value uint64) {
	length := 0
	for ; length < len(r.rest) && r.rest[length]-'0' < 10; length++ {
		value = 10*value + uint64(r.rest[length]-'0')
	}
	r.rest = r.rest[length:]
	r.require(length > 0)
	return value
}

func (r *reader) expect(c byte) bool {
	if r.require(len(r.rest) > 0 && r.rest[0] == c) {
		r.rest = r.rest[1:]
	}
	return !r.failed
}

func (r *reader) require(holds bool) bool {
	r.failed = r.failed || !holds
	return holds
}
