//go:build go1.27 && linux && (amd64 || arm64)

package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// A revelation is a scenario in which a mistake shows only with a host fault, and a correct idiom passes.
type revelation struct {
	fault, mistake, idiom string
	nodes                 int
	duration, timeline    string
	// The report of the mistake has it.
	pattern string
}

func scenarioOf(t *testing.T, nodes int, duration, fields string) string {
	const format = `{"name": "test", "claim": "It runs.", "duration": %q, "cluster": {"nodes": %d}, "liveness": {"check": false} %s}`
	return filepath.Join(folderWith(t, map[string]string{"test.json": fmt.Sprintf(format, duration, nodes, fields)}), "test.json")
}

func (s builtServer) check(t *testing.T, seeds string, rows []revelation) {
	for _, row := range rows {
		t.Run(row.mistake, func(t *testing.T) {
			sweep := func(program, faults string) result {
				scenario := scenarioOf(t, row.nodes, row.duration, row.timeline+`, "host_faults": [`+faults+`]`)
				return s.simulate(t, program, "sweep", scenario, "--seeds", seeds, "--max-failures", "1", "--all-rows")
			}
			sweep(row.mistake, `"`+row.fault+`"`).expect(1, row.pattern)
			sweep(row.idiom, `"`+row.fault+`"`).expect(0)
			sweep(row.mistake, "").expect(0)
		})
	}
}

func invoke(node int, command string) string {
	return fmt.Sprintf(`{"invoke": {"client": 1, "node": %d, "command": {"key": "a", %s}}}`, node, command)
}

const (
	read, write, overwrite   = `"type": "read"`, `"type": "write", "value": 1`, `"type": "write", "value": 2`
	crash1, kill1, restart1  = `{"crash": [1]}`, `{"kill": [1]}`, `{"restart": [1]}`
	wallClockBack, lostWrite = `{"wall_clock_back": {"node": 1, "by": "5s"}}`, "VIOLATION linearizability"
)

func TestHostFaultsRevealMistakesOfAStore(t *testing.T) {
	s := buildServer(t, "testdata/store")
	powerLoss := timeline(invoke(1, write), crash1, restart1, invoke(1, read))
	lossInWrite := timeline(`{"crash_at": {"node": 1, "point": "after_append"}}`, invoke(1, write), restart1)
	s.check(t, "20", []revelation{
		{"rename_before_data", "rename-no-file-sync", "ring-ok", 1, "500ms", powerLoss, lostWrite},
		{"sync_without_names", "rename-then-other-sync", "ring-ok", 1, "500ms", powerLoss, lostWrite},
		{"range_sync", "mmap-wrong-range", "mmap-msync", 1, "500ms", powerLoss, lostWrite},
		{"zero_tail", "zero-tail", "ok", 1, "500ms", lossInWrite, "no_panic.*invalid argument"},
	})
	s.check(t, "4", []revelation{
		{"split_read", "read-once", "ok", 1, "500ms", timeline(invoke(1, write)), "a request has no end"},
		{"time_wait", "no-reuseaddr", "ok", 1, "500ms", timeline(invoke(1, write), kill1, restart1), "address already in use"},
		{"refused_datagram", "udp-refused", "udp-ok", 2, "500ms", timeline(kill1), "connection refused"},
	})
	run := func(program string, nodes int, actions ...string) result {
		return s.simulate(t, program, "run", scenarioOf(t, nodes, "1s", timeline(actions...)), "--seed", "0")
	}
	t.Run("versions from the wall clock", func(t *testing.T) {
		for program, code := range map[string]int{"wall-clock-versions": 1, "ok": 0} {
			run(program, 1, invoke(1, write), wallClockBack, invoke(1, overwrite), kill1, restart1, invoke(1, read)).expect(code)
		}
	})
	t.Run("a lease on the wall clock", func(t *testing.T) {
		back := strings.Replace(wallClockBack, "1", "2", 1)
		for program, code := range map[string]int{"lease-wall": 1, "lease-monotonic": 0} {
			run(program, 2, invoke(2, read), back, invoke(1, write), `{"restart": [2]}`, invoke(2, read)).expect(code)
		}
	})
}

func testHostFaults(t *testing.T, s builtServer) {
	pause := timeline(`{"pause": 1}`, `{"resume": 1}`)
	s.check(t, "8", []revelation{
		{"late_timers", "lease mistake", "lease", 2, "300ms", pause, "it serves after its lease"},
		{"late_timers", "deadline", "lease", 2, "300ms", pause, "the data has come before the timer"},
		{"range_sync", "ranges mistake", "ranges", 2, "300ms", timeline(crash1, restart1), "another page is lost"},
	})
	s.check(t, "1", []revelation{
		{"short_write", "send mistake", "send", 2, "300ms", "", "the message has 32768 bytes"},
		{"keep_alive_probes", "keep-alive mistake", "keep-alive", 2, "30s", timeline(crash1), "the dead peer is not noticed"},
	})
	for _, row := range []struct {
		name, program, fields string
		code                  int
		pattern               string
	}{
		{"a short write leaves the socket writable", "send", `, "host_faults": ["short_write"]`, 0, "it is sent: <nil>"},
		{"keep-alive ends after its probes", "keep-alive", timeline(crash1) + `, "host_faults": ["keep_alive_probes"]`, 0, "timed out after 4s"},
		{"only the wall clock steps", "clocks", timeline(wallClockBack), 0, `monotonic 150ms, wall -4.85s, moved by -5s`},
		{"a step outlasts the process", "clocks", timeline(wallClockBack, kill1, restart1), 0, `starts at 19:27:21.*starts at 19:27:16`},
		{"an exit is a violation", "join", "", 1, "no_panic.*it cannot join"},
		{"a supervisor restarts after an exit", "join supervised", "", 0, "it cannot join.*n2 logs: has joined"},
		{"a supervisor excuses no panic", "panic supervised", "", 1, "no_panic.*it has gone wrong"},
		{"a lost disk must be declared", "mapped", timeline(`{"wipe": 1}`), 2, "survives_lost_disk"},
		{"a lost disk is installed again", "identity loses-disks", timeline(`{"wipe": 1}`), 0, `0\.1000.*it's set 5 n1 root`},
	} {
		t.Run(row.name, func(t *testing.T) {
			s.simulate(t, row.program, "run", scenarioOf(t, 3, "5s", row.fields), "--seed", "0", "--trace").expect(row.code, row.pattern)
		})
	}
	t.Run("a single node", func(t *testing.T) {
		s.simulate(t, "idle alone", "sweep", "servers", "--seeds", "2").expect(0, "ok: 2 runs")
	})
}

func TestTheDefaultSweepTellsMistakesOfAStoreFromIdioms(t *testing.T) {
	if !*isLong {
		t.Skip("sdk/go/long-test runs it")
	}
	s := buildServer(t, "testdata/store")
	mistakes := map[string]string{
		"zero-tail": "invalid argument", "no-reuseaddr": "address already in use", "udp-refused": "write: connection refused",
		"read-once": "a request has no end",
	}
	for mistake := range strings.FieldsSeq(`no-sync sync-file-range mmap-no-msync mmap-wrong-range rename-no-file-sync
		rename-no-folder-sync rename-then-other-sync ring-no-folder-sync truncate-in-place torn-tail no-sync-at-start retry-fsync
		short-file-write wall-clock-versions lease-wall`) {
		mistakes[mistake] = lostWrite
	}
	for mistake, pattern := range mistakes {
		t.Run("mistakes/"+mistake, func(t *testing.T) {
			seeds := "1"
			if mistake == "short-file-write" {
				// Any later write repairs the file, so only about one run in 130 shows the loss.
				seeds = "4"
			}
			s.simulate(t, mistake, "sweep", "--swarm-seeds", seeds, "--max-failures", "1", "--all-rows").expect(1, pattern)
		})
	}
	for idiom := range strings.FieldsSeq("ok o-dsync fallocate-fdatasync mmap-msync ring-ok half-close udp-ok lease-monotonic") {
		t.Run("idioms/"+idiom, func(t *testing.T) { s.simulate(t, idiom, "sweep", "servers", "--seeds", "30").expect(0, "ok: 30 runs") })
	}
}
