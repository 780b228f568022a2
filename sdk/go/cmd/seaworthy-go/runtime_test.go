//go:build go1.27

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// What the report of each wrong probe must say.
var probeReports = map[string]string{
	"lock-race":       `an update is lost\s+at wrong.go:\d+ in main.lockRace`,
	"channel-race":    `the second is first.*main.channelRace`,
	"lock-order":      `deadlock: .*holds the mutex locked at wrong.go:\d+ in main.lockOrder`,
	"send-under-lock": `"no deadlock".*chan send, holds the mutex.*sync.Mutex.Lock\] at wrong.go`,
	"no-unlock":       `"no deadlock".*the goroutine that locked it at wrong.go:\d+ in \S+ has ended`,
	"no-receiver":     `"no deadlock".*goroutines \[chan send\] at wrong.go`,
	"spin":            `busy loop: .*at wrong.go:\d+ in main.spin`,
	"ping-pong":       `busy loop: .*main.pingPong.func1`,
	"recursion":       `stack overflow\s+at wrong.go:\d+ in main.recursion`,
	"panic":           `index out of range \[1\] with length 1\s+at wrong.go`,
	"unlock":          `unlock of unlocked mutex\s+at wrong.go`,
	"fatal":           `os.Exit\(1\): .*giving up\s+at wrong.go`,
	"file":            `cannot use state.txt: .*at wrong.go`,
	"folder":          `cannot use the file system: .*at wrong.go`,
	"shared-channel":  `a channel that was made outside of its node.*at main.go`,
	"socket":          `cannot use a real socket: .*at wrong.go`,
}

// The same for the probes that need the fault point map_order or preempt.
var unspecifiedReports = map[string]string{
	"order-range":      `facts_agree.*the order of maps is random .*at unspecified.go:22`,
	"order-large":      `facts_agree.*the order of maps is random .*at unspecified.go:32`,
	"order-sync":       `facts_agree.*the order of maps is random .*at unspecified.go:39`,
	"order-library":    `facts_agree.*the order of maps is random in libraries`,
	"preempt-function": interrupted, "preempt-method": interrupted, "preempt-pointer": interrupted,
	"preempt-value": interrupted, "preempt-sync": interrupted, "preempt-context": interrupted,
}

const interrupted = `it was interrupted.*goes on at unspecified.go`

func TestRuntime(t *testing.T) {
	folder, scenario := t.TempDir(), absolute(t, "testdata/crashes.json")
	tool(t, "testdata/probes", "build", "-o", filepath.Join(folder, "probes")).expect(0, "^$")
	simulate := func(t *testing.T, probe string, arguments ...string) result {
		return start(t, folder, os.Getenv("SEAWORTHY"), append([]string{"--system", "./probes " + probe}, arguments...)...)
	}
	for _, probe := range []string{"repeats", "variables"} {
		t.Run(probe, func(t *testing.T) {
			simulate(t, probe, "sweep", scenario, "--seeds", "8", "--verify-determinism").expect(0, "ok: 8 runs, 8 distinct")
		})
	}
	t.Run("a crash ends goroutines", func(t *testing.T) {
		simulate(t, "crash", "sweep", scenario, "--seeds", "60").expect(0, "ok: 60 runs")
	})
	t.Run("correct probes come to their end", func(t *testing.T) {
		simulate(t, "repeats", "run", scenario, "--trace").expect(0, "sum")
		simulate(t, "variables", "run", scenario, "--trace").expect(0, "all variables are its own")
		simulate(t, "work", "run", scenario, "--trace").expect(0, "the work is done")
	})
	t.Run("the handlers of a Raft may block, and ordered links stay ordered", func(t *testing.T) {
		const inputs = `{"type":"start","node":1,"now":0,"term":4,"settings":{"election_timeout_max":300000}}
			{"type":"campaign","node":1,"now":0}
			{"type":"message","node":1,"now":0,"from":2,"message":{"type":"Slow"}}
			{"type":"message","node":1,"now":0,"from":2,"message":{"type":"Fast"}}
			{"type":"timeout","node":1,"now":1000}`
		start(t, folder, "sh", "-c", `echo "$0" | ./probes raft`, inputs).
			expect(0, `"deadline":1000.*"type":"term","term":5`, `"notes":\["Slow","Fast"\]`)
	})
	for probe, report := range probeReports {
		t.Run(probe, func(t *testing.T) { simulate(t, probe, "run", scenario).expect(1, report) })
	}
	unspecified := absolute(t, "testdata/unspecified.json")
	for _, probe := range []string{"harmless", "hand-off", "repeats"} {
		t.Run(probe+" survives what Go leaves unspecified", func(t *testing.T) {
			simulate(t, probe, "sweep", unspecified, "--seeds", "4", "--verify-determinism").expect(0, "ok: 4 runs")
		})
	}
	for probe, report := range unspecifiedReports {
		t.Run(probe, func(t *testing.T) {
			simulate(t, probe, "sweep", unspecified, "--seeds", "9", "--max-failures", "1", "--all-rows").expect(1, report)
			// A stored scenario has only the fault points yield and stall, which must not act in other places.
			simulate(t, probe, "run", scenario).expect(0)
		})
	}
	t.Run("a scenario that the runtime of 0.1.2 has kept still fails", func(t *testing.T) {
		simulate(t, "mixed-race", "run", absolute(t, "testdata/kept-0.1.2/mixed-race.json")).
			expect(1, `\(step 87\).*an update is lost`)
	})
	t.Run("shrink names the map whose order matters", func(t *testing.T) {
		failure := simulate(t, "order-later", "sweep", unspecified, "--max-failures", "1").expect(1).savedFailure()
		simulate(t, "order-later", "shrink", failure, "--candidates", "150").
			expect(0, `"fault_points": \[\{ "name": "map_order"[^}]*\}\]`, `logs: from here on, the order of maps is random at unspecified.go:22 `)
	})
	t.Run("shrink keeps only the stall that matters", func(t *testing.T) {
		failure := simulate(t, "lock-race", "sweep", scenario, "--max-failures", "1").expect(1).savedFailure()
		shrunk := simulate(t, "lock-race", "shrink", failure).expect(0, `"fault_points": \[\{ "name": "stall"[^}]*\}\]`)
		if strings.Contains(shrunk.output, `"probability"`) {
			t.Errorf("the stalls are still random:\n%s", shrunk.output)
		}
	})
}
