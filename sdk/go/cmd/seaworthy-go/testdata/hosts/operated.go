//go:build linux

package main

import (
	"fmt"
	"net"

	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

// operatedServer has the same value on all nodes, until the operator connects to one. Its last node leads.
func operatedServer() server.Server {
	return server.Server{
		System: seaworthy.System{Name: "operated", Guarantee: seaworthy.Convergence, NoClients: true},
		Start: func(h *server.Host) {
			value := "unset"
			h.WatchValue(func() any { return value })
			h.WatchLeader(func() bool { return h.ID == len(h.Nodes) })
			connection := must(must(net.Listen("tcp", h.Address(80))).Accept())
			value = fmt.Sprint(h.Name, " is set by ", connection.RemoteAddr().(*net.TCPAddr).IP)
			h.Note(value)
		},
		OperatorCommands: map[string]func(*server.Client, server.Node) error{
			"set": func(_ *server.Client, node server.Node) error {
				_, err := net.Dial("tcp", node.Address(80))
				return err
			},
		},
	}
}
