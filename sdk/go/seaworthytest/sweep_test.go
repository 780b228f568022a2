package seaworthytest

import (
	"os"
	"strings"
	"testing"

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
		if err := sweep(options); err == nil || !strings.Contains(err.Error(), want) {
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
