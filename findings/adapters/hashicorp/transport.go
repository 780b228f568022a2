package main

import (
	"bytes"
	"io"
	"os"
	"runtime"
	"time"

	"github.com/hashicorp/raft"

	"seaworthy/go/protocol"
)

// transport implements raft.Transport. A call is two messages, and fails after a timeout if one of them is lost.
type transport struct {
	node     *node
	timeout  time.Duration
	requests chan raft.RPC
	fastPath func(raft.RPC)
	serving  chan struct{} // Holds a value while a request is being served.
	closed   chan struct{}
	lastCall uint64
	replies  map[uint64]chan []byte // By the number of the call.

	window int                      // How many calls of a pipeline may wait for their replies.
	served map[callID]chan struct{} // See servedSignal.

	acknowledged map[uint64]acknowledgement // The last one of each follower.
}

type acknowledgement struct{ term, index uint64 }

func newTransport(start *protocol.Input, n *node) *transport {
	return &transport{
		node:     n,
		timeout:  duration(start.Settings.ElectionTimeoutMax),
		requests: make(chan raft.RPC),
		serving:  make(chan struct{}, 1),
		closed:   make(chan struct{}),
		// A reply to a call from before a crash must not match a new call.
		lastCall:     start.Seed << 32,
		replies:      map[uint64]chan []byte{},
		window:       start.Settings.MaxInflightMessages,
		served:       map[callID]chan struct{}{},
		acknowledged: map[uint64]acknowledgement{},
	}
}

func (t *transport) Consumer() <-chan raft.RPC { return t.requests }

func (t *transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.node.config.LocalID) }

func (*transport) EncodePeer(_ raft.ServerID, peer raft.ServerAddress) []byte { return []byte(peer) }

func (*transport) DecodePeer(peer []byte) raft.ServerAddress { return raft.ServerAddress(peer) }

func (t *transport) SetHeartbeatHandler(fastPath func(raft.RPC)) { t.fastPath = fastPath }

func (t *transport) AppendEntries(
	to raft.ServerID, _ raft.ServerAddress, request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse,
) error {
	if !t.node.mayReplicateIn(request.Term) {
		return raft.ErrLeadershipLost
	}
	err := t.call(to, request, reply)
	if err == nil {
		t.noteAcknowledgement(to, request, reply)
	}
	return err
}

func (t *transport) noteAcknowledgement(to raft.ServerID, request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) {
	if reply.Success && lastIndex(request) > 0 {
		t.acknowledged[nodeID(to)] = acknowledgement{request.Term, lastIndex(request)}
	}
}

func (t *transport) RequestVote(
	to raft.ServerID, _ raft.ServerAddress, request *raft.RequestVoteRequest, reply *raft.RequestVoteResponse,
) error {
	// The library asks while it writes its own vote. That is safe, because its term is durable, but the checkers take a
	// request for that vote.
	for s := t.node.storage; (s.isBlocked() || s.isWritingVote) && s.term == request.Term; {
		<-s.progress
	}
	// Meanwhile a leader may have replaced the end of the log, which the request names. Then it counts as lost.
	if s := t.node.storage; s.snapshot.meta.Index < request.LastLogIndex && !s.hasEntry(request.LastLogIndex, request.LastLogTerm) {
		return os.ErrDeadlineExceeded
	}
	return t.call(to, request, reply)
}

func (t *transport) RequestPreVote(
	to raft.ServerID, _ raft.ServerAddress, request *raft.RequestPreVoteRequest, reply *raft.RequestPreVoteResponse,
) error {
	t.node.asksForPreVotes = true
	return t.call(to, request, reply)
}

func (t *transport) InstallSnapshot(
	to raft.ServerID, _ raft.ServerAddress, request *raft.InstallSnapshotRequest, reply *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	if !t.node.mayReplicateIn(request.Term) {
		return raft.ErrLeadershipLost
	}
	return t.call(to, &snapshotRequest{*request, must(io.ReadAll(data))}, reply)
}

func (t *transport) TimeoutNow(
	to raft.ServerID, _ raft.ServerAddress, request *raft.TimeoutNowRequest, reply *raft.TimeoutNowResponse,
) error {
	if !t.node.mayReplicateIn(t.node.lastTransferTerm) {
		return raft.ErrLeadershipLost
	}
	return t.call(to, request, reply)
}

func (t *transport) call(to raft.ServerID, request, reply any) error {
	call := t.beginCall()
	t.sendRequest(to, envelope{call: call}, request)
	return t.awaitReply(call, reply)
}

// beginCall returns the number of a new call.
func (t *transport) beginCall() uint64 {
	t.lastCall++
	t.replies[t.lastCall] = make(chan []byte, 1)
	return t.lastCall
}

func (t *transport) sendRequest(to raft.ServerID, head envelope, request any) {
	t.send(nodeID(to), describeRequest(request, t.node.storage.term), encode(head, request))
}

func (t *transport) awaitReply(call uint64, reply any) error {
	defer delete(t.replies, call)
	select {
	case body := <-t.replies[call]:
		decode(body, reply)
		return nil
	case <-time.After(t.timeout):
		return os.ErrDeadlineExceeded
	case <-t.closed:
		return raft.ErrTransportShutdown
	}
}

func (t *transport) receive(from uint64, message protocol.Message) {
	head := decodeEnvelope(message.Body)
	request := newRequest(message.Type)
	if request == nil {
		if replied, ok := t.replies[head.call]; ok {
			replied <- message.Body
		}
		return
	}
	decode(message.Body, request)
	if head.follows != 0 {
		if !t.awaitTurn(from, head) {
			return
		}
		defer close(t.servedSignal(callID{from, head.call}))
	}
	reply := t.serve(request)
	t.send(from, describeReply(request, reply), encode(envelope{call: head.call}, reply))
}

// serve passes a heartbeat to the fast path, as the library's NetworkTransport does. Other requests take turns, so that
// the workarounds see the state in which the library will get each.
func (t *transport) serve(request any) any {
	if r, ok := request.(*raft.AppendEntriesRequest); ok && isHeartbeat(r) && t.node.mayTakeFastPath(r) {
		replied := make(chan raft.RPCResponse, 1)
		t.fastPath(raft.RPC{Command: r, RespChan: replied})
		return t.await(replied)
	}
	t.serving <- struct{}{}
	defer func() { <-t.serving }()
	return t.node.serve(request)
}

func isHeartbeat(request *raft.AppendEntriesRequest) bool {
	return lastIndex(request) == 0 && request.LeaderCommitIndex == 0
}

// deliver passes a request to the library, and waits for the reply.
func (t *transport) deliver(request any) any {
	replied := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: request, RespChan: replied}
	if snapshot, ok := request.(*snapshotRequest); ok {
		rpc.Command, rpc.Reader = &snapshot.InstallSnapshotRequest, bytes.NewReader(snapshot.Data)
	}
	select {
	case t.requests <- rpc:
	case <-t.closed:
	}
	return t.await(replied)
}

// await ends its goroutine if the node has stopped.
func (t *transport) await(replied chan raft.RPCResponse) any {
	select {
	case reply := <-replied:
		if reply.Error != raft.ErrRaftShutdown {
			return must(reply.Response, reply.Error)
		}
	case <-t.closed:
	}
	runtime.Goexit()
	return nil
}

func (t *transport) send(to uint64, message protocol.Message, body []byte) {
	message.To, message.Body = to, body
	message.Early = t.node.storage.lastUnawaited <= t.node.storage.durable || t.node.hasBug(sendsEarly)
	t.node.output.Sends = append(t.node.output.Sends, message)
}
