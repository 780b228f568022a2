//go:build go1.27

package server

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"
)

// Subscription asks for the entries of a [Log].
type Subscription struct {
	// Node is the node to ask.
	Node Node
	// From is the lowest position to deliver. It is 0 for the whole log.
	From int64
	// Context ends when the client wants no more entries.
	Context context.Context

	subscriber *subscriber
	cancel     context.CancelFunc
	// What the next answer says.
	unreported received
}

// So many entries may wait for the simulator, which thereby sets the speed of the subscriber.
const waitingEntriesMax = 16

// Deliver hands an entry over. The value of a tombstone is "". It blocks while the client is slow, and does nothing
// after the Context has ended.
func (s *Subscription) Deliver(position int64, value string) {
	r := s.subscriber
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for r.current == s && len(s.unreported.Entries) == waitingEntriesMax {
		r.changed.Wait()
	}
	if r.current == s {
		s.unreported.Entries = append(s.unreported.Entries, entry{position, value})
		r.changed.Broadcast()
	}
}

// TrimmedAt returns the error with which Subscribe says that the server has dropped all entries below this position.
func TrimmedAt(position int64) error { return trimmedError(position) }

type trimmedError int64

func (e trimmedError) Error() string { return fmt.Sprint("the log is trimmed at ", int64(e)) }

// received is the answer to a subscribe or a receive.
type received struct {
	Entries []entry       `json:"entries"`
	Trimmed *trimmedError `json:"trimmed,omitempty"`
	Ended   bool          `json:"ended,omitempty"`
}

type entry struct {
	Position int64  `json:"position"`
	Value    string `json:"value"`
}

func (r received) isLast() bool { return r.Ended || r.Trimmed != nil }

// subscriber runs the one subscription of a client.
type subscriber struct {
	mutex   sync.Mutex
	changed *sync.Cond
	current *Subscription // nil if there is none.
	// The arrival of the latest subscribe or receive. Only that one may have entries.
	latest uint64
}

// answer carries out a subscribe or a receive. The arrivals of requests count up.
func (r *subscriber) answer(arrival uint64, op Operation, subscribe func(*Subscription) error) received {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.changed == nil {
		r.changed = sync.NewCond(&r.mutex)
	}
	if r.latest = max(r.latest, arrival); r.latest == arrival && op.Type == "subscribe" {
		r.begin(op, subscribe)
	}
	r.changed.Broadcast()

	s, isDue := r.current, false
	defer time.AfterFunc(op.Wait, func() { r.change(func() { isDue = true }) }).Stop()
	for s != nil && r.latest == arrival {
		if answer := s.unreported; isDue || len(answer.Entries) > 0 || answer.isLast() {
			if s.unreported.Entries = []entry{}; answer.isLast() {
				r.end()
			}
			r.changed.Broadcast()
			return answer
		}
		r.changed.Wait()
	}
	return received{Entries: []entry{}, Ended: true}
}

func (r *subscriber) begin(op Operation, subscribe func(*Subscription) error) {
	r.end()
	s := &Subscription{Node: op.Node, subscriber: r, unreported: received{Entries: []entry{}}}
	s.From, _ = strconv.ParseInt(op.From, 10, 64) // The simulator sends a number.
	s.Context, s.cancel = context.WithCancel(context.Background())
	r.current = s
	go func() {
		err := subscribe(s)
		r.change(func() {
			if position := new(trimmedError); errors.As(err, position) {
				s.unreported.Trimmed = position
			} else {
				s.unreported.Ended = true
			}
		})
	}()
}

func (r *subscriber) end() {
	if r.current != nil {
		r.current.cancel()
		r.current = nil
	}
}

func (r *subscriber) change(apply func()) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	apply()
	r.changed.Broadcast()
}
