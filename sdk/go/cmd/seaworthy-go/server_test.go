//go:build go1.27 && linux && (amd64 || arm64)

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// builtServer is a program in a folder of its own.
type builtServer string

func buildServer(t *testing.T, source string) builtServer {
	folder := t.TempDir()
	tool(t, source, "build", "-o", filepath.Join(folder, "server")).expect(0, "^$")
	return builtServer(folder)
}

func (s builtServer) simulate(t *testing.T, argument string, arguments ...string) result {
	return start(t, string(s), os.Getenv("SEAWORTHY"), append([]string{"--system", "./server " + argument}, arguments...)...)
}

func scenarioWith(t *testing.T, fields string) string {
	const format = `{"name": "test", "claim": "It runs.", "duration": "1s", "cluster": {"nodes": 3}, "liveness": {"within": "1s"} %s}`
	return filepath.Join(folderWith(t, map[string]string{"test.json": fmt.Sprintf(format, fields)}), "test.json")
}

func timeline(actions ...string) string {
	for i, action := range actions {
		actions[i] = fmt.Sprintf(`{"at": "%dms", "do": %s}`, 100*(i+1), action)
	}
	return `, "timeline": [` + strings.Join(actions, ", ") + "]"
}

func TestServerHosts(t *testing.T) {
	s := buildServer(t, "testdata/hosts")
	t.Setenv("SEAWORTHY_MAX_LOG_MIB", "1")
	t.Setenv("SEAWORTHY_MAX_DATA_MIB", "48")
	const isDone = "it is done"
	const restart, setAtLeader = `{"restart": [1]}`, `{"operate": {"command": "set", "node": "leader"}}`
	for _, row := range []struct {
		name, program, scenario string
		code                    int
		pattern                 string
	}{
		{"a host has a name and addresses", "identity", "", 0, `n3 \[127.0.0.1/8 10.0.0.3/16\] \[10.0.0.2\] \[10.0.1.3\] true 0.0.0.0:80`},
		{"variables come before init, and installed files survive", "identity", timeline(`{"crash": [1]}`, restart), 0, `0\.2000.*it's set 5 n1 root`},
		{"a disk has a size", "full", "", 0, `written 32764 KiB: write /data/large: no space left on device.*after a removal: <nil>`},
		{"a large write arrives whole", "large", timeline(`{"kill": [1]}`, restart), 0, `it is the same: true`},
		{"stores to a mapping survive a kill", "mapped", timeline(`{"kill": [1]}`, restart), 0, `this is start 2`},
		{"a sync can fail", "syncs", timeline(`{"fail_sync": 1}`), 0, `sync /data/log: input/output error`},
		{"SIGTERM reaches Notify", "graceful", timeline(`{"stop": 1}`, restart), 0, `stopping, because it was terminated`},
		{"SIGTERM ends a host by default", "idle", timeline(`{"stop": 1}`, restart), 0, `143`},
		{"the operator has a host, and a fault can aim at the leader", "operated", timeline(setAtLeader), 1, `n3 is set by 10.0.1.0.*VIOLATION converge`},
		{"the watched values converge", "operated", "", 0, `\nok\n`},
		{"an exit has the last words", "exit", "", 1, `no_panic.*exit code 3: its last words`},
		{"a panic has its place", "panic", "", 1, `no_panic.*it has gone wrong\s+at main.go:\d+`},
		{"an unknown system call", "system-call", "", 3, `the system call \d+, by syscall.InotifyInit1 at main.go:\d+`},
		{"a subprocess", "subprocess", "", 3, `the subprocess git, by exec.\(\*Cmd\).Run at main.go:\d+`},
		{"a raw socket", "raw-socket", "", 3, `a socket of the family 2 and the type 3, by net.ListenPacket at main.go:\d+`},
		{"a profile", "profile", "", 3, `a CPU profile, by pprof.StartCPUProfile at main.go:\d+`},
		{"a hole in a file", "punch", "", 3, `fallocate with the mode 3, by syscall.Fallocate at limits.go:\d+`},
		{"a file without a name", "temporary", "", 3, `O_TMPFILE\), by syscall.Open at limits.go:\d+`},
		{"sendfile without another way", "sendfile", "", 3, `by syscall.Sendfile at limits.go:\d+`},
		{"a resource limit that is reached", "few-files", "", 3, `RLIMIT_NOFILE, by os.Open at limits.go:\d+`},
		{"a probe for locks on stdin gets an answer", "lock-probe", "", 0, `the probe says: invalid argument`},
		{"O_DIRECT needs alignment", "direct", "", 0, `3 bytes: [^\n]*invalid argument.*512 bytes: [^\n]*invalid argument.*4096 bytes: <nil>`},
		{"a long loop with locks", "locks", "", 0, isDone},
		{"a long loop that counts", "counts", "", 0, isDone},
		{"many goroutines", "goroutines", "", 0, isDone},
		{"much garbage at one instant", "garbage", "", 0, isDone},
		{"a deep recursion", "deep", "", 0, isDone},
		{"holes take neither space nor memory", "holes", "", 0, isDone},
		{"a flood of lines", "flood", "", 3, `1 MiB of log \(raise SEAWORTHY_MAX_LOG_MIB\), at limits.go:\d+`},
		{"much data", "much-data", "", 3, `in its files \(raise SEAWORTHY_MAX_DATA_MIB\), at limits.go:\d+`},
		{"a panic keeps the log of its step", "last-words", "", 1, `a note.*a whole line.*and half a line.*VIOLATION`},
		{"a nil host", "nil-host", "", 1, `no_panic.*nil pointer.*failures.go`},
		{"a fact that is no JSON", "wrong-fact", "", 1, `no_panic.*unsupported type.*failures.go`},
		{"a panic in a method that the SDK calls", "callback", "", 1, `no_panic.*it is no JSON`},
		{"a panic in a watcher", "watcher", "", 1, `no_panic.*it does not know`},
		{"a watcher from the standard library", "standard-watcher", "", 1, `no_panic.*nil pointer`},
		{"an unlock too many", "unlock", "", 1, `no_panic.*unlock of unlocked mutex`},
		{"a nil mutex", "nil-mutex", "", 1, `no_panic.*nil pointer`},
		{"a stub for cgo", "cgo-stub", "", 3, `UNDECIDED.*cgo, after the message ".*Binary was compiled`},
	} {
		t.Run(row.name, func(t *testing.T) {
			s.simulate(t, row.program, "run", scenarioWith(t, row.scenario), "--trace").expect(row.code, row.pattern)
		})
	}
	testHostFaults(t, s)
	testWorkloads(t, s)
	t.Run("the limit of scheduling points can be raised", func(t *testing.T) {
		t.Setenv("SEAWORTHY_MAX_POINTS_MILLIONS", "1")
		for _, program := range []string{"spin", "polls"} {
			s.simulate(t, program, "run", scenarioWith(t, "")).expect(3, `1 million scheduling.*raise SEAWORTHY_MAX_POINTS_MILLIONS\), at limits.go:\d+`)
		}
		t.Setenv("SEAWORTHY_MAX_POINTS_MILLIONS", "2")
		s.simulate(t, "polls", "run", scenarioWith(t, ""), "--trace").expect(0, isDone)
		t.Setenv("SEAWORTHY_MAX_POINTS_MILLIONS", "many")
		s.simulate(t, "polls", "run", scenarioWith(t, "")).expect(2, "must be a whole number")
	})
	t.Run("a step that never ends has its place", func(t *testing.T) {
		s.simulate(t, "endless-count", "--system-timeout", "500ms", "run", scenarioWith(t, "")).expect(3, `limits.go:\d+`, "--system-timeout")
	})
	t.Run("addresses and collections repeat, with and without a trace", func(t *testing.T) {
		scenario := scenarioWith(t, timeline(`{"crash": [1]}`, restart))
		traced := s.simulate(t, "repeats", "run", scenario, "--trace").expect(0, `after [2-9] collections`)
		s.simulate(t, "repeats", "run", scenario).expect(0, regexp.MustCompile(`fingerprint \w+`).FindString(traced.output))
		s.simulate(t, "repeats", "sweep", scenario, "--seeds", "2", "--verify-determinism").expect(0, "ok: 2 runs, 2 distinct")
	})
	t.Run("a stall reaches a rare point after a thousand others", func(t *testing.T) {
		scenario := scenarioWith(t, `, "fault_points": [{"name": "stall", "probability": 0.3}]`)
		s.simulate(t, "stalls", "sweep", scenario, "--seeds", "4", "--max-failures", "1", "--all-rows").
			expect(1, `the rare point has stalled.*goes on at repeats.go:\d+ in main.passManyPoints`)
	})
}

func TestAServerThatNeedsCgoIsToldWhere(t *testing.T) {
	folder := folderWith(t, map[string]string{
		"go.mod":       "module example.com/server\ngo 1.25\n",
		"main.go":      "package main\nimport \"example.com/server/fast\"\nfunc main() { fast.Run() }\n",
		"fast/fast.go": "package fast\nimport \"C\"\nfunc Run() {}\n",
	})
	tool(t, folder, "build").expect(2, "unsupported: cgo, which the package example.com/server/fast uses in fast.go")
}

func TestCgoIsBlamedOnlyForWhatItLacks(t *testing.T) {
	for _, row := range []struct {
		name, main, portable string
		isBlamed             bool
	}{
		{"a missing import", `import _ "absent"; func main() { fast.Run() }`, "func Run() {}", false},
		{"a typo", "func main() { fast.Run(); typo() }", "func Run() {}", false},
		{"a function that the importer lacks", "func main() { fast.Run() }", "", true},
		{"a function that the package lacks", "func main() { fast.Run() }", "func Run() { inC() }", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			result := tool(t, folderWith(t, map[string]string{
				"go.mod":           "module example.com/server\ngo 1.25\n",
				"main.go":          "package main\nimport \"example.com/server/fast\"\n" + row.main,
				"fast/fast.go":     "package fast\nimport \"C\"\nfunc Run() {}\nfunc inC() {}\n",
				"fast/portable.go": "//go:build !cgo\n\npackage fast\n" + row.portable,
			}), "build").expect(2, "failed")
			if strings.Contains(result.output, "unsupported: cgo") != row.isBlamed {
				t.Errorf("cgo should be blamed: %v\n%s", row.isBlamed, result.output)
			}
		})
	}
}

func TestTheStarterOfAServerLosesAWriteUntilItSyncs(t *testing.T) {
	files := map[string]string{
		"go.mod": "module example.com/server\ngo 1.25\nrequire seaworthy/go v0.0.0\nreplace seaworthy/go => " + absolute(t, "../..") + "\n",
	}
	for _, name := range []string{"main.go", "store.go"} {
		text, err := os.ReadFile("../../starter/server/" + name)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}
	scenario := scenarioWith(t, `, "workload": {}`+timeline(`{"crash": ["all"]}`, `{"restart": ["all"]}`))
	sweep := []string{"sweep", scenario, "--seeds", "4", "--max-failures", "1"}
	buildServer(t, folderWith(t, files)).simulate(t, "", sweep...).expect(1, "VIOLATION linearizability")
	files["store.go"] = strings.Replace(files["store.go"], "Sync().\n\treturn nil", "\n\treturn s.journal.Sync()", 1)
	buildServer(t, folderWith(t, files)).simulate(t, "", sweep...).expect(0, "ok: 4 runs")
}
