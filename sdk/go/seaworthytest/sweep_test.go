//go:build go1.27

package seaworthytest

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"seaworthy/go/internal/shell"
)

func TestDefaultsGiveWayToOptionsAndFlags(t *testing.T) {
	root, _ := moduleRoot()
	for want, options := range map[string]Options{
		"--test-defaults": {},
		"--test-defaults --seeds=3 --swarm-seeds=4":      {Seeds: 3, SwarmSeeds: 4},
		"swarm ./seaworthytest/sweep.go --test-defaults": {Scenarios: []string{"swarm", "sweep.go"}},
		"--seeds 5 --test-defaults":                      {Seeds: 3, Flags: []string{"--seeds", "5"}},
	} {
		if got := shell.Line(options.arguments(root)[1:]); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestNoVerdictIsAFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	expect := func(options Options, want string) {
		t.Helper()
		if err := sweep(t.Context(), options); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if err := os.WriteFile("go.mod", []byte("module empty"), 0o666); err != nil {
		t.Fatal(err)
	}
	expect(Options{}, "cannot build the package .")
	expect(Options{Command: []string{"true", "it's"}}, "has ended without a verdict")
	t.Setenv("SEAWORTHY", "./missing")
	expect(Options{}, "names ./missing, which is no program")
}

// hurriedTest has a deadline, and records its failure.
type hurriedTest struct {
	testing.TB
	deadline time.Time
	failure  string
}

func (t *hurriedTest) Deadline() (time.Time, bool) { return t.deadline, true }

func (t *hurriedTest) Fatalf(format string, arguments ...any) {
	t.failure = fmt.Sprintf(format, arguments...)
}

func TestTheFirstLineNamesTheViolation(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"go.mod":  "module empty",
		"failing": "#!/bin/sh\necho 1/200 runs in 10s >&2\necho VIOLATION a\necho Replay: it\nexit 1",
	} {
		if err := os.WriteFile(name, []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("SEAWORTHY", "./failing")
	test := &hurriedTest{TB: t, deadline: time.Now().Add(time.Hour)}
	Sweep(test, Options{Command: []string{"node"}})
	if want := "VIOLATION a\n\n1/200 runs in 10s\nVIOLATION a\nReplay: it\n"; test.failure != want {
		t.Errorf("got %q, want %q", test.failure, want)
	}
}

func TestTheDeadlineEndsASweepAndFailsTheTest(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"go.mod": "module empty",
		// An interrupted sweep without a failure may end with 0.
		"endless": "#!/bin/sh\ntrap 'exit 0' INT\necho $$ >pid\nwhile sleep 0.05; do :; done",
	} {
		if err := os.WriteFile(name, []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("SEAWORTHY", "./endless")
	test := &hurriedTest{TB: t, deadline: time.Now().Add(2 * time.Second)}
	Sweep(test, Options{Command: []string{"node"}})
	text, _ := os.ReadFile("pid")
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if !strings.Contains(test.failure, "before the deadline of the test") || err != nil || syscall.Kill(pid, 0) == nil {
		t.Errorf("the failure is %q, and the process %q may live on", test.failure, text)
	}
}
