//go:build go1.27

package deterministic

import (
	"fmt"
	"reflect"

	"seaworthy/go/seaworthy"
)

// The methods of this file pass each input to the user's handler, in a goroutine of its own.

func (n *node) OnMessage(message seaworthy.Message) {
	n.Schedule(func() {
		if n.watch.messages.count++; n.watch.messages.count == 1 {
			n.watch.messages.since = n.bubble.now
		}
		if n.lastMessages != nil {
			previous, done := n.lastMessages[message.From], make(chan struct{})
			n.lastMessages[message.From] = done
			defer close(done)
			if previous != nil {
				<-previous
			}
		}
		n.handler.OnMessage(message)
		n.watch.messages.count = 0
	})
}

func (n *node) OnPersisted(count int) {
	n.Schedule(func() {
		if handler, ok := n.handler.(seaworthy.PersistedHandler); ok {
			handler.OnPersisted(count)
		}
	})
}

func (n *node) OnRequest(request seaworthy.Request) {
	n.Schedule(func() { handlerAs[seaworthy.RequestHandler](n).OnRequest(request) })
}

func (n *node) OnTimeout() {
	n.Schedule(func() { handlerAs[seaworthy.TimeoutHandler](n).OnTimeout() })
}

func (n *node) OnPropose(data []byte) {
	n.Schedule(func() { handlerAs[seaworthy.RaftHandler](n).OnPropose(data) })
}

func (n *node) OnCampaign() {
	n.Schedule(func() { handlerAs[seaworthy.RaftHandler](n).OnCampaign() })
}

func (n *node) OnRead(id string) {
	n.Schedule(func() { handlerAs[seaworthy.ReadHandler](n).OnRead(id) })
}

func (n *node) OnSnapshot(snapshot seaworthy.Snapshot) {
	n.Schedule(func() { handlerAs[seaworthy.SnapshotHandler](n).OnSnapshot(snapshot) })
}

func (n *node) OnTransfer(to uint64) {
	n.Schedule(func() { handlerAs[seaworthy.TransferHandler](n).OnTransfer(to) })
}

func (n *node) OnStepDown() {
	n.Schedule(func() { handlerAs[seaworthy.StepDownHandler](n).OnStepDown() })
}

func (n *node) OnChangeMembership(changes []seaworthy.Change) {
	n.Schedule(func() { handlerAs[seaworthy.MembershipHandler](n).OnChangeMembership(changes) })
}

func handlerAs[Interface any](n *node) Interface {
	converted, ok := n.handler.(Interface)
	if !ok {
		panic(fmt.Sprintf("%T needs the method %s", n.handler, reflect.TypeFor[Interface]().Method(0).Name))
	}
	return converted
}
