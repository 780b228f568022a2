//go:build go1.27

package maelstrom

import (
	"encoding/json"
	"fmt"
	"slices"

	"seaworthy/go/seaworthy"
)

// set is the workload broadcast or g-set. As in Maelstrom, the elements are 0, 1, 2, and so on.
type set struct {
	hub                    *hub
	add, element, elements string // The words of the workload.
	hasTopology            bool
	count                  int
	acknowledged           []int
}

func (s *set) declare(system *seaworthy.System) {
	system.Guarantee, system.Commands = seaworthy.Convergence, []seaworthy.Command{{"type": s.add}, {"type": "read"}}
	system.Roles[0].NoState = true
}

func (s *set) showBlank(node *seaworthy.Node) {
	node.ShowValue([]int{})
	node.ShowVersions(nil)
}

func (s *set) keysOfReply(kind string) []string { return keyOfRead(kind, s.elements) }

func (s *set) begin(o operation) {
	if o.command.kind() == "read" {
		o.call("read", fields{}, func(reply body) { o.answer(s.elementsOf(o.member, reply)) })
		return
	}
	element := s.count
	s.count++
	o.call(s.add, fields{s.element: element}, func(body) {
		s.acknowledged = append(s.acknowledged, element)
		o.answer(fmt.Sprint(s.element, " ", element), seaworthy.WithVersions(versionsOf(element)))
	})
}

func (s *set) onFinalRead(m *member, reply body) (_ finalValue, mistake string) {
	elements := s.elementsOf(m, reply)
	for _, element := range s.acknowledged {
		if _, isRead := slices.BinarySearch(elements, element); !isRead {
			mistake = fmt.Sprint("lacks the acknowledged ", s.element, " ", element)
			break
		}
	}
	return finalValue{encode(elements), versionsOf(elements...)}, mistake
}

func (s *set) elementsOf(m *member, reply body) []int {
	var elements []int
	if json.Unmarshal(reply[s.elements], &elements) != nil {
		s.hub.reject(m, "read", reply, s.elements+" must be a list of whole numbers")
	}
	for _, element := range elements {
		if element < 0 || s.count <= element {
			s.hub.reject(m, "read", reply, fmt.Sprint("no client has sent ", element))
		}
	}
	slices.Sort(elements)
	return append([]int{}, slices.Compact(elements)...)
}

func versionsOf(elements ...int) map[string]int {
	versions := map[string]int{}
	for _, element := range elements {
		versions[fmt.Sprint(element)] = 1
	}
	return versions
}
