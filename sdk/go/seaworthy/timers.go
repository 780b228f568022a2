//go:build go1.27

package seaworthy

import (
	"container/heap"
	"math"
	"time"

	"seaworthy/go/internal/server"
)

// Times in the protocol are whole microseconds.
const (
	microsMax = 1<<53 - 1
	never     = math.MaxUint64
)

// toMicros rounds up, so that no timer is early.
func toMicros(duration time.Duration) uint64 {
	return min((uint64(max(duration, 0))+999)/1000, microsMax)
}

func fromMicros(micros uint64) time.Duration {
	return time.Duration(micros) * time.Microsecond
}

// Timer is a call in the future. A crash cancels it.
type Timer struct {
	callback         func() // nil if it is cancelled.
	delay, at, order uint64
	repeats          bool
}

// Cancel prevents all further calls. It may be called at any time, also from the callback, and on a nil Timer.
func (t *Timer) Cancel() {
	if t != nil {
		t.callback = nil
	}
}

func (t *Timer) callUnlessCancelled() {
	if t.callback != nil {
		t.callback()
	}
}

// timerQueue has timers in the order of their times, and at equal times in the order in which they were set.
type timerQueue struct {
	timers []*Timer
	count  uint64
}

func (q *timerQueue) add(now uint64, timer *Timer) *Timer {
	q.count++
	// Each timeout must move the deadline on.
	timer.at, timer.order = now+max(timer.delay, 1), q.count
	heap.Push(q, timer)
	return timer
}

func (q *timerQueue) deadline() uint64 {
	for len(q.timers) > 0 {
		if first := q.timers[0]; first.callback != nil {
			return first.at
		}
		heap.Pop(q)
	}
	return never
}

func (q *timerQueue) callDue(now uint64, scheduler server.Scheduler) {
	for q.deadline() <= now {
		timer := heap.Pop(q).(*Timer)
		if timer.repeats {
			q.add(now, timer)
		}
		if scheduler == nil {
			timer.callback()
		} else {
			scheduler.Schedule(timer.callUnlessCancelled)
		}
	}
}

// These methods implement heap.Interface.

func (q *timerQueue) Len() int       { return len(q.timers) }
func (q *timerQueue) Swap(i, j int)  { q.timers[i], q.timers[j] = q.timers[j], q.timers[i] }
func (q *timerQueue) Push(timer any) { q.timers = append(q.timers, timer.(*Timer)) }

func (q *timerQueue) Less(i, j int) bool {
	a, b := q.timers[i], q.timers[j]
	return a.at < b.at || a.at == b.at && a.order < b.order
}

func (q *timerQueue) Pop() any {
	last := q.timers[len(q.timers)-1]
	q.timers = q.timers[:len(q.timers)-1]
	return last
}
