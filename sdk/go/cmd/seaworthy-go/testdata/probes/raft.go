package main

import (
	"time"

	"seaworthy/go/deterministic"
	"seaworthy/go/seaworthy"
)

// slowRaft is only as much of a Raft as a transcript needs. Each handler blocks.
type slowRaft struct{ *seaworthy.RaftNode }

func (r slowRaft) OnPropose([]byte) {}

func (r slowRaft) OnCampaign() {
	time.Sleep(time.Millisecond)
	r.Term++
	r.WriteTerm(r.Term, r.ID)
}

func (r slowRaft) OnMessage(message seaworthy.Message) {
	if message.Kind == "Slow" {
		time.Sleep(time.Millisecond)
	}
	r.Note(message.Kind)
}

func serveRaft() {
	system := seaworthy.System{Name: "slow", Assumes: []string{"ordered_links"}}
	deterministic.ServeRaft(system, deterministic.Options{}, func(node *seaworthy.RaftNode, _ seaworthy.RaftStart) slowRaft {
		return slowRaft{node}
	})
}
