// A program against the released package protocol. Its literals have no keys, so that no struct can change.
package main

import (
	"fmt"

	p "seaworthy/go/protocol"
)

var (
	members = p.Membership{[]uint64{1}, []uint64{}, []uint64{}, []uint64{}, false}
	entries = []p.Entry{{1, p.Hex{0xab}, &members}}
	number  = new(uint64)
	message = p.Message{2, "A", 1, true, number, number, new(bool), 0, 0, 0, new(bool), 0, []byte{}}
	record  = p.Record{"append", 0, 0, 0, 1, entries, p.Hex{}, number, &members, []uint64{}}

	_ = p.Output{
		"leader", 1, 1, 1, 0, number, p.Micros(1), []p.Record{record}, true, []p.Message{message},
		[]p.Follower{{2, 0, 1}}, &members, []p.Read{{"9f", 1}}, true,
	}
	_ = p.Input{
		"start", 0, 1, 0, 7, []string{}, p.Settings{1, 2, 3, 4, 5, true, true}, 0, 0, p.Snapshot{EntryID: p.EntryID{0, 0}},
		p.EntryID{}, entries, []uint64{}, 0, members, 0, 0, p.Hex{}, 0, message, 0, "", 0, []p.Change{{1, "voter"}},
	}
	serve func(p.System, func(*p.Input) p.Node) error = p.Serve
)

type node struct{ start *p.Input }

func (n node) Step(in *p.Input) []p.Output {
	if in.Type == "campaign" {
		panic("no campaign")
	}
	return []p.Output{{Role: "follower", Term: n.start.Term}}
}

func (node) Stop() {}

func main() {
	system := p.System{0, "released", nil, nil, 0, nil, "", nil, false}
	fmt.Println(serve(system, func(start *p.Input) p.Node { return node{start} }))
}
