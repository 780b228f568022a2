// hashicorp/memberlist with its own UDP and TCP. Every node must come to list all nodes, with their latest metadata.
package main

import (
	"crypto/rand"
	"log"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

// metadata is new at each start.
type metadata []byte

func (m metadata) NodeMeta(int) []byte           { return m }
func (metadata) NotifyMsg([]byte)                {}
func (metadata) GetBroadcasts(int, int) [][]byte { return nil }
func (metadata) LocalState(bool) []byte          { return nil }
func (metadata) MergeRemoteState([]byte, bool)   {}

func main() {
	server.Serve(server.Server{
		System: seaworthy.System{
			Name: "memberlist", Guarantee: seaworthy.Convergence, NoClients: true,
			Timeouts: seaworthy.Timeouts{
				HeartbeatInterval: 200 * time.Millisecond, ElectionTimeoutMin: 4 * time.Second, ElectionTimeoutMax: 8 * time.Second,
			},
		},
		Start: start,
	})
}

func start(h *server.Host) {
	config := memberlist.DefaultLANConfig()
	config.BindAddr, config.Delegate = h.IP, metadata(rand.Text()[:4])
	config.EnableCompression = false // It would take most of the time.
	list, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	h.WatchValue(func() any {
		var members []string
		for _, member := range list.Members() {
			members = append(members, member.Name+"="+string(member.Meta))
		}
		slices.Sort(members)
		return members
	})
	// The library leaves it to its user to join again after a partition.
	for ; ; time.Sleep(5 * time.Second) {
		for _, peer := range h.Peers {
			if !slices.ContainsFunc(list.Members(), func(member *memberlist.Node) bool { return member.Name == peer.Name }) {
				go list.Join([]string{peer.IP})
			}
		}
	}
}
