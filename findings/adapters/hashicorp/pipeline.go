package main

import (
	"time"

	"github.com/hashicorp/raft"
)

// pipeline implements raft.AppendPipeline. It is one connection: the follower serves its requests in order, and none
// after one that is lost.
type pipeline struct {
	transport *transport
	to        raft.ServerID
	lastCall  uint64 // 0 before the first request.
	sent      chan *pipelinedCall
	done      chan raft.AppendFuture
	closed    chan struct{}
}

// pipelinedCall implements raft.AppendFuture. The library gets it from the Consumer, when it is complete.
type pipelinedCall struct {
	number  uint64
	start   time.Time
	request *raft.AppendEntriesRequest
	reply   *raft.AppendEntriesResponse
	err     error
}

// callID names a call of another node.
type callID struct{ from, number uint64 }

func (c *pipelinedCall) Error() error                          { return c.err }
func (c *pipelinedCall) Start() time.Time                      { return c.start }
func (c *pipelinedCall) Request() *raft.AppendEntriesRequest   { return c.request }
func (c *pipelinedCall) Response() *raft.AppendEntriesResponse { return c.reply }

// AppendEntriesPipeline takes max_inflight_messages as the library's NetworkTransport takes MaxRPCsInFlight.
func (t *transport) AppendEntriesPipeline(to raft.ServerID, _ raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.window < 2 {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	p := &pipeline{
		transport: t,
		to:        to,
		// One more call waits for its reply, and one for a place here.
		sent:   make(chan *pipelinedCall, min(t.window, windowMax)-2),
		done:   make(chan raft.AppendFuture),
		closed: make(chan struct{}),
	}
	go p.passReplies()
	return p, nil
}

// windowMax limits the memory of a pipeline.
const windowMax = 128

func (p *pipeline) AppendEntries(
	request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	t := p.transport
	if !t.node.mayReplicateIn(request.Term) {
		return nil, raft.ErrLeadershipLost
	}
	call := &pipelinedCall{number: t.beginCall(), start: time.Now(), request: request, reply: reply}
	if p.lastCall == 0 {
		p.lastCall = call.number
	}
	t.sendRequest(p.to, envelope{call: call.number, follows: p.lastCall}, request)
	p.lastCall = call.number
	select {
	case p.sent <- call:
		return call, nil
	case <-t.closed:
		return nil, raft.ErrTransportShutdown
	}
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.done }

func (p *pipeline) Close() error {
	close(p.closed)
	return nil
}

// passReplies goes on after a failed call, when the library no longer takes any: it may still be waiting to send.
func (p *pipeline) passReplies() {
	t, isTaken := p.transport, true
	for {
		select {
		case call := <-p.sent:
			if !isTaken {
				delete(t.replies, call.number)
				continue
			}
			if call.err = t.awaitReply(call.number, call.reply); call.err == nil {
				t.noteAcknowledgement(p.to, call.request, call.reply)
			}
			isTaken = call.reply.Success && call.reply.Term <= call.request.Term
			select {
			case p.done <- call:
			case <-p.closed:
			case <-t.closed:
			}
		case <-p.closed:
			return
		case <-t.closed:
			return
		}
	}
}

// awaitTurn waits until the request before this one in its pipeline is served. It returns false if the node has stopped.
func (t *transport) awaitTurn(from uint64, request envelope) bool {
	if request.follows == request.call {
		return true
	}
	previous := callID{from, request.follows}
	select {
	case <-t.servedSignal(previous):
		delete(t.served, previous)
		return true
	case <-t.closed:
		return false
	}
}

// servedSignal returns a channel that is closed once this call of a pipeline is served.
func (t *transport) servedSignal(call callID) chan struct{} {
	if t.served[call] == nil {
		t.served[call] = make(chan struct{})
	}
	return t.served[call]
}
