//go:build go1.27

package seaworthy

import "fmt"

// Handler is your code for one node, from a start to its crash. With clients, it is also a [RequestHandler].
// It may be a [TimeoutHandler], a [PersistedHandler], an [Observer] and a [Closer].
type Handler interface {
	OnMessage(message Message)
}

// RequestHandler answers the clients of a [Node].
type RequestHandler interface {
	// OnRequest gets a command. Pass its token to [Node.Reply] or [Node.Refuse], in this step or a later one.
	OnRequest(request Request)
}

// TimeoutHandler is needed for [BaseNode.SetDeadline].
type TimeoutHandler interface {
	// OnTimeout is called once when the deadline has passed, after the timers that are due.
	OnTimeout()
}

// PersistedHandler is for the feature "persisted".
type PersistedHandler interface {
	// OnPersisted says that the first count records since the start are durable.
	OnPersisted(count int)
}

// Observer is a handler that shows its state.
type Observer interface {
	// Observe is called at the end of each step. It is the place for the Show methods, and for [BaseNode.Unmet].
	Observe()
}

// Closer is a handler with something that the garbage collector cannot release.
type Closer interface {
	// Close is called some time after the crash or the end of the run. The Close of an io.Closer is called too.
	Close()
}

// RaftHandler is the [Handler] of a [RaftNode]. Features need further interfaces, such as [ReadHandler].
type RaftHandler interface {
	Handler
	// OnPropose gives the leader a client's request. It appends it in this step, or drops it.
	OnPropose(data []byte)
	// OnCampaign acts as if the election timeout had passed.
	OnCampaign()
}

// ReadHandler is for the feature "reads".
type ReadHandler interface {
	// OnRead asks for [RaftNode.ConfirmRead], in this step or a later one.
	OnRead(id string)
}

// SnapshotHandler is for the feature "snapshots".
type SnapshotHandler interface {
	// OnSnapshot gets the state after all applied entries, for [RaftNode.WriteSnapshot].
	OnSnapshot(snapshot Snapshot)
}

// TransferHandler is for the feature "transfers".
type TransferHandler interface {
	// OnTransfer asks the leader to make another node the leader.
	OnTransfer(to uint64)
}

// StepDownHandler is for the feature "step_down".
type StepDownHandler interface {
	// OnStepDown asks the leader to become a follower.
	OnStepDown()
}

// MembershipHandler is for the feature "membership_changes".
type MembershipHandler interface {
	// OnChangeMembership is called until [RaftNode.ShowMembership] has the result.
	OnChangeMembership(changes []Change)
}

func handlerAs[Interface any](handler Handler, method string) Interface {
	converted, ok := handler.(Interface)
	if !ok {
		panic(fmt.Sprintf("%T needs the method %s", handler, method))
	}
	return converted
}
