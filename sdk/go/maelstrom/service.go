//go:build go1.27

package maelstrom

import (
	"fmt"
	"slices"

	"seaworthy/go/seaworthy"
)

const sequentialKV, linearizableKV = "seq-kv", "lin-kv"

// How many states of seq-kv can be seen, as in Maelstrom.
const versionsKept = 32

// service is a sequentially consistent store. If only its last state can be seen, it is linearizable.
type service struct {
	visible int
	version int // The number of updates.
	updates map[string][]update
	seen    map[string]int // The version that each client has reached.
}

type update struct {
	version int
	value   string
}

func newService(visible int) *service {
	return &service{visible: visible, updates: map[string][]update{}, seen: map[string]int{}}
}

// answer may use an old state, if the client has seen no later one and the request changes nothing in it. The age of a
// state is the number of updates since.
func (s *service) answer(client string, request body, chooseAge func(ageMax int) int) (reply fields, age int) {
	key := canonical(request["key"])
	age = chooseAge(min(s.version-s.seen[client], s.visible-1))
	before := s.valueAt(key, s.version-age)
	reply, after := apply(request, before)
	if after != before {
		reply, after = apply(request, s.valueAt(key, s.version))
		s.version, age = s.version+1, 0
		s.updates[key] = append(s.updates[key], update{s.version, after})
	}
	s.seen[client] = s.version - age
	return reply, age
}

// valueAt returns canonical JSON, or "" if the key does not exist.
func (s *service) valueAt(key string, version int) string {
	for _, update := range slices.Backward(s.updates[key]) {
		if update.version <= version {
			return update.value
		}
	}
	return ""
}

// apply returns the reply or nil, and the value afterwards. Some solutions compare the texts of errors.
func apply(request body, value string) (fields, string) {
	fail := func(code int, text string) (fields, string) {
		return fields{"type": "error", "code": code, "text": text}, value
	}
	switch kind := request.kind(); {
	case kind == "write":
		return fields{"type": "write_ok"}, canonical(request["value"])
	case kind != "read" && kind != "cas":
		return nil, value
	case value == "" && (kind == "read" || slices.Contains([]string{"", "null", "false"}, string(request["create_if_not_exists"]))):
		return fail(keyDoesNotExist, "key does not exist")
	case kind == "read":
		return fields{"type": "read_ok", "value": seaworthy.Value(value)}, value
	case value != "" && value != canonical(request["from"]):
		return fail(preconditionFailed, fmt.Sprintf("current value %s is not %s", value, request["from"]))
	}
	return fields{"type": "cas_ok"}, canonical(request["to"])
}
