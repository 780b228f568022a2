package libraryalone

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// loneNode is node 1 of the voters 1, 2 and 3, with one entry of term 1. The test speaks for the other two.
type loneNode struct {
	*raft.Raft
	*raft.InmemTransport
	store    *crashingStore
	requests chan raft.RPC
	fastPath func(raft.RPC)
	// Each value grants one of its requests.
	preVotes, votes chan struct{}
}

// crashingStore loses the write of a vote's candidate if the node has crashed before it.
type crashingStore struct {
	*raft.InmemStore
	crashed bool
}

func (s *crashingStore) Set(key, value []byte) error {
	if s.crashed {
		return errLost
	}
	return s.InmemStore.Set(key, value)
}

func runAlone(t *testing.T, test func(*loneNode)) {
	synctest.Test(t, func(*testing.T) {
		_, memory := raft.NewInmemTransport("1")
		n := &loneNode{InmemTransport: memory, store: &crashingStore{InmemStore: raft.NewInmemStore()}}
		n.requests, n.preVotes, n.votes = make(chan raft.RPC), make(chan struct{}), make(chan struct{})
		n.start()
		wait(n.BootstrapCluster(raft.Configuration{Servers: founders}))
		test(n)
		close(n.preVotes)
		close(n.votes)
		wait(n.Shutdown())
	})
}

func (n *loneNode) start() {
	config := raft.DefaultConfig()
	config.LocalID, config.Logger = "1", hclog.NewNullLogger()
	var err error
	n.Raft, err = raft.NewRaft(config, &counter{}, n.store, n.store, raft.NewInmemSnapshotStore(), n)
	check(err)
}

func (n *loneNode) awaitCampaign() {
	for n.State() != raft.Candidate {
		sleep(time.Millisecond)
	}
}

// receive passes a request to the main loop, and returns the reply.
func (n *loneNode) receive(request any) any {
	replied := make(chan raft.RPCResponse, 1)
	n.requests <- raft.RPC{Command: request, RespChan: replied}
	return (<-replied).Response
}

func grant(requests chan struct{}) {
	requests <- struct{}{}
	synctest.Wait()
}

func from(id string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

func (n *loneNode) Consumer() <-chan raft.RPC { return n.requests }

func (n *loneNode) SetHeartbeatHandler(fastPath func(raft.RPC)) { n.fastPath = fastPath }

func (n *loneNode) RequestPreVote(
	_ raft.ServerID, _ raft.ServerAddress, request *raft.RequestPreVoteRequest, reply *raft.RequestPreVoteResponse,
) error {
	_, reply.Granted = <-n.preVotes
	reply.Term = request.Term
	return nil
}

func (n *loneNode) RequestVote(
	_ raft.ServerID, _ raft.ServerAddress, request *raft.RequestVoteRequest, reply *raft.RequestVoteResponse,
) error {
	_, reply.Granted = <-n.votes
	reply.Term = request.Term
	return nil
}
