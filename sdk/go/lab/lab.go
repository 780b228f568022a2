// Package lab runs a solution of the Raft lab of MIT 6.5840 (earlier 6.824). `seaworthy go lab` builds a program from it;
// its names are no interface for other programs.
//
// The system is three registers, whose reads and writes go through Start and applyCh.
package lab

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"

	"seaworthy/go/deterministic"
	"seaworthy/go/lab/settings"
	"seaworthy/go/seaworthy"
)

// Solution is the student's code.
type Solution struct {
	// Make is raft.Make.
	Make any
	// NewPersister returns the third argument of Make. It calls save with its whole content after each change.
	NewPersister func(state, snapshot []byte, save func(state, snapshot []byte)) any
}

type raft interface {
	Start(command any) (index, term int, isLeader bool)
	GetState() (term int, isLeader bool)
}

// Main serves the simulator with the settings in its argument. Without one, it prints what it measures of the solution.
func Main(solution Solution) {
	if err := run(solution); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}

func run(solution Solution) error {
	if err := solution.check(); err != nil {
		return err
	}
	if len(os.Args) < 2 {
		return json.NewEncoder(os.Stdout).Encode(measure(solution))
	}
	var s settings.Settings
	if err := json.Unmarshal([]byte(os.Args[1]), &s); err != nil {
		return err
	}
	options := runtimeOptions
	options.NoInterleavings, options.DiscardPrints, options.LockTimeout = s.NoInterleavings, !s.Prints, 6*s.ElectionMax
	options.TimerSlack = min(s.Heartbeat, s.ElectionMin/6, (s.ElectionMin-s.Heartbeat)/3)
	deterministic.Serve(declare(s), options, func(node *seaworthy.Node, start seaworthy.Start) *server {
		return newServer(node, start, solution, &s)
	})
	return nil
}

var runtimeOptions = deterministic.Options{AllowPolling: true, DiscardPrints: true, FilesArePrints: true}

func declare(s settings.Settings) seaworthy.System {
	system := seaworthy.System{
		Name:      "lab",
		MinVoters: 3,
		Features:  []string{"minority_down"},
		Assumes:   []string{"no_duplicates"},
		Timeouts:  seaworthy.Timeouts{HeartbeatInterval: s.Heartbeat, ElectionTimeoutMin: s.ElectionMin, ElectionTimeoutMax: s.ElectionMax},
	}
	if t := &system.Timeouts; s.RoundTripMax != 0 {
		t.ElectionTimeoutMin = roundTripsPerElection * s.RoundTripMax
		t.HeartbeatInterval = min(t.HeartbeatInterval, t.ElectionTimeoutMin/2)
	}
	if s.Part == "A" {
		system.NoClients, system.Features = true, nil
		system.Properties = []seaworthy.Property{{Name: followersApply, Holds: "eventually"}}
	} else {
		system.Guarantee = seaworthy.Linearizability
		system.Properties = []seaworthy.Property{
			{Name: appliesInOrder, Holds: "always"}, {Name: snapshotsMatch, Holds: "always"},
			{Name: startTellsIndex, Holds: "always"}, {Name: followersApply, Holds: "eventually"},
		}
	}
	if s.Part < "C" {
		system.UnsupportedFaults = []string{"crash", "crash_mid_step"}
	}
	if s.Part == "D" {
		system.Marks = []string{snapshotInstalled}
	}
	if s.NoLateCalls {
		system.UnsupportedFaults = append(system.UnsupportedFaults, "clock_jump", "pause")
	}
	if s.OddClusters {
		system.ClusterSizes = []int{3, 5, 7}
	}
	return system
}

func (s Solution) check() error {
	t := reflect.TypeOf(s.Make)
	if t.NumIn() != 4 || t.In(0) != reflect.TypeFor[[]*ClientEnd]() || t.In(3).Kind() != reflect.Chan ||
		t.NumOut() != 1 || !t.Out(0).Implements(reflect.TypeFor[raft]()) {
		return fmt.Errorf("the lab has Make(peers, me, persister, applyCh), whose result has Start and GetState, but here Make is %v", t)
	}
	for _, name := range []string{"CommandValid", "Command", "CommandIndex"} {
		if !s.applyMsgHas(name) {
			return fmt.Errorf("ApplyMsg lacks the field %s, which the lab has since 2018", name)
		}
	}
	return nil
}

func (s Solution) applyMsgType() reflect.Type { return reflect.TypeOf(s.Make).In(3).Elem() }

func (s Solution) applyMsgHas(field string) (has bool) {
	if s.applyMsgType().Kind() == reflect.Struct {
		_, has = s.applyMsgType().FieldByName(field)
	}
	return has
}

// start calls Make. One goroutine passes each message of applyCh to apply.
func (s Solution) start(peers []*ClientEnd, me int, persister any, apply func(reflect.Value)) raft {
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, s.applyMsgType()), 0)
	go func() {
		for message, ok := applyCh.Recv(); ok; message, ok = applyCh.Recv() {
			apply(message)
		}
	}()
	arguments := []reflect.Value{reflect.ValueOf(peers), reflect.ValueOf(me), reflect.ValueOf(persister), applyCh}
	return reflect.ValueOf(s.Make).Call(arguments)[0].Interface().(raft)
}
