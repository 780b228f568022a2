// A primary with backups. It has a bug, which the test finds.
//
// Node 1 is always the primary. It appends each command to its log, and copies the log to all other nodes. An entry is
// committed when all backups have it on their disks.
package main

import (
	"fmt"
	"strconv"

	"seaworthy/go/seaworthy"
)

func main() {
	seaworthy.Serve(seaworthy.System{Name: "my-protocol", Guarantee: seaworthy.Linearizability}, newReplica)
}

const primary = 1

type command struct {
	Type  string `json:"type"`
	Key   string `json:"key"`
	Value any    `json:"value,omitempty"`
}

type appendMessage struct {
	First   int       `json:"first"`
	Commit  int       `json:"commit"`
	Entries []command `json:"entries"`
}

type storedMessage struct {
	Length int `json:"length"`
}

type replica struct {
	*seaworthy.Node
	log       []command
	applied   int
	registers map[string]any
	stored    map[uint64]int // The length of each backup's log, as far as the primary knows.
	waiting   map[int]uint64 // The tokens of the unanswered requests, by their index in the log.
}

// newReplica runs at startup and after every crash. Only the disk survives a crash.
func newReplica(node *seaworthy.Node, start seaworthy.Start) *replica {
	r := &replica{Node: node, registers: map[string]any{}, stored: map[uint64]int{}, waiting: map[int]uint64{}}
	r.log = make([]command, len(start.Disk))
	for index := range r.log {
		start.Disk[strconv.Itoa(index)].Decode(&r.log[index])
	}
	r.Leads = r.ID == primary
	if r.Leads {
		r.Every(r.Settings.HeartbeatInterval, r.heartbeat)
	}
	return r
}

func (r *replica) OnRequest(request seaworthy.Request) {
	if !r.Leads {
		r.Refuse(request.Token, primary)
		return
	}
	var entry command
	request.Command.Decode(&entry)
	r.waiting[len(r.log)] = request.Token
	r.append(entry)
	for _, backup := range r.Peers {
		r.sendEntries(backup, len(r.log)-1)
	}
}

func (r *replica) OnMessage(message seaworthy.Message) {
	switch message.Kind {
	case "Append":
		var m appendMessage
		message.Decode(&m)
		// Entries after a gap are ignored. The next heartbeat resends them.
		for offset, entry := range m.Entries {
			if m.First+offset == len(r.log) {
				r.append(entry)
			}
		}
		r.apply(m.Commit)
		r.Send(message.From, "Stored", storedMessage{Length: len(r.log)})
	case "Stored":
		var m storedMessage
		message.Decode(&m)
		r.stored[message.From] = max(r.stored[message.From], m.Length)
		commit := len(r.log)
		for _, backup := range r.Peers {
			commit = min(commit, r.stored[backup])
		}
		r.apply(commit)
	}
}

// Observe runs after each step.
func (r *replica) Observe() {
	r.ShowState(fmt.Sprintf("%d entries, %d applied", len(r.log), r.applied))
}

func (r *replica) heartbeat() {
	// Ranging over the map would send in a different order on every run.
	for _, backup := range r.Peers {
		r.sendEntries(backup, r.stored[backup])
	}
}

func (r *replica) sendEntries(backup uint64, first int) {
	entries := r.log[min(first, len(r.log)):min(first+64, len(r.log))]
	// The bug: an early message does not wait for the disk. To fix it, remove the last argument.
	r.Send(backup, "Append", appendMessage{First: first, Commit: r.applied, Entries: entries}, seaworthy.Early())
}

func (r *replica) append(entry command) {
	r.Write(strconv.Itoa(len(r.log)), entry)
	r.log = append(r.log, entry)
}

func (r *replica) apply(commit int) {
	for ; r.applied < min(commit, len(r.log)); r.applied++ {
		entry := r.log[r.applied]
		// The simulator checks that all nodes agree.
		r.Fact(fmt.Sprint("entry ", r.applied), entry)
		if entry.Type == "write" {
			r.registers[entry.Key] = entry.Value
		}
		if token, ok := r.waiting[r.applied]; ok {
			delete(r.waiting, r.applied)
			r.Reply(token, r.registers[entry.Key])
		}
	}
}
