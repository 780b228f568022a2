//go:build go1.27

package lab

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"seaworthy/go/deterministic"
	"seaworthy/go/lab/codec"
	"seaworthy/go/lab/settings"
)

const trials = 16

// The simulator scales its network to the shortest election timeout. Without faults, at least so many calls fit into it.
const roundTripsPerElection = 2

// observations are collected from clusters of three on a perfect network, which is cut once a leader is stable.
type observations struct {
	settings.Measured
	heartbeats, elections []time.Duration
	raftType              reflect.Type
}

func measure(solution Solution) settings.Findings {
	var o observations
	o.measure(solution)
	// No trial sends a snapshot.
	var sent []reflect.Type
	for i := 0; o.raftType != nil && i < o.raftType.NumMethod(); i++ {
		if method := o.raftType.Method(i); isHandler(method) && strings.Contains(method.Name, "Snapshot") {
			sent = append(sent, method.Type.In(1), method.Type.In(2))
		}
	}
	return settings.Findings{Measured: o.Measured, LostFields: slices.Sorted(slices.Values(codec.LostFields(sent...)))}
}

func (o *observations) measure(solution Solution) {
	for seed := range uint64(trials) {
		completes(seed, func() { (&trial{observations: o, roundTrip: time.Millisecond}).observe(solution) })
	}
	if len(o.heartbeats) == 0 || len(o.elections) == 0 {
		return
	}
	// Round numbers stay the same after most changes of the code.
	const grain = 50 * time.Millisecond
	slices.Sort(o.heartbeats)
	o.ElectionMin = max(slices.Min(o.elections).Truncate(grain), grain)
	o.ElectionMax = max((slices.Max(o.elections) + grain - 1).Truncate(grain), o.ElectionMin+grain)
	o.Heartbeat = max(o.heartbeats[len(o.heartbeats)/2].Round(grain/10), grain/10)
	o.Heartbeat = min(o.Heartbeat, o.ElectionMin-grain/10)
	for halvings := range 4 {
		t := trial{observations: o, roundTrip: o.ElectionMin / roundTripsPerElection >> halvings}
		if completes(0, func() { t.commit(solution) }) {
			if halvings > 0 {
				o.RoundTripMax = t.roundTrip
			}
			break
		}
	}
}

// completes reports whether a function returns within half a minute of virtual time.
func completes(seed uint64, f func()) (isDone bool) {
	bubble := deterministic.NewBubble(seed, runtimeOptions)
	defer bubble.Close()
	defer func() { _ = recover() }() // The sweep reports a failure, with its trace.
	bubble.Run(time.Duration(seed)*time.Millisecond, func() {
		f()
		isDone = true
	})
	for next, ok := bubble.NextTimer(); ok && !isDone && next < time.Minute/2; next, ok = bubble.NextTimer() {
		bubble.Run((next + time.Millisecond - 1).Truncate(time.Millisecond), nil)
	}
	return isDone
}

type trial struct {
	*observations
	rafts      [3]*raft
	leader     int
	roundTrip  time.Duration
	applied    int
	isCut      bool
	lastHeard  [3]time.Time
	longestGap time.Duration
	campaigned map[int]bool
}

func (t *trial) start(solution Solution) {
	for me := range t.rafts {
		peers := clientEnds(len(t.rafts), trialPeer{t, me})
		persister := solution.NewPersister(nil, nil, func(_, _ []byte) { t.Persists = true })
		t.rafts[me] = solution.start(peers, me, persister, applier{apply: func(reflect.Value) { t.applied++ }})
		time.Sleep(3 * time.Millisecond)
	}
}

func (t *trial) commit(solution Solution) {
	for t.start(solution); t.applied < 4*len(t.rafts); time.Sleep(200 * time.Millisecond) {
		for _, rf := range t.rafts {
			rf.Start("probe")
		}
	}
}

func (t *trial) observe(solution Solution) {
	t.start(solution)
	t.raftType = t.rafts[0].receiver()
	t.HasSnapshots = t.rafts[0].Snapshot != nil && solution.applyMsgHas("SnapshotValid")
	isLeader := func(rf *raft) bool {
		_, leads := rf.GetState()
		return leads
	}
	for t.leader = -1; t.leader < 0 || !isLeader(t.rafts[t.leader]); time.Sleep(time.Second) {
		t.leader, t.longestGap = slices.IndexFunc(t.rafts[:], isLeader), 0
	}
	t.heartbeats = append(t.heartbeats, t.longestGap)
	for t.isCut, t.campaigned = true, map[int]bool{t.leader: true}; len(t.campaigned) < len(t.rafts); {
		time.Sleep(100 * time.Millisecond)
	}
}

// trialPeer is the network of one peer.
type trialPeer struct {
	*trial
	me int
}

func (t trialPeer) receiver() reflect.Type { return t.rafts[t.me].receiver() }

func (t trialPeer) call(to int, method, arguments string) (reply string, ok bool) {
	from := t.me
	if t.isCut && !t.campaigned[from] && !t.lastHeard[from].IsZero() {
		t.campaigned[from], t.elections = true, append(t.elections, time.Since(t.lastHeard[from]))
	}
	if t.isCut || t.rafts[to] == nil {
		time.Sleep(100 * time.Millisecond)
		return "", false
	}
	if from == t.leader && !t.lastHeard[to].IsZero() {
		t.longestGap = max(t.longestGap, time.Since(t.lastHeard[to]))
	}
	t.lastHeard[to] = time.Now()
	time.Sleep(t.roundTrip)
	return t.rafts[to].handle(method, arguments), true
}
