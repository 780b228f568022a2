// A store on hashicorp/raft, with its TCP transport, its log in bbolt, and its snapshots in files. Clients use HTTP.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"time"

	"github.com/hashicorp/raft"
	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

func main() {
	server.Serve(server.Server{
		System: seaworthy.System{
			Name: "hashicorp/raft", Guarantee: seaworthy.Linearizability, ClusterSizes: []int{1, 3, 5},
			Timeouts: seaworthy.Timeouts{
				HeartbeatInterval: 100 * time.Millisecond, ElectionTimeoutMin: time.Second, ElectionTimeoutMax: 2 * time.Second,
			},
			Features: []string{"minority_down"},
			// bbolt has no checksums for its data.
			UnsupportedFaults: []string{"corrupt_disk"},
		},
		Start: func(h *server.Host) {
			var founders []raft.Server
			for _, node := range h.Nodes {
				founders = append(founders, raft.Server{ID: raft.ServerID(node.Name), Address: raft.ServerAddress(node.Address(7000))})
			}
			s, err := open("/data", founders[h.ID-1], founders)
			if err != nil {
				log.Fatal(err)
			}
			h.WatchLeader(func() bool { return s.raft.State() == raft.Leader })
			log.Fatal(http.ListenAndServe(":80", s))
		},
		Perform: perform,
	})
}

var client = http.Client{Timeout: 5 * time.Second}

func perform(c *server.Client, op server.Operation) (any, error) {
	response, err := client.Post(fmt.Sprintf("http://%s/%s?%s", op.Node.Name, op.Key, op.Value), "", nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	value, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return nil, err
	case response.StatusCode == http.StatusMisdirectedRequest:
		return nil, server.ErrRefused
	case response.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s: %s", response.Status, value)
	}
	c.Fact("entry "+response.Header.Get("Index"), op.Key+"="+string(value))
	return value, nil
}
