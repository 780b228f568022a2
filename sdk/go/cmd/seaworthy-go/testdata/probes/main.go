// Command probes is a system without clients. Each node runs the probe that the first argument names.
package main

import (
	"os"
	"time"

	"seaworthy/go/deterministic"
	"seaworthy/go/seaworthy"
)

type probe struct {
	*seaworthy.Node
	onMessage func()
}

var probes = map[string]func(*probe){}

func (p *probe) OnMessage(seaworthy.Message) { p.onMessage() }

// exchange makes all nodes send messages to each other.
func (p *probe) exchange(onMessage func()) {
	p.onMessage = onMessage
	for {
		time.Sleep(p.Settings.HeartbeatInterval)
		for _, peer := range p.Peers {
			p.Send(peer, "Ping", nil)
		}
	}
}

func main() {
	if os.Args[1] == "raft" {
		serveRaft()
		return
	}
	outside := make(chan int)
	system := seaworthy.System{Name: "probes", NoClients: true}
	deterministic.Serve(system, deterministic.Options{}, func(node *seaworthy.Node, _ seaworthy.Start) *probe {
		p := &probe{Node: node, onMessage: func() {}}
		probes["shared-channel"] = func(*probe) { <-outside }
		go probes[os.Args[1]](p)
		return p
	})
}
