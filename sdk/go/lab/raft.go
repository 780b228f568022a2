//go:build go1.27

package lab

import (
	"fmt"
	"reflect"
	"time"
)

// Solution is the student's code.
type Solution struct {
	// Make is raft.Make.
	Make any
	// NewPersister returns the third argument of Make. It calls save with its whole content after each change.
	NewPersister func(state, snapshot []byte, save func(state, snapshot []byte)) any
}

// raft is the result of Make. Its methods may have other types than these, such as `type Command any`, if the course's
// tester compiles with them.
type raft struct {
	value reflect.Value
	methods
}

// A method is nil if the solution lacks it, or has another of that name.
type methods struct {
	Start    func(command any) (index, term int, isLeader bool)
	GetState func() (term int, isLeader bool)
	Snapshot func(index int, snapshot []byte)
	// The labs of 2021 and 2022 have it.
	CondInstallSnapshot func(term, index int, snapshot []byte) bool
}

func (s Solution) check() error {
	t := reflect.TypeOf(s.Make)
	if t.NumIn() != 4 || !reflect.TypeFor[[]*ClientEnd]().AssignableTo(t.In(0)) || t.In(3).Kind() != reflect.Chan || t.NumOut() != 1 {
		return fmt.Errorf("the lab has Make(peers, me, persister, applyCh) with one result, but here Make is %v", t)
	}
	for _, name := range []string{"Start", "GetState"} {
		wanted, _ := reflect.TypeFor[methods]().FieldByName(name)
		if method, ok := t.Out(0).MethodByName(name); !ok || !fits(method, wanted.Type) {
			return fmt.Errorf("%v needs the lab's method %s, which is a %v", t.Out(0), name, wanted.Type)
		}
	}
	for _, name := range []string{"CommandValid", "Command", "CommandIndex"} {
		if !s.applyMsgHas(name) {
			return fmt.Errorf("ApplyMsg lacks the field %s, which the lab has since 2018", name)
		}
	}
	return nil
}

// fits accepts further results, which the tester may ignore.
func fits(method reflect.Method, wanted reflect.Type) bool {
	t, first := method.Type, 0
	if method.Func.IsValid() { // It is not that of an interface, and begins with the receiver.
		first = 1
	}
	isAlike := func(from, to reflect.Type) bool { return from.Kind() == to.Kind() && from.ConvertibleTo(to) }
	ok := t.NumIn() == first+wanted.NumIn() && wanted.NumOut() <= t.NumOut()
	for i := 0; ok && i < wanted.NumIn(); i++ {
		ok = isAlike(wanted.In(i), t.In(first+i))
	}
	for i := 0; ok && i < wanted.NumOut(); i++ {
		ok = isAlike(t.Out(i), wanted.Out(i))
	}
	return ok
}

func newRaft(made any) *raft {
	rf := &raft{value: reflect.ValueOf(made)}
	for _, wanted := range reflect.VisibleFields(reflect.TypeFor[methods]()) {
		declared, ok := rf.value.Type().MethodByName(wanted.Name)
		if !ok || !fits(declared, wanted.Type) {
			continue
		}
		method := rf.value.Method(declared.Index)
		call := func(arguments []reflect.Value) []reflect.Value {
			for i := range arguments {
				arguments[i] = arguments[i].Convert(method.Type().In(i))
			}
			results := method.Call(arguments)[:wanted.Type.NumOut()]
			for i := range results {
				results[i] = results[i].Convert(wanted.Type.Out(i))
			}
			return results
		}
		reflect.ValueOf(&rf.methods).Elem().FieldByIndex(wanted.Index).Set(reflect.MakeFunc(wanted.Type, call))
	}
	return rf
}

func (s Solution) applyMsgType() reflect.Type { return reflect.TypeOf(s.Make).In(3).Elem() }

func (s Solution) applyMsgHas(field string) (has bool) {
	if s.applyMsgType().Kind() == reflect.Struct {
		_, has = s.applyMsgType().FieldByName(field)
	}
	return has
}

// applier is the goroutine that reads applyCh.
type applier struct {
	apply func(message reflect.Value)
	// Unless this is nil, it reads nothing until the channel is closed, which happens when Make has returned.
	made <-chan struct{}
}

// start calls Make.
func (s Solution) start(peers []*ClientEnd, me int, persister any, a applier) *raft {
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, s.applyMsgType()), 0)
	go a.run(applyCh)
	arguments := []reflect.Value{reflect.ValueOf(peers), reflect.ValueOf(me), reflect.ValueOf(persister), applyCh}
	return newRaft(reflect.ValueOf(s.Make).Call(arguments)[0].Interface())
}

func (a applier) run(applyCh reflect.Value) {
	if a.made != nil {
		a.awaitMake(applyCh)
	}
	for message, ok := applyCh.Recv(); ok; message, ok = applyCh.Recv() {
		a.apply(message)
	}
}

func (a applier) awaitMake(applyCh reflect.Value) {
	// Make has usually returned. A select with a timer would then draw a random number, and change stored scenarios.
	select {
	case <-a.made:
		return
	default:
	}
	for {
		select {
		case <-a.made:
			return
		case <-time.After(time.Second):
			if _, isSent := applyCh.TryRecv(); isSent {
				panic("deadlock: Make waits for a send on applyCh, but the course's tester reads applyCh only after Make has returned")
			}
		}
	}
}
