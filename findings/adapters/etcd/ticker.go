package main

import (
	"math/rand/v2"
	"reflect"

	"go.etcd.io/raft/v3"

	"seaworthy/go/protocol"
)

// More ticks give election timeouts more possible values.
const ticksPerHeartbeat = 10

// ticker converts the time of the simulator to the ticks that the library counts.
//
// It uses three private fields of the library. It replaces the election timeout, which the library draws from a
// generator that cannot be seeded. And it reads two counters, so that a tick at which nothing happens costs no step.
type ticker struct {
	length, last             protocol.Micros // The length of a tick, and the time of the last one.
	electionMin, electionMax int             // In ticks; electionMax is exclusive.
	timeout                  int             // The current election timeout, in ticks.
	random                   *rand.Rand

	tick                                              func()
	libraryTimeout, electionElapsed, heartbeatElapsed *int
}

func newTicker(start *protocol.Input) *ticker {
	t := &ticker{
		length: max(start.Settings.HeartbeatInterval/ticksPerHeartbeat, 1),
		last:   start.Now,
		random: rand.New(rand.NewPCG(start.Seed, 0)),
	}
	t.electionMin = max(int(start.Settings.ElectionTimeoutMin/t.length), ticksPerHeartbeat+1)
	t.electionMax = max(int(start.Settings.ElectionTimeoutMax/t.length), t.electionMin+1)
	t.drawTimeout()
	return t
}

func (t *ticker) attach(node *raft.RawNode) {
	fields := reflect.ValueOf(node).Elem().FieldByName("raft").Elem()
	field := func(name string) *int { return (*int)(fields.FieldByName(name).Addr().UnsafePointer()) }
	t.tick = node.Tick
	t.libraryTimeout = field("randomizedElectionTimeout")
	t.electionElapsed = field("electionElapsed")
	t.heartbeatElapsed = field("heartbeatElapsed")
}

// advance gives the library the ticks that are due, up to the first at which it acts. The others are skipped, as a
// time.Ticker skips them after a pause of its process.
func (t *ticker) advance(now protocol.Micros, leads bool) {
	due, untilAction := int((now-t.last)/t.length), t.ticksUntilAction(leads)
	t.last += protocol.Micros(due) * t.length
	*t.libraryTimeout = t.timeout
	for range min(due, untilAction) {
		t.tick()
	}
	if untilAction <= due {
		t.drawTimeout()
	}
}

func (t *ticker) deadline(leads bool) protocol.Micros {
	return t.last + protocol.Micros(t.ticksUntilAction(leads))*t.length
}

func (t *ticker) ticksUntilAction(leads bool) int {
	if leads {
		return min(ticksPerHeartbeat-*t.heartbeatElapsed, t.electionMin-*t.electionElapsed)
	}
	return max(t.timeout-*t.electionElapsed, 1)
}

func (t *ticker) drawTimeout() {
	t.timeout = t.electionMin + t.random.IntN(t.electionMax-t.electionMin)
}
