//go:build go1.27

package lab

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"seaworthy/go/lab/codec"
	"seaworthy/go/seaworthy"
)

const snapshotInstalled = "snapshot installed"

// service is what uses the Raft, like the course's tester. A command is "a=5#7" or "a?#7", with the token of its request.
type service struct {
	applied         int
	appliedAsLeader int
	lastCommand     string            // Of those that it has applied.
	registers       map[string]string // The values are JSON.
	started         map[string]*startedCommand
	snapshotEvery   int
}

type startedCommand struct {
	token       uint64
	index, term int
	hasReturned bool
}

func (s *server) startService(snapshot string) {
	s.service = service{registers: map[string]string{}, started: map[string]*startedCommand{}}
	if s.settings.Part != "D" {
		return
	}
	if s.snapshotEvery = s.settings.SnapshotEvery; s.snapshotEvery == 0 {
		s.snapshotEvery = [...]int{1, 2, 3, 10, 10, 50}[s.node.Random.IntN(6)]
	}
	if _, wrapped, ok := strings.Cut(snapshot, "`"); ok && s.settings.IsOldTester {
		snapshot, _, _ = strings.Cut(wrapped, "`")
	}
	if snapshot != "" && !s.restore(snapshot) && !s.settings.IsOldTester {
		s.node.Unmet(snapshotsMatch, "the snapshot in the persister is none that Snapshot has got")
	}
}

// OnRequest implements seaworthy.RequestHandler.
func (s *server) OnRequest(request seaworthy.Request) {
	var operation struct {
		Type, Key string
		Value     seaworthy.Value
	}
	request.Command.Decode(&operation)
	command := operation.Key + "?#"
	if operation.Type == "write" {
		command = operation.Key + "=" + operation.Value.String() + "#"
	}
	command += strconv.FormatUint(request.Token, 10)
	started := &startedCommand{token: request.Token}
	s.started[command] = started
	var isLeader bool
	started.index, started.term, isLeader = s.raft.Start(command)
	if started.hasReturned = true; isLeader {
		s.node.Note("Start('" + command + "') returns index " + strconv.Itoa(started.index) + ", term " + strconv.Itoa(started.term))
	} else if s.started[command] != nil {
		delete(s.started, command)
		s.node.Refuse(request.Token, s.leader.id)
	}
}

var applyMsgFields = map[string][]int{}

func fieldOf(message reflect.Value, name string) reflect.Value {
	if applyMsgFields[name] == nil {
		field, ok := message.Type().FieldByName(name)
		if !ok {
			panic("ApplyMsg lacks the field " + name)
		}
		applyMsgFields[name] = field.Index
	}
	return message.FieldByIndex(applyMsgFields[name])
}

func (s *server) onApplyMsg(m reflect.Value) {
	s.mayHaveChanged = true
	if s.snapshotEvery > 0 && fieldOf(m, "SnapshotValid").Bool() {
		s.install(int(fieldOf(m, "SnapshotTerm").Int()), int(fieldOf(m, "SnapshotIndex").Int()), fieldOf(m, "Snapshot").Bytes())
	} else if s.settings.Part != "A" && fieldOf(m, "CommandValid").Bool() {
		s.apply(int(fieldOf(m, "CommandIndex").Int()), fieldOf(m, "Command").Interface())
	}
}

func (s *server) apply(index int, value any) {
	command, isOurs := value.(string)
	if !isOurs { // Such as a no-op of a new leader.
		text, _ := codec.Append(nil, reflect.ValueOf(&value).Elem())
		command = string(text)
	}
	s.node.Fact("applyCh index "+strconv.Itoa(index), command)
	// Only the course's tests of snapshots refuse a repetition.
	if index <= s.applied && (s.settings.IsOldTester || s.snapshotEvery == 0) {
		return
	}
	if index != s.applied+1 {
		s.node.Unmet(appliesInOrder, fmt.Sprintf("applyCh has CommandIndex %d, but the next is %d", index, s.applied+1))
	}
	if s.applied = index; isOurs {
		s.lastCommand = command
		s.execute(command)
	}
	if s.snapshotEvery > 0 && (index+1)%s.snapshotEvery == 0 {
		<-s.made
		s.node.Note("Snapshot(" + strconv.Itoa(index) + ")")
		s.raft.Snapshot(index, s.snapshot())
	}
}

func (s *server) execute(command string) {
	operation := command[:max(strings.LastIndexByte(command, '#'), 0)]
	answer := `"ok"`
	if key, isRead := strings.CutSuffix(operation, "?"); isRead {
		answer = s.registers[key]
	} else if key, value, isWrite := strings.Cut(operation, "="); isWrite {
		s.registers[key] = value
	}
	started := s.started[command]
	if started == nil {
		return
	}
	delete(s.started, command)
	if started.hasReturned && started.index != s.applied {
		s.node.Unmet(startTellsIndex, fmt.Sprintf("Start('%s') has returned index %d, but applyCh has it at %d", command, started.index, s.applied))
	}
	if started.term == s.term {
		s.appliedAsLeader = s.applied
	}
	s.node.Reply(started.token, seaworthy.Value(answer))
}

// install accepts an old snapshot, as the course's tester does, if applyCh then goes on from there.
func (s *server) install(term, index int, snapshot []byte) {
	s.node.Note(fmt.Sprintf("applyCh has a snapshot with SnapshotIndex %d, after index %d", index, s.applied))
	<-s.made
	if accepts := s.raft.CondInstallSnapshot; accepts != nil && !s.settings.NoCondInstall && !accepts(term, index, snapshot) {
		s.node.Note("CondInstallSnapshot returns false")
		return
	}
	s.node.Mark(snapshotInstalled)
	if !s.restore(string(snapshot)) {
		s.node.Unmet(snapshotsMatch, fmt.Sprintf("applyCh has SnapshotIndex %d with %d bytes that Snapshot has never got", index, len(snapshot)))
	} else if s.applied != index {
		s.node.Unmet(snapshotsMatch, fmt.Sprintf("applyCh has SnapshotIndex %d with the bytes of Snapshot(%d)", index, s.applied))
	}
}

// snapshot has an index and a list, as those of the course's tester, because some solutions decode them.
func (s *service) snapshot() []byte {
	var writes []any
	for _, key := range slices.Sorted(maps.Keys(s.registers)) {
		writes = append(writes, key+"="+s.registers[key])
	}
	return []byte(strconv.Itoa(s.applied) + " " + encode(reflect.ValueOf(writes)) + " ")
}

func (s *service) restore(snapshot string) bool {
	var writes []string
	var index int
	if decoder := codec.NewDecoder(strings.NewReader(snapshot)); decoder.Decode(&index) != nil || decoder.Decode(&writes) != nil {
		return false
	}
	s.applied = index
	clear(s.registers)
	for _, write := range writes {
		key, value, _ := strings.Cut(write, "=")
		s.registers[key] = value
	}
	return true
}
