//go:build go1.27

package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var isLong = flag.Bool("long", false, "also sweep the correct shim with thousands of runs")

// What the report of each bug of the shim must say.
var shimReports = map[string]string{
	"candidate_leads":        `facts_agree.*the leader of term \d+`,
	"follower_drops_command": `facts_agree.*applyCh index \d+.*Start\('.*persist\(\{State:\{Term:`,
	"goroutine_per_message":  `"applyCh is in order".*applyCh has CommandIndex \d+, but the next is`,
	"index_from_zero":        `"Start returns the index"`,
	"no_replication":         `VIOLATION liveness`,
	"only_leader_applies":    `"followers catch up".*applyCh is at index`,
	"send_under_lock":        `deadlock.*chan send, holds the mutex locked at shim.go:\d+.*\(\*Shim\).Snapshot`,
	"snapshot_index":         `"snapshots are intact".*with the bytes of Snapshot`,
	"two_saves":              `"applyCh is in order".*Make\(me=\d\) after`,
}

func TestLabWithShim(t *testing.T) {
	folder, shim, scenario := t.TempDir(), absolute(t, "testdata/shim"), absolute(t, "testdata/snapshots.json")
	lab := func(t *testing.T, arguments ...string) result {
		return tool(t, folder, append([]string{"lab", shim}, arguments...)...)
	}
	t.Run("correct", func(t *testing.T) {
		lab(t, "sweep", scenario, "--seeds", "4", "--verify-determinism", "--all-rows").
			expect(0, `up to part D: heartbeats every 100ms, elections after (350|400)ms to 7\d0ms`, `snapshot installed \(\d`)
		for _, part := range []string{"A", "B", "C"} {
			lab(t, "--part", part, "--like-course", "sweep", "leader-changes", "--seeds", "4").expect(0, "ok: 4 runs")
		}
		if *isLong {
			lab(t, "--seeds", "2", "--swarm-seeds", "60").expect(0)
			lab(t, "--seeds", "1", "--swarm-seeds", "24", "--verify-determinism").expect(0)
		}
	})
	for bug, report := range shimReports {
		t.Run(bug, func(t *testing.T) {
			t.Setenv("SHIM_BUG", bug)
			scenario, seeds := scenario, "4"
			switch bug {
			case "candidate_leads":
				scenario, seeds = "leader-changes", "20"
			case "only_leader_applies":
				scenario, seeds = "no-faults", "1"
			case "two_saves":
				seeds = "100"
			}
			lab(t, "--snapshot-every", "2", "sweep", scenario, "--seeds", seeds, "--max-failures", "1", "--all-rows").
				expect(1, report)
		})
	}
	t.Run("a scenario that the kit of 0.1.2 has kept still fails", func(t *testing.T) {
		t.Setenv("SHIM_BUG", "goroutine_per_message")
		lab(t, "run", absolute(t, "testdata/kept-0.1.2/goroutine-per-message.json")).expect(1, `VIOLATION "applyCh is in order"`)
	})
	t.Run("from a failure to a kept scenario", func(t *testing.T) {
		t.Setenv("SHIM_BUG", "even_cluster")
		sweep := []string{"sweep", "leader-changes", "--seeds", "20", "--max-failures", "1"}
		lab(t, append(sweep, "--odd-clusters")...).expect(0)
		failure := lab(t, sweep...).expect(1, `the cluster is even\s+at shim.go:\d+ in raft.Make`, `Replay: .* go lab `).savedFailure()
		lab(t, "replay", failure, "--html", "run.html").expect(1, "run.html")
		lab(t, "shrink", failure).expect(0, "shrunk to 4 nodes, 0 faults")
		lab(t, "keep", failure).expect(0, "scenarios/regressions")
	})
}

// It is no Raft. It reports what it finds after a restart, which needs all stand-ins.
const layoutProbe = `package raft

import (
	"bytes"
	"os"
	"time"
	"example.com/go-deadlock"
	"%[1]shelp"
	"%[1]slabgob"
	"%[1]slabrpc"
)

var logFile, _ = os.Create("raft.log")

type Raft struct{ mutex deadlock.Mutex }

func (*Raft) GetState() (int, bool)              { return 0, false }
func (*Raft) Start(interface{}) (int, int, bool) { return 0, 0, false }

type ApplyMsg struct {
	CommandValid bool
	CommandIndex int
	Command      interface{}
}

func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {
	var numbers []*int
	if labgob.NewDecoder(bytes.NewReader(persister.ReadSnapshot())).Decode(&numbers) == nil {
		help.Report(len(numbers), *numbers[0], *numbers[count-1])
	}
	for i := 1; i <= count; i++ {
		var state bytes.Buffer
		numbers = append(numbers, &i)
		labgob.NewEncoder(&state).Encode(numbers)
		persister.SaveOwn(state.Bytes())
	}
	logFile.WriteString(time.Now().String())
	go func() {
		for end := time.Now().Add(time.Second); time.Now().Before(end); {
			time.Sleep(1)
		}
	}()
	return &Raft{}
}
`

func TestLabLayouts(t *testing.T) {
	for name, layout := range map[string]struct{ module, prefix, report string }{
		"relative imports":     {"", "../", "200 200 200"},
		"GOPATH":               {"", "", "200 200 200"},
		"shared loop variable": {"module 6.824\ngo 1.15", "6.824/", "200 200 200"},
		"new loop variable":    {"module example.com/me/labs\ngo 1.22", "example.com/me/labs/", "200 1 200"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{
				"my labs/src/raft/raft.go": fmt.Sprintf(layoutProbe, layout.prefix),
				"my labs/src/raft/config.go": "package raft\nimport (\"testing\"; \"missing\")\nconst count = 2 * half\n" +
					"func test(*testing.T) { missing.Call() }",
				"my labs/src/raft/persister.go": "package raft\ntype Persister struct{}\n" +
					"func (p *Persister) SaveOwn(b []byte) { p.snapshot = b }",
				"my labs/src/raft/test_test.go": "package raft\nconst half = 100\nfunc init() { panic(0) }",
				"my labs/src/help/help.go":      "package help\nimport \"log\"\nfunc Report(a ...any) { log.Panic(a...) }",
				"restart.json": `{"name": "restart", "claim": "It restarts.", "duration": "2s",
					"timeline": [{"at": "1s", "do": {"crash": [1]}}, {"at": "1100ms", "do": {"restart": [1]}}]}`,
			}
			if layout.module != "" {
				files["my labs/src/go.mod"] = layout.module
			}
			folder := folderWith(t, files)
			tool(t, folder, "lab", "my labs", "run", "restart.json").expect(1, "up to part C", "panic: "+layout.report, "at raft.go:29")
			for name, text := range files {
				if now, _ := os.ReadFile(filepath.Join(folder, name)); string(now) != text {
					t.Errorf("%s has changed", name)
				}
			}
			if _, err := os.Stat(filepath.Join(folder, "raft.log")); err == nil {
				t.Error("the solution has written a file")
			}
		})
	}
}

// It is no Raft. The variable PROBE selects something that the course's tester refuses.
const testerProbe = `package raft

import (
	"os"
	"time"
	"labrpc"
)

type (
	Command any
	Bytes []byte
	Raft struct{}
	Args struct{ Term, vote int }
	ApplyMsg struct {
		CommandValid, SnapshotValid bool
		CommandIndex int
		Command Command
	}
)

func (*Raft) GetState() (int, bool)          { return 0, false }
func (*Raft) Start(c Command) (int, int, bool) { panic(c) }
func (*Raft) Snapshot(int, Bytes) {}
func (*Raft) Vote(*Args, *Args) {}
func (*Raft) Ask(*Args, *Args) error { return nil }

func Make(peers []*labrpc.ClientEnd, me int, _ *Persister, applyCh chan ApplyMsg) *Raft {
	probe, peer := os.Getenv("PROBE"), peers[(me+1)%len(peers)]
	if probe == "send in Make" {
		applyCh <- ApplyMsg{}
	}
	time.AfterFunc(10*time.Millisecond, func() {
		switch probe {
		case "service":
			peer.Call("raft.Vote", &Args{}, &Args{})
		case "result":
			peer.Call("Raft.Ask", &Args{}, &Args{})
		case "value":
			peer.Call("Raft.Vote", Args{}, &Args{})
		case "reply":
			peer.Call("Raft.Vote", &Args{}, &struct{ Term uint }{})
		default:
			peer.Call("Raft.Vote", &Args{}, &Args{})
		}
	})
	return &Raft{}
}
`

func TestLabRefusesWhatTheTesterDoes(t *testing.T) {
	const makes, applies = "rf := Make(ends, i, saved, applyCh)\n", "go applier(i, applyCh)\n"
	tester := func(body string) string {
		return "package raft\nimport \"testing\"\nfunc TestInitialElection2A(*testing.T) {\n" + body + "}"
	}
	folder := folderWith(t, map[string]string{
		"raft/raft.go": testerProbe, "raft/test_test.go": tester(makes + applies), "kvraft/server.go": "package kvraft",
		"calm.json": `{"name": "calm", "claim": "It runs.", "duration": "2s", "workload": {"start": "1500ms"}}`,
	})
	for probe, report := range map[string]string{
		"":             `lower-case fields.*Args.vote.*up to part D.*panic: [a-c][=?]`,
		"send in Make": "Make waits for a send on applyCh",
		"service":      `no service "raft": call "Raft.Vote"`,
		"result":       "no exported method Ask",
		"value":        `takes a \*raft.Args, but Call has got a raft.Args`,
		"reply":        "cannot decode a raft.Args into a struct",
	} {
		t.Setenv("PROBE", probe)
		tool(t, folder, "lab", ".", "run", "calm.json").expect(1, report)
	}
	tool(t, folder, "lab", ".", "--part", "3A").expect(2, "3A is a part of kvraft: this command tests only the Raft lab")
	tool(t, folder, "lab", "kvraft").expect(2, "tests only the Raft lab, and not .*kvraft")

	if err := os.WriteFile(filepath.Join(folder, "raft/test_test.go"), []byte(tester(applies+makes)), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PROBE", "send in Make")
	tool(t, folder, "lab", ".", "run", "calm.json").expect(1, "panic: [a-c][=?]")
}

// It is no Raft. Each peer takes three commands, cuts the last two from its log, and then waits forever.
const stuckProbe = `package raft

import (
	"bytes"
	"labgob"
	"labrpc"
)

type ApplyMsg struct {
	CommandValid bool
	CommandIndex int
	Command      any
}

type Raft struct{}

func (*Raft) GetState() (int, bool)      { return 0, false }
func (*Raft) Start(any) (int, int, bool) { return 0, 0, false }

func campaign(wake chan bool) { <-wake }

func Make(_ []*labrpc.ClientEnd, _ int, persister *Persister, _ chan ApplyMsg) *Raft {
	for _, log := range [][]string{{"a?#1"}, {"a?#1", "b=5#2", "a?#11"}, {"a?#1"}} {
		var state bytes.Buffer
		labgob.NewEncoder(&state).Encode(log)
		persister.SaveRaftState(state.Bytes())
	}
	go campaign(make(chan bool))
	return &Raft{}
}
`

func TestLabShowsCutLogsAndTheStacksOfSilentPeers(t *testing.T) {
	folder := folderWith(t, map[string]string{
		"raft/raft.go": stuckProbe,
		"calm.json":    `{"name": "calm", "claim": "It runs.", "duration": "1s", "workload": {"clients": 1}}`,
	})
	tool(t, folder, "lab", ".", "run", "calm.json", "--trace").expect(1,
		`n1 writes persist\(\['a\?#1'\]\)\n`, `n1 writes persist\(\['a\?#1'\]\), which drops 'b=5#2' 'a\?#11'\n`)
	tool(t, folder, "lab", ".", "run", "calm.json").expect(1,
		`At the end:.*it sends nothing by itself; its goroutines:\s+a goroutine \[chan receive\] at raft.go:20 in raft.campaign, started at raft.go:28`,
		`as n1: it sends nothing`)
}

func TestLabExplainsWrongInput(t *testing.T) {
	const solution = "package raft\nimport \"labrpc\"\nfunc Make(p []*labrpc.ClientEnd, s *Persister, c chan ApplyMsg) {}"
	folder := folderWith(t, map[string]string{"a/raft.go": solution, "b/raft.go": solution, "c/notes.txt": ""})
	for arguments, message := range map[string]string{
		"":                         "must come first",
		"nowhere":                  "nowhere is no folder",
		"c":                        "no package in c has",
		".":                        `several solutions.*\sa\s+b`,
		"a":                        `/a/raft.go:3:\d+: undefined: ApplyMsg`,
		"a --part E":               "expected A, B, C or D",
		"a --snapshot-every":       "expected a number",
		"a --timeouts 1s,1ms,10ms": "expected three rising times",
	} {
		tool(t, folder, strings.Fields("lab "+arguments)...).expect(2, message)
	}
}
