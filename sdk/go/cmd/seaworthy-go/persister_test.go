//go:build go1.27

package main

import (
	"fmt"
	"strings"
	"testing"
)

// It is no Raft. Its arguments are further imports, the type of the persister, and the body of Make.
const smallLab = `package raft

import ("labrpc"; %s)

type Raft struct{}

func (*Raft) GetState() (int, bool)      { return 0, false }
func (*Raft) Start(any) (int, int, bool) { return 0, 0, false }

type ApplyMsg struct { CommandValid bool; CommandIndex int; Command any }

func Make(peers []*labrpc.ClientEnd, me int, persister *%s, applyCh chan ApplyMsg) *Raft {
	%s
	return &Raft{}
}
`

const restartScenario = `{"name": "restart", "claim": "It restarts.", "duration": "2s",
	"timeline": [{"at": "1s", "do": {"crash": [1]}}, {"at": "1100ms", "do": {"restart": [1]}}]}`

func TestAChangedPersisterIsKeptOrNamed(t *testing.T) {
	const persister = `package %s
import "sync"
type Persister struct { mu sync.Mutex; raftstate, snapshot []byte; %s }
func clone(b []byte) []byte { return []byte("<" + string(b) + ">") }
func (ps *Persister) Save(state, snapshot []byte) {
	ps.SaveRaftState(state)
	if len(snapshot) > 0 { ps.snapshot = snapshot }
}
func (ps *Persister) ReadSnapshot() []byte { ps.mu.Lock(); defer ps.mu.Unlock(); return clone(ps.snapshot) }
func (ps *Persister) SaveRaftState(state []byte) {
	ps.mu.Lock() // A comment is no change.
	defer ps.mu.Unlock()

	ps.raftstate = state
}`
	const body = `if persister.RaftStateSize() > 0 { panic(string(persister.ReadRaftState()) + string(persister.ReadSnapshot()) + "!") }
	persister.Save([]byte("old"), []byte("snapshot"))
	persister.Save([]byte("new"), nil)`
	for name, c := range map[string]struct{ folder, imports, kind, field, report string }{
		"beside the solution": {"raft", "", "Persister", "", "panic: new<snapshot>!"},
		"in the tester":       {"tester1", `"tester1"`, "tester.Persister", "", "panic: new<snapshot>!"},
		"with another field":  {"raft", "", "Persister", "saves int", "persister's Save, ReadSnapshot are ignored.*: saves int;.*panic: new!"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := folderWith(t, map[string]string{
				"raft/raft.go":             fmt.Sprintf(smallLab, c.imports, c.kind, body),
				c.folder + "/persister.go": fmt.Sprintf(persister, strings.TrimSuffix(c.folder, "1"), c.field),
				"restart.json":             restartScenario,
			})
			tool(t, folder, "lab", ".", "run", "restart.json").expect(1, c.report)
		})
	}
}
