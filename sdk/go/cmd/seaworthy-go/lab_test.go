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
		lab(t, "sweep", scenario, "--seeds", "4", "--verify-determinism").
			expect(0, `up to part D: heartbeats every 100ms, elections after (350|400)ms to 7\d0ms`, `snapshot installed \d`)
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
			lab(t, "--snapshot-every", "2", "sweep", scenario, "--seeds", seeds, "--max-failures", "1").expect(1, report)
		})
	}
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
		for time.Now().Second() < 2 {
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
