//go:build go1.27

package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"seaworthy/go/lab/settings"
)

func TestTheFlagsAndDefaultsOfBuildAndRun(t *testing.T) {
	folder := folderWith(t, map[string]string{
		"go.mod":    "module example/node\ngo 1.25",
		"main.go":   "//go:build seaworthy\npackage main\nimport \"os\"\nfunc main() { println(tags, len(os.Args)) }",
		"tagged.go": "//go:build a && b\npackage main\nconst tags = \"tagged\"",
		"plain.go":  "//go:build !a\npackage main\nconst tags = \"plain\"",
	})
	tool(t, folder, "build").expect(0)
	start(t, folder, filepath.Join(folder, "node")).expect(0, "^plain 1")
	tool(t, folder, "build", "-q", "--tags", "a,b", "--shared", "example/node/...", ".", "-o", "named").expect(0)
	start(t, folder, filepath.Join(folder, "named")).expect(0, "^tagged 1")
	tool(t, folder, "run", ".", "--one", "two").expect(0, "^plain 3")
}

func TestTheFlagsAndDefaultsOfALab(t *testing.T) {
	const ms = time.Millisecond
	for arguments, want := range map[string]settings.Settings{
		"":                                 {},
		"--part A":                         {Part: "A"},
		"--part 2b":                        {Part: "B"},
		"--part=C":                         {Part: "C"},
		"--part 3D":                        {Part: "D"},
		"--prints":                         {Prints: true},
		"--timeouts 1ms,3ms,6ms":           {Measured: settings.Measured{Heartbeat: ms, ElectionMin: 3 * ms, ElectionMax: 6 * ms}},
		"--odd-clusters":                   {OddClusters: true},
		"--no-late-calls":                  {NoLateCalls: true},
		"--no-interleavings":               {NoInterleavings: true},
		"--snapshot-every 1":               {SnapshotEvery: 1},
		"--like-course":                    {OddClusters: true, NoLateCalls: true, NoInterleavings: true, SnapshotEvery: 10},
		"--snapshot-every 7 --like-course": {OddClusters: true, NoLateCalls: true, NoInterleavings: true, SnapshotEvery: 7},
	} {
		var got settings.Settings
		_, others, err := takeOptions(labFlags(&got), strings.Fields(arguments))
		if got != want || others != nil || err != nil {
			t.Errorf("%q gives %+v, leaves %q, and has the error %v", arguments, got, others, err)
		}
	}
	for arguments, want := range map[string]string{
		"":                 "sweep --for 1min --max-failures 1",
		"--seeds 3":        "sweep --max-failures 1 --seeds 3",
		"--runs 3":         "sweep --max-failures 1 --runs 3",
		"--max-failures=2": "sweep --for 1min --max-failures=2",
		"replay folder":    "replay folder",
	} {
		if got := strings.Join(withDefaultSweep(strings.Fields(arguments)), " "); got != want {
			t.Errorf("%q gives %s, want %s", arguments, got, want)
		}
	}
}

// TestASweepGetsTheScenariosForMaelstrom has the defaults of the sweep.
func TestTheFlagsAndDefaultsOfMaelstrom(t *testing.T) {
	for arguments, want := range map[string]string{
		"--workload broadcast":                          "broadcast 5 partitions false",
		"--workload g-set":                              "g-set 3 partitions false",
		"--workload g-counter":                          "g-counter 3 partitions false",
		"--workload pn-counter":                         "pn-counter 3 partitions false",
		"--workload unique-ids":                         "unique-ids 3 partitions false",
		"--workload lin-kv":                             "lin-kv 3 partitions false",
		"--workload=g-set --nodes 1 --faults none":      "g-set 1 none false",
		"--workload g-set --nodes 14 --faults network":  "g-set 14 network false",
		"--workload g-set --faults partitions --prints": "g-set 3 partitions true",
	} {
		o, err := parseMaelstromOptions(strings.Fields(". " + arguments))
		if got := fmt.Sprintf("%s %d %s %t", o.workload, o.nodes, o.faults, o.prints); got != want || o.others != nil || err != nil {
			t.Errorf("%q gives %s, leaves %q, and has the error %v", arguments, got, o.others, err)
		}
	}
}

func TestMaelstromKeepsTheArgumentsOfASolution(t *testing.T) {
	for arguments, want := range map[string]string{"": "[]", "--arg serve --arg=--fast": `["serve" "--fast"]`} {
		o, err := parseMaelstromOptions(strings.Fields(". --workload g-set " + arguments))
		if got := fmt.Sprintf("%q", o.arguments); got != want || o.others != nil || err != nil {
			t.Errorf("%q gives %s, leaves %q, and has the error %v", arguments, got, o.others, err)
		}
	}
}
