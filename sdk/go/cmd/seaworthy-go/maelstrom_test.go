//go:build go1.27

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"seaworthy/go/internal/shell"
)

// The solutions are built once. The tests then call the simulator as the command does.
func TestMaelstromSolutions(t *testing.T) {
	t.Setenv("SEAWORTHY_GO_SDK", absolute(t, "../.."))
	cache := t.TempDir()
	program, err := buildMaelstromSolution(absolute(t, "../../maelstrom/testdata/nodes"), cache)
	if err != nil {
		t.Fatal(err)
	}
	simulate := func(t *testing.T, workload, bug, arguments string) result {
		t.Setenv("SOLUTION", workload)
		t.Setenv("BUG", bug)
		o, err := parseMaelstromOptions(strings.Fields(". --workload " + workload + " " + arguments))
		if err != nil {
			t.Fatal(err)
		}
		scenarios, err := o.writeScenarios(cache)
		if err != nil {
			t.Fatal(err)
		}
		system := []string{"--system", shell.Line(o.system(program))}
		return start(t, cache, os.Getenv("SEAWORTHY"), append(system, withMaelstromDefaults(o.others, scenarios)...)...)
	}
	for workload := range maelstromWorkloads {
		t.Run(workload, func(t *testing.T) {
			if *isLong {
				simulate(t, workload, "", "--faults network --seeds 40 --swarm-seeds 1").expect(0, "ok: ")
				simulate(t, workload, "", "--nodes 1 --seeds 3 --verify-determinism").expect(0, "ok: 6 runs")
			} else {
				simulate(t, workload, "", "run short-partitions --seed 1").expect(0, "ok")
			}
		})
	}
	for _, c := range []struct{ workload, bug, scenario, report string }{
		{"broadcast", "gives up", "long-partition", `convergence.* still lacks .*message \d`},
		{"g-set", "replaces", "burst", "no_lost_updates"},
		{"g-set", "echoes", "burst", "answer each other endlessly"},
		{"g-set", "invents", "burst", "no client has sent 1000"},
		{"g-counter", "no cas", "burst", "convergence.* the sum of all acknowledged adds"},
		{"g-counter", "stale read", "burst", "convergence.* from an old state"},
		{"pn-counter", "one count", "calm", "convergence"},
		{"unique-ids", "reads after unlock", "burst", "facts_agree.* the owner of the id"},
		{"unique-ids", "prints", "burst", `stdout has "generated".*main.go:\d+`},
		{"unique-ids", "wrong type", "burst", "the type must be generate_ok"},
		{"unique-ids", "other service", "burst", `a message goes to "lin-tso": this command does not cover`},
		{"unique-ids", "extra key", "burst", `does not allow the key "node"`},
		{"unique-ids", "capital keys", "burst", "must have the strings src and dest"},
		{"unique-ids", "no name", "burst", `has the src ""`},
		{"unique-ids", "not supported", "burst", "succeeds at least once"},
		{"unique-ids", "msg_id", "burst", `the owner of the id \[\d+,1\]`},
		{"unique-ids", "same seed", "burst", "the owner of the id"},
		{"unique-ids", "needs arguments", "burst --arg serve --arg=--fast", `\["serve" "--fast"\]`},
		{"g-set", "gossips on read", "burst", `"the final read is right".*lacks the acknowledged element`},
		{"lin-kv", "sequential store", "burst", "linearizability"},
		{"lin-kv", "definite error", "burst", "linearizability"},
	} {
		t.Run(c.workload+" "+c.bug, func(t *testing.T) {
			simulate(t, c.workload, c.bug, "sweep "+c.scenario+" --all-rows").expect(1, "VIOLATION .*"+c.report)
		})
	}
	// The runtime and the kit of 0.1.2 have found and shrunk these failures.
	for _, c := range []struct{ workload, bug, report string }{
		{"unique-ids", "reads after unlock", "facts_agree"},
		{"broadcast", "gives up", "convergence"},
		{"g-counter", "stale read", "convergence"},
	} {
		t.Run("a kept scenario of 0.1.2 finds "+c.bug, func(t *testing.T) {
			kept := absolute(t, "testdata/kept-0.1.2/"+strings.ReplaceAll(c.bug, " ", "-")+".json")
			simulate(t, c.workload, c.bug, "run "+kept).expect(1, "VIOLATION "+c.report)
			simulate(t, c.workload, "", "run "+kept).expect(0)
		})
	}
}

// The program has the loop variables of Go 1.21, and shares its folder with another.
func TestAMaelstromSolutionStaysAsItIs(t *testing.T) {
	folder := folderWith(t, map[string]string{
		"go.mod": "module m\ngo 1.21\n",
		"a.go":   "package main\nfunc main() {}",
		"b.go":   "package main\nfunc main() { var p *int; for i := 0; i < 7; i++ { p = &i }; panic(*p) }",
	})
	tool(t, folder, "maelstrom", ".", "--workload=g-set").expect(2, "name one of these files: a.go, b.go")
	tool(t, folder, "maelstrom", "b.go", "--workload=g-set", "run", "calm", "--out", t.TempDir()).
		expect(1, `panic: 7.* b.go:2`, `Replay: .* go maelstrom b.go --workload g-set replay`)
	files, _ := os.ReadDir(folder)
	if text, _ := os.ReadFile(filepath.Join(folder, "go.mod")); len(files) != 3 || string(text) != "module m\ngo 1.21\n" {
		t.Errorf("the folder has %v, and go.mod is %s", files, text)
	}
}

func TestAMaelstromSolutionKeepsItsWorkspace(t *testing.T) {
	folder := folderWith(t, map[string]string{
		"go.work":      "go 1.24\nuse ./a\nreplace example.com/library => ./b\ngodebug panicnil=1\n",
		"a/go.mod":     "module a\ngo 1.24\nrequire example.com/library v1.0.0\n",
		"a/main.go":    "package main\nimport \"example.com/library\"\nfunc main() { panic(library.Recovers()) }",
		"b/go.mod":     "module example.com/library\ngo 1.24\n",
		"b/library.go": "package library\nfunc Recovers() (isNil bool) { defer func() { isNil = recover() == nil }(); panic(nil) }",
	})
	t.Setenv("GOWORK", "")
	tool(t, folder, "maelstrom", "a", "--workload=g-set", "run", "calm").expect(1, "panic: true")
}

func TestWrongOptionsForMaelstromAreNamed(t *testing.T) {
	for arguments, message := range map[string]string{
		". --workload kafka":                 `the workload "kafka" is not supported; these are: broadcast,`,
		".":                                  "--workload is missing",
		". --workload":                       "--workload needs a value",
		"--workload g-set":                   "the folder of the solution is missing",
		". --workload g-set --nodes 25":      "from 1 to 14",
		". --workload g-set --faults crash":  "must be none, partitions or network",
		"missing --workload g-set":           "cannot find the solution",
		"../../maelstrom --workload g-set":   "has no function main",
		"../../../python --workload g-set":   "runs only solutions in Go",
		"../../test --workload g-set":        "runs only solutions in Go",
		". --workload g-set --topology line": "--topology is an option of Maelstrom itself: this command does not cover it",
	} {
		tool(t, "", strings.Fields("maelstrom "+arguments)...).expect(2, message)
	}
}

func TestASweepGetsTheScenariosForMaelstrom(t *testing.T) {
	for arguments, want := range map[string]string{
		"":                                  "sweep /calm.json --seeds=20 --max-failures=1",
		"--system-timeout 9s --for 1s":      "--system-timeout 9s sweep /calm.json --max-failures=1 --for 1s",
		"-q sweep --coverage own --seeds=3": "-q sweep --max-failures=1 --coverage own --seeds=3",
		"sweep --out calm --max-failures 2": "sweep /calm.json --seeds=20 --out calm --max-failures 2",
		"run --trace calm --seed 1":         "run --trace /calm.json --seed 1",
	} {
		if got := shell.Line(withMaelstromDefaults(strings.Fields(arguments), []string{"/calm.json"})); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
