//go:build go1.27

package maelstrom

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Maelstrom's schemas are closed: an object may have no key that they do not name.

// parseLine reads a line of stdout. The rule is empty unless Maelstrom refuses it.
func parseLine(text []byte) (message line, brokenRule string) {
	var envelope body
	if json.Unmarshal(text, &envelope) != nil || !strings.HasPrefix(string(envelope["body"]), "{") {
		return message, "print to stderr instead"
	}
	message.Body = envelope["body"]
	if json.Unmarshal(envelope["src"], &message.Src) != nil || json.Unmarshal(envelope["dest"], &message.Dest) != nil {
		return message, "it must have the strings src and dest"
	}
	return message, envelope.brokenRule("id", "src", "dest", "body")
}

// brokenRuleOfReply takes the keys that the reply to a request must have, besides those of all replies.
func (b body) brokenRuleOfReply(kind string, keys []string) string {
	if b.kind() != kind+"_ok" {
		return "the type must be " + kind + "_ok"
	} else if kind == "init" { // It has no schema.
		return ""
	}
	return b.brokenRule("msg_id", append([]string{"type", "in_reply_to"}, keys...)...)
}

func (b body) brokenRule(optionalNumber string, required ...string) string {
	for _, key := range required {
		if b[key] == nil {
			return "it must have the key " + key
		}
	}
	if _, isNumber := b.number(optionalNumber); b[optionalNumber] != nil && !isNumber {
		return optionalNumber + " must be a whole number"
	}
	if len(b) == len(required) {
		return ""
	}
	for _, key := range slices.Sorted(maps.Keys(b)) {
		if key != optionalNumber && !slices.Contains(required, key) {
			return fmt.Sprintf("Maelstrom does not allow the key %q in it", key)
		}
	}
	return ""
}
