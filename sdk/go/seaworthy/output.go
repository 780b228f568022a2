//go:build go1.27

package seaworthy

import "strconv"

// output collects the effects of a step as JSON. A list lacks its brackets, and has a comma before each item.
type output [len(outputKeys)][]byte

const (
	listWrites = iota
	listSends
	listReplies
	listReads
	listFollowers
	listMarks
	listAsked
	listFacts
	listUnmet
	listNotes
	fieldAtomic // The first that is no list.
	fieldStateText
	fieldShownTerm
	fieldValue
	fieldVersions
	fieldWantsSnapshot
	fieldApplied
	fieldMembership
)

var outputKeys = [...]string{
	listWrites: "writes", listSends: "sends", listReplies: "replies", listReads: "reads", listFollowers: "followers",
	listMarks: "marks", listAsked: "asked", listFacts: "facts", listUnmet: "unmet", listNotes: "notes",
	fieldAtomic: "atomic", fieldStateText: "state_text", fieldValue: "value", fieldVersions: "versions",
	fieldWantsSnapshot: "wants_snapshot", fieldApplied: "applied", fieldMembership: "membership", fieldShownTerm: "shown_term",
}

// item begins an object in a list. It counts only if the result is stored there, so a panic leaves the list valid.
func (o *output) item(list int) objectWriter {
	return append(o[list], ",{"...)
}

func (o *output) addText(list int, text string) {
	o[list] = appendText(append(o[list], ','), text)
}

// moveTo writes the fields, and empties the output.
func (o *output) moveTo(w objectWriter) objectWriter {
	for i, text := range o {
		switch {
		case len(text) == 0:
			continue
		case i < fieldAtomic:
			text[0] = '['
			w = append(w.json(outputKeys[i], text), ']')
		default:
			w = w.json(outputKeys[i], text)
		}
		o[i] = text[:0]
	}
	return w
}

// objectWriter is JSON that ends inside of an object.
type objectWriter []byte

func (w objectWriter) key(key string) objectWriter {
	if w[len(w)-1] != '{' {
		w = append(w, ',')
	}
	return append(append(append(w, '"'), key...), '"', ':')
}

func (w objectWriter) json(key string, text []byte) objectWriter {
	return append(w.key(key), text...)
}

func (w objectWriter) text(key, text string) objectWriter {
	return appendText(w.key(key), text)
}

func (w objectWriter) number(key string, number uint64) objectWriter {
	return strconv.AppendUint(w.key(key), number, 10)
}

func (w objectWriter) unlessZero(key string, number uint64) objectWriter {
	if number == 0 {
		return w
	}
	return w.number(key, number)
}

func (w objectWriter) flag(key string, isSet bool) objectWriter {
	if !isSet {
		return w
	}
	return append(w.key(key), "true"...)
}

func (w objectWriter) end() []byte {
	return append(w, '}')
}

func appendText(b []byte, text string) []byte {
	if !isPlain(text) {
		return append(b, encode(text)...)
	}
	return append(append(append(b, '"'), text...), '"')
}

// isPlain reports whether JSON needs no escapes for a text.
func isPlain(text string) bool {
	for i := range len(text) {
		if c := text[i]; c < ' ' || '~' < c || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}
