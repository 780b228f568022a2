// Package libraryalone reproduces the findings about hashicorp/raft without Seaworthy, on the ordinary Go runtime and in
// the virtual time of testing/synctest. Each test passes as long as the library behaves as the finding says.
package libraryalone

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

var errLost = errors.New("lost")

var founders = []raft.Server{{ID: "1", Address: "1"}, {ID: "2", Address: "2"}, {ID: "3", Address: "3"}}

// call is a request on its way. deliver passes it to the receiver and waits for the reply.
type call struct {
	from, to raft.ServerID
	request  any
	deliver  func() error
}

func (c call) hasEntries() bool {
	request, ok := c.request.(*raft.AppendEntriesRequest)
	return ok && len(request.Entries) > 0
}

func is[Request any](c call) bool {
	_, ok := c.request.(*Request)
	return ok
}

type node struct {
	*raft.Raft
	applied counter
	memory  *raft.InmemTransport
}

type cluster struct {
	nodes   map[raft.ServerID]*node
	network atomic.Pointer[func(call) error]
	// The only node to which replication is pipelined, if any.
	pipelineTo atomic.Value
}

// run starts the voters 1, 2 and 3, and the nodes 4 and 5, which are no members yet. It calls test when node 1 leads.
// The other nodes have long timeouts, so that chance does not choose the leader.
func run(t *testing.T, test func(*cluster)) {
	synctest.Test(t, func(*testing.T) {
		c := &cluster{nodes: map[raft.ServerID]*node{}}
		c.heal()
		// Time stops when this function returns, and calls that are under way need it to fail.
		defer sleep(time.Minute)
		var transports []*raft.InmemTransport
		for _, id := range []raft.ServerID{"1", "2", "3", "4", "5"} {
			address, memory := raft.NewInmemTransport(raft.ServerAddress(id))
			for _, other := range transports {
				memory.Connect(other.LocalAddr(), other)
				other.Connect(address, memory)
			}
			transports = append(transports, memory)
			c.nodes[id] = startNode(transport{memory, id, c})
			defer c.nodes[id].Shutdown()
		}
		wait(c.nodes["1"].BootstrapCluster(raft.Configuration{Servers: founders}))
		sleep(3 * time.Second)
		test(c)
	})
}

func startNode(t transport) *node {
	config := raft.DefaultConfig()
	config.LocalID, config.Logger = t.id, hclog.NewNullLogger()
	if t.id != "1" {
		config.HeartbeatTimeout, config.ElectionTimeout = time.Hour, time.Hour
	}
	n, store := &node{memory: t.InmemTransport}, raft.NewInmemStore()
	var err error
	n.Raft, err = raft.NewRaft(config, &n.applied, store, store, raft.NewInmemSnapshotStore(), t)
	check(err)
	return n
}

func (n *node) write() {
	wait(n.Apply(nil, 0))
}

func (n *node) setTimeout(timeout time.Duration) {
	config := n.ReloadableConfig()
	config.HeartbeatTimeout, config.ElectionTimeout = timeout, timeout
	check(n.ReloadConfig(config))
}

// compact takes a snapshot, and keeps no entries before it.
func (n *node) compact() {
	config := n.ReloadableConfig()
	config.TrailingLogs = 0
	check(n.ReloadConfig(config))
	wait(n.Snapshot())
}

func (c *cluster) intercept(network func(call) error) {
	c.network.Store(&network)
	synctest.Wait()
}

func (c *cluster) drop(isLost func(call) bool) {
	c.intercept(func(m call) error {
		if isLost(m) {
			return errLost
		}
		return m.deliver()
	})
}

// elect makes a node campaign as the target of a transfer does, so that the other voters do not protect their leader.
func (c *cluster) elect(id raft.ServerID) {
	request := raft.TimeoutNowRequest{RPCHeader: from("1")}
	check(c.nodes["1"].memory.TimeoutNow(id, raft.ServerAddress(id), &request, &raft.TimeoutNowResponse{}))
	synctest.Wait()
}

func (c *cluster) isolate(id raft.ServerID) {
	c.drop(func(m call) bool { return m.from == id || m.to == id })
}

func (c *cluster) heal() {
	c.drop(func(call) bool { return false })
}

// transport passes all calls through the network of the cluster.
type transport struct {
	*raft.InmemTransport
	id      raft.ServerID
	cluster *cluster
}

func (t transport) call(to raft.ServerID, request any, deliver func() error) error {
	return (*t.cluster.network.Load())(call{t.id, to, request, deliver})
}

func (t transport) AppendEntries(
	to raft.ServerID, address raft.ServerAddress, request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse,
) error {
	return t.call(to, request, func() error { return t.InmemTransport.AppendEntries(to, address, request, reply) })
}

func (t transport) RequestVote(
	to raft.ServerID, address raft.ServerAddress, request *raft.RequestVoteRequest, reply *raft.RequestVoteResponse,
) error {
	return t.call(to, request, func() error { return t.InmemTransport.RequestVote(to, address, request, reply) })
}

func (t transport) RequestPreVote(
	to raft.ServerID, address raft.ServerAddress, request *raft.RequestPreVoteRequest, reply *raft.RequestPreVoteResponse,
) error {
	return t.call(to, request, func() error { return t.InmemTransport.RequestPreVote(to, address, request, reply) })
}

func (t transport) TimeoutNow(
	to raft.ServerID, address raft.ServerAddress, request *raft.TimeoutNowRequest, reply *raft.TimeoutNowResponse,
) error {
	return t.call(to, request, func() error { return t.InmemTransport.TimeoutNow(to, address, request, reply) })
}

func (t transport) InstallSnapshot(
	to raft.ServerID, address raft.ServerAddress, request *raft.InstallSnapshotRequest, reply *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	return t.call(to, request, func() error { return t.InmemTransport.InstallSnapshot(to, address, request, reply, data) })
}

// counter is a state machine that counts its commands.
type counter struct{ atomic.Int64 }

func (c *counter) Apply(*raft.Log) any                 { return c.Add(1) }
func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return count(c.Load()), nil }

func (c *counter) Restore(snapshot io.ReadCloser) error {
	var value int64
	_, err := fmt.Fscan(snapshot, &value)
	c.Store(value)
	return err
}

type count int64

func (count) Release() {}

func (c count) Persist(sink raft.SnapshotSink) error {
	_, err := fmt.Fprint(sink, c)
	return err
}

// sleep lets virtual time pass, and returns when all nodes are idle.
func sleep(duration time.Duration) {
	time.Sleep(duration)
	synctest.Wait()
}

// wait returns when the future has succeeded and all nodes are idle.
func wait(future raft.Future) {
	check(future.Error())
	synctest.Wait()
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
