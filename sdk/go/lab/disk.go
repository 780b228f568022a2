//go:build go1.27

package lab

import (
	"slices"
	"strconv"
	"strings"

	"seaworthy/go/lab/codec"
	"seaworthy/go/seaworthy"
)

// disk stores the content of a persister. Each save is one record, so a crash can come between any two.
//
// A solution saves its whole log each time. If that is long, most records are only a change of the last whole one.
type disk struct {
	node            *seaworthy.Node
	state, snapshot string
	whole           string // The snapshot, a bar, and the state.
	wholeCount      int
}

const (
	wholeKey = "persister" // "COUNT|TEXT"
	// "COUNT|START|END|TEXT" keeps the first START and the last END bytes of the whole record with this count.
	changeKey  = "recent change"
	shortBytes = 400
)

func openDisk(node *seaworthy.Node, records map[string]seaworthy.Value) *disk {
	d := &disk{node: node}
	d.whole = readRecord(records[wholeKey], &d.wholeCount)
	content := d.whole
	var count, start, end int
	if text := readRecord(records[changeKey], &count, &start, &end); count == d.wholeCount {
		content = content[:start] + text + content[len(content)-end:]
	}
	snapshot, state, _ := strings.Cut(content, "|")
	d.state, d.snapshot = state, codec.Unescape(snapshot)
	return d
}

func readRecord(record seaworthy.Value, numbers ...*int) (text string) {
	record.Decode(&text)
	for _, number := range numbers {
		var word string
		word, text, _ = strings.Cut(text, "|")
		*number, _ = strconv.Atoi(word)
	}
	return codec.Unescape(text)
}

func (d *disk) save(state, snapshot []byte, lastApplied string) {
	if string(state) == d.state && string(snapshot) == d.snapshot {
		return
	}
	remark := ""
	if d.snapshot != "" && len(snapshot) == 0 {
		remark = " without the snapshot"
	}
	before, isNewSnapshot := d.state, string(snapshot) != d.snapshot
	d.snapshot = string(snapshot)
	content := string(codec.AppendEscaped(nil, d.snapshot, '|')) + "|" + string(state)
	d.state = content[len(content)-len(state):]
	if removed := removedCommands(before, d.state); len(removed) > 0 && !(isNewSnapshot && removed[len(removed)-1] == lastApplied) {
		remark += describeRemoval(removed)
	}
	if len(content) > shortBytes {
		if start, end := commonEnds(d.whole, content); len(content)-start-end < shortBytes {
			d.write(changeKey, remark, content[start:len(content)-end], d.wholeCount, start, end)
			return
		}
	}
	d.whole = content
	d.wholeCount++
	d.write(wholeKey, remark, content, d.wholeCount)
}

func (d *disk) write(key, remark, text string, numbers ...int) {
	record := make([]byte, 0, 2*shortBytes)
	for _, number := range numbers {
		record = append(strconv.AppendInt(record, int64(number), 10), '|')
	}
	d.node.Write(key, string(codec.AppendEscaped(record, text, '%')), seaworthy.WithText("persist"+d.describe()+remark))
}

// removedCommands returns the commands that a save cuts from the end of the log. The text of a save shows only the
// last entry, so this is how a report finds the step that has lost one.
func removedCommands(before, after string) (removed []string) {
	for {
		token := strings.LastIndexByte(before, '#')
		start := strings.LastIndexByte(before[:max(token, 0)], '\'')
		if start < 0 {
			break
		}
		end := token + strings.IndexByte(before[token:], '\'')
		if end < token || strings.LastIndex(after, before[start:end+1]) >= 0 {
			break
		}
		removed, before = append(removed, before[start+1:end]), before[:start]
	}
	slices.Reverse(removed)
	return removed
}

const removedShown = 5

func describeRemoval(removed []string) string {
	text := ", which drops '" + strings.Join(removed[:min(len(removed), removedShown)], "' '") + "'"
	if len(removed) > removedShown {
		text += " and " + strconv.Itoa(len(removed)-removedShown) + " more"
	}
	return text
}

func commonEnds(a, b string) (start, end int) {
	size := min(len(a), len(b))
	for _, step := range [...]int{64, 1} {
		for start+step <= size && a[start:start+step] == b[start:start+step] {
			start += step
		}
	}
	for start+end < size && a[len(a)-1-end] == b[len(b)-1-end] {
		end++
	}
	return start, end
}

const stateBytesShown = 400

func (d *disk) describe() string {
	state := codec.AppendShortened(make([]byte, 0, 128), strings.TrimSuffix(codec.WithoutTags(d.state), " "))
	if len(state) > stateBytesShown {
		state = append(append(state[:stateBytesShown/8], "..."...), state[len(state)-stateBytesShown/4:]...)
	}
	if index, _, ok := strings.Cut(d.snapshot, " ["); ok {
		return "(" + string(state) + ") with Snapshot(" + index + ")"
	}
	return "(" + string(state) + ")"
}

func (d *disk) describeAtStart() string {
	if d.whole == "" {
		return ""
	}
	return " after persist" + d.describe()
}
