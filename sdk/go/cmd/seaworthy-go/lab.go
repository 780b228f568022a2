//go:build go1.27

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"seaworthy/go/internal/overlay"
	"seaworthy/go/lab/settings"
	"seaworthy/go/lab/source"
)

var labCommand = command{
	name:    "lab",
	summary: "Test a solution to the MIT 6.5840 (6.824) Raft lab",
	help: `<DIR> [OPTIONS] [COMMAND]...

Arguments:
  <DIR>         The repository, or its raft or raft1 package; never modified
  [COMMAND]...  A seaworthy command, such as replay or shrink
                [default: sweep --for 1min --max-failures 1]

Options:
  --part <A|B|C|D>      Test up to this part: elections, log, persistence,
                        snapshots [default: the lab's last part]
  --prints              Include the solution's output in traces
  --timeouts <H,A,B>    Heartbeat, shortest and longest election timeout, such
                        as 100ms,300ms,600ms [default: measured]

Options that disable conditions that the course rarely or never tests:
  --odd-clusters        Use only clusters of 3, 5 or 7 nodes
  --no-late-calls       Never let a call be overtaken by more than 30 ms, and
                        disable pauses and clock jumps
  --no-interleavings    Never interrupt a goroutine
  --snapshot-every <N>  Entries per snapshot [default: 1 to 50]
  --like-course         All four, with a snapshot every 10 entries`,
	run: runLab,
}

func labFlags(s *settings.Settings) *flag.FlagSet {
	flags := flag.NewFlagSet("lab", flag.ContinueOnError)
	flags.BoolVar(&s.Prints, "prints", false, "")
	flags.BoolVar(&s.OddClusters, "odd-clusters", false, "")
	flags.BoolVar(&s.NoLateCalls, "no-late-calls", false, "")
	flags.BoolVar(&s.NoInterleavings, "no-interleavings", false, "")
	flags.BoolFunc("like-course", "", func(string) error {
		s.OddClusters, s.NoLateCalls, s.NoInterleavings, s.SnapshotEvery = true, true, true, cmp.Or(s.SnapshotEvery, 10)
		return nil
	})
	flags.Func("snapshot-every", "", func(text string) (err error) {
		if s.SnapshotEvery, err = strconv.Atoi(text); err != nil || s.SnapshotEvery < 1 {
			return errors.New("expected a number from 1 on")
		}
		return nil
	})
	flags.Func("part", "", func(text string) error {
		// The Raft lab has the number 2 or 3.
		if s.Part = strings.ToUpper(strings.TrimLeft(text, "23")); len(s.Part) != 1 || !strings.Contains("ABCD", s.Part) {
			return errors.New("expected A, B, C or D; " + source.OnlyRaft)
		}
		return nil
	})
	flags.Func("timeouts", "", func(text string) error {
		for _, target := range []*time.Duration{&s.Heartbeat, &s.ElectionMin, &s.ElectionMax} {
			var word string
			word, text, _ = strings.Cut(text, ",")
			*target, _ = time.ParseDuration(word)
		}
		if text != "" || s.Heartbeat < time.Millisecond || s.ElectionMin <= s.Heartbeat || s.ElectionMax < s.ElectionMin {
			return errors.New("expected three rising times, such as 100ms,300ms,600ms")
		}
		return nil
	})
	return flags
}

// takeOptions sets the known options, wherever they are. It returns them, and the other arguments.
func takeOptions(flags *flag.FlagSet, arguments []string) (taken, others []string, err error) {
	for i := 0; i < len(arguments); i++ {
		name, value, hasValue := strings.Cut(arguments[i], "=")
		option := flags.Lookup(strings.TrimPrefix(name, "--"))
		if option == nil || !strings.HasPrefix(name, "--") {
			others = append(others, arguments[i])
			continue
		}
		first := i
		if _, isSwitch := option.Value.(interface{ IsBoolFlag() bool }); isSwitch && hasValue {
			return nil, nil, usageError(name + " takes no value")
		} else if isSwitch {
			value = "true"
		} else if !hasValue && i+1 < len(arguments) {
			i++
			value = arguments[i]
		}
		if err := option.Value.Set(value); err != nil {
			return nil, nil, usageError(fmt.Sprintf("invalid value %q for %s: %v", value, name, err))
		}
		taken = append(taken, arguments[first:i+1]...)
	}
	return taken, others, nil
}

// withDefaultSweep takes arguments without a command for options of a sweep.
func withDefaultSweep(arguments []string) []string {
	has := func(options ...string) bool {
		return slices.ContainsFunc(arguments, func(word string) bool { return slices.Contains(options, strings.Split(word, "=")[0]) })
	}
	// Reports put --system-timeout before the command.
	if len(arguments) > 0 && !strings.HasPrefix(arguments[0], "-") || has("sweep", "run", "replay", "shrink", "harm", "keep", "process") {
		return arguments
	}
	sweep := []string{"sweep"}
	if !has("--for", "--runs", "--seeds", "--swarm-seeds") {
		sweep = append(sweep, "--for", "1min")
	}
	if !has("--max-failures") {
		sweep = append(sweep, "--max-failures", "1")
	}
	return append(sweep, arguments...)
}

var partWithNumber = regexp.MustCompile(`--part[ =]3(\w)`)

func runLab(arguments []string) error {
	var s settings.Settings
	options, arguments, err := takeOptions(labFlags(&s), arguments)
	switch {
	case err != nil:
		return err
	case slices.ContainsFunc(arguments[:min(2, len(arguments))], isHelp):
		return flag.ErrHelp
	case len(arguments) == 0 || arguments[0] == "" || arguments[0][0] == '-':
		return usageError("the folder of the solution must come first")
	}
	folder, err := source.Find(arguments[0])
	if err != nil {
		return err
	}
	program, copied, err := buildSolution(folder)
	if err != nil {
		return err
	}
	if part := partWithNumber.FindStringSubmatch(strings.Join(options, " ")); part != nil && copied.IsLab2 {
		return fmt.Errorf("in your course, Raft is lab 2, and 3%s is a part of kvraft: %s", part[1], source.OnlyRaft)
	}
	if err := completeSettings(&s, program, copied); err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "%s, up to part %s: heartbeats every %v, elections after %v to %v; n1 is peers[0]\n",
		folder, s.Part, s.Heartbeat, s.ElectionMin, s.ElectionMax)
	encoded, err := json.Marshal(s)
	if err != nil {
		return err
	}
	words := append([]string{"lab", arguments[0]}, options...)
	return simulate([]string{program, string(encoded)}, words, withDefaultSweep(arguments[1:]))
}

func buildSolution(folder string) (program string, copied *source.Copy, err error) {
	if folder, err = filepath.Abs(folder); err != nil {
		return "", nil, err
	}
	sdk := os.Getenv("SEAWORTHY_GO_SDK")
	if sdk == "" {
		return "", nil, errors.New("the variable SEAWORTHY_GO_SDK is not set: run this tool as `seaworthy go`")
	}
	if copied, err = source.NewCopy(folder, sdk); err != nil {
		return "", nil, err
	}
	for _, warning := range copied.Warnings {
		fmt.Fprintln(os.Stderr, "warning:", warning)
	}
	cache, err := lockedCacheFolder("labs", folder)
	if err != nil {
		return "", nil, err
	}
	build := overlay.Build{
		Folder: filepath.Join(cache, "source"), Package: ".", Output: filepath.Join(cache, "lab"), OnlyInNodes: true,
		Flags: []string{"-mod=mod"}, Env: []string{"GO111MODULE=on", "GOWORK=off"},
		Relocation: &overlay.Relocation{ModuleFile: filepath.Join(cache, "source", "go.mod"), UserFolder: folder},
	}
	if err := copied.Write(build.Folder); err != nil {
		return "", nil, err
	}
	if _, err := os.Stat(build.Output); err != nil {
		fmt.Fprintln(os.Stderr, "building the solution; on a new machine, this can take a minute")
	}
	shared, err := build.Run()
	if err != nil {
		text := strings.ReplaceAll(err.Error(), build.Folder+"/", "")
		for target, origin := range copied.Origins {
			text = strings.ReplaceAll(text, target, origin)
		}
		return "", nil, errors.New(text)
	}
	warnOfSharedVariables(shared)
	return build.Output, copied, nil
}

// completeSettings adds what the options have left open.
func completeSettings(s *settings.Settings, program string, copied *source.Copy) error {
	var measured settings.Findings
	output, err := exec.Command(program).Output()
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		return fmt.Errorf("cannot run the solution: %s", strings.TrimSpace(string(exit.Stderr)))
	} else if err = cmp.Or(err, json.Unmarshal(output, &measured)); err != nil {
		return fmt.Errorf("measuring the solution: %w", err)
	}
	s.IsOldTester, s.NoCondInstall = copied.IsOldTester, copied.TesterLacksCondInstall
	s.AppliesAfterMake = copied.TesterAppliesAfterMake
	if len(measured.LostFields) > 0 {
		fmt.Fprintln(os.Stderr, "warning: labgob loses lower-case fields in calls and in the persister:", strings.Join(measured.LostFields, ", "))
	}
	switch {
	case s.Part == "D" && !measured.HasSnapshots:
		return errors.New("part D needs the method Snapshot(index, snapshot), and SnapshotValid in ApplyMsg")
	case s.Part == "" && measured.HasSnapshots && !copied.TesterLacksSnapshots:
		s.Part = "D"
	case s.Part == "":
		s.Part = "C"
	}
	if measured.Heartbeat != 0 && !measured.Persists && "C" <= s.Part {
		fmt.Fprintln(os.Stderr, "warning: an election saves nothing to the persister; if part C is not done, add --part B")
	}
	if s.Heartbeat == 0 {
		s.Measured = measured.Measured
	}
	if s.Heartbeat == 0 {
		fmt.Fprintln(os.Stderr, "warning: the timeouts are guessed, because elections do not work even without faults")
		s.Heartbeat, s.ElectionMin, s.ElectionMax = 100*time.Millisecond, 300*time.Millisecond, 600*time.Millisecond
	}
	return nil
}
