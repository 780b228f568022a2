package main

import (
	"os"
	"testing"

	"seaworthy/go/seaworthytest"
)

// A failure prints a report and the commands to replay, shrink and keep it.
func TestSurvivesFaults(t *testing.T) {
	seaworthytest.Sweep(t, seaworthytest.Options{})
}

func TestKeptFailuresAreFixed(t *testing.T) {
	const kept = "scenarios/regressions"
	if _, err := os.Stat(kept); os.IsNotExist(err) {
		t.Skip("`seaworthy keep` has not written a scenario yet")
	}
	seaworthytest.Sweep(t, seaworthytest.Options{Scenarios: []string{kept}})
}
