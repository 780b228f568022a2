//go:build go1.27

// Package seaworthytest runs sweeps of Seaworthy in `go test`.
package seaworthytest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"seaworthy/go/internal/gomod"
	"seaworthy/go/internal/shell"
)

// Options say what to sweep. The zero value sweeps the package of the test, with the defaults of
// `seaworthy sweep --test-defaults`.
type Options struct {
	// Package is the main package that calls Serve, as `go run` takes it in the folder of the test. The default is ".".
	Package string
	// Command replaces `go run` and the package by other words. It runs in the root of the module.
	Command []string
	// Scenarios are names, or files and folders relative to the test. Without any, bundled and random ones run.
	Scenarios []string
	// Seeds is the number of runs of each scenario.
	Seeds int
	// SwarmSeeds adds about 100 random scenarios each.
	SwarmSeeds int
	// Flags are further arguments of `seaworthy sweep`. Their paths are relative to the root of the module.
	Flags []string
}

// Sweep runs `seaworthy sweep`, and fails the test with the first report. The commands in that report work in the root
// of the module, and use the source as it is then. A sweep without a verdict fails the test too. So does
// one that is still running just before the deadline of `go test -timeout`, which ends it.
//
// The program is that of the variable SEAWORTHY, or else seaworthy on the path. `go test` never caches the result.
func Sweep(t testing.TB, options Options) {
	t.Helper()
	ctx := t.Context()
	if test, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		// At the deadline, the test's process panics, and would leave the simulator running.
		if deadline, ok := test.Deadline(); ok {
			var cancel context.CancelFunc
			ctx, cancel = context.WithDeadline(ctx, deadline.Add(-min(2*timeToStop, time.Until(deadline)/4)))
			defer cancel()
		}
	}
	if err := sweep(ctx, options); err != nil {
		t.Fatalf("%v", err)
	}
}

// The time from the interrupt of a command to its kill.
const timeToStop = time.Second

// commandIn returns a command that is interrupted when the context ends, so that it can end the processes that it has started.
func commandIn(ctx context.Context, folder, program string, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, program, arguments...)
	command.Dir, command.WaitDelay = folder, timeToStop
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	return command
}

func sweep(ctx context.Context, options Options) error {
	program, err := findProgram()
	if err != nil {
		return err
	}
	root, err := moduleRoot()
	if err != nil {
		return err
	}
	if err := preventCaching(root); err != nil {
		return err
	}
	system, err := options.system(ctx, program, root)
	if err != nil {
		return err
	}
	command := commandIn(ctx, root, program, append([]string{"--system", shell.Line(system)}, options.arguments(root)...)...)
	command.Env = append(command.Environ(), "SEAWORTHY_COMMAND="+shell.Line([]string{program}))
	var stdout, stderr strings.Builder
	command.Stdout, command.Stderr = &stdout, &stderr
	err = command.Run()
	report := stderr.String() + stdout.String()
	switch code := command.ProcessState.ExitCode(); {
	case code == 1 || code == 5: // A violation, or two runs of one seed that differ.
		return errors.New(withHeadline(report))
	case ctx.Err() != nil:
		return fmt.Errorf("the sweep was stopped before the deadline of the test; raise `go test -timeout`, or sweep less:\n%s", report)
	case code == 0:
		// The warnings, and the checks that the system does not get.
		fmt.Fprint(os.Stderr, stderr.String())
		return nil
	}
	return fmt.Errorf("%s has ended without a verdict (%w):\n%s", shell.Line(command.Args), err, report)
}

// withHeadline repeats the violation at the top, because the summary of a test runner may show only the first line, and
// progress comes before the violation.
func withHeadline(report string) string {
	headline := regexp.MustCompile(`(?m)^(VIOLATION |error: ).*`).FindStringIndex(report)
	if headline == nil || headline[0] == 0 {
		return report
	}
	return report[headline[0]:headline[1]] + "\n\n" + report
}

// system returns the command of the system. That is `go run`, because a built program would be outdated after a fix.
func (o Options) system(ctx context.Context, program, root string) ([]string, error) {
	if len(o.Command) > 0 {
		if o.Package != "" {
			return nil, errors.New("set either Package or Command")
		}
		return o.Command, nil
	}
	target := fromRoot(root, cmp.Or(o.Package, "."))
	// This fills the build cache, so that compiling does not count as a node that hangs.
	build := commandIn(ctx, root, "go", "run", "-exec", "true", target)
	run := []string{"go", "run", target}
	if needsDeterministicRuntime(root, target) {
		build, run = commandIn(ctx, root, program, "go", "build", "-o", os.DevNull, target), append([]string{program}, run...)
	}
	if text, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("cannot build the package %s (%w):\n%s", target, err, text)
	}
	return run, nil
}

func needsDeterministicRuntime(root, target string) bool {
	list := exec.Command("go", "list", "-deps", target)
	list.Dir = root
	packages, _ := list.Output() // The build reports an error.
	return slices.Contains(strings.Fields(string(packages)), "seaworthy/go/deterministic")
}

func (o Options) arguments(root string) []string {
	arguments := []string{"sweep"}
	for _, scenario := range o.Scenarios {
		arguments = append(arguments, fromRoot(root, scenario))
	}
	arguments = slices.Concat(arguments, o.Flags, []string{"--test-defaults"})
	has := func(flag string) bool {
		return slices.ContainsFunc(o.Flags, func(word string) bool { return strings.HasPrefix(word+"=", flag+"=") })
	}
	add := func(flag string, value int) {
		if value != 0 && !has(flag) {
			arguments = append(arguments, fmt.Sprint(flag, "=", value))
		}
	}
	add("--seeds", o.Seeds)
	add("--swarm-seeds", o.SwarmSeeds)
	return arguments
}

func findProgram() (string, error) {
	named := os.Getenv("SEAWORTHY")
	program := cmp.Or(named, "seaworthy")
	switch _, err := exec.LookPath(program); {
	case err != nil && named != "":
		return "", fmt.Errorf("the variable SEAWORTHY names %s, which is no program", named)
	case err != nil:
		return "", errors.New("the program seaworthy is not on the path: install it, or set the variable SEAWORTHY")
	case strings.Contains(program, "/"):
		return filepath.Abs(program)
	}
	return program, nil
}

func moduleRoot() (string, error) {
	folder, err := os.Getwd()
	if err != nil {
		return "", err
	}
	root, found := gomod.Root(folder)
	if !found {
		return "", fmt.Errorf("%s is not in a Go module", folder)
	}
	return root, nil
}

// fromRoot converts a path that is relative to the test. A name of anything else stays as it is.
func fromRoot(root, name string) string {
	if _, err := os.Stat(name); err != nil || filepath.IsAbs(name) {
		return name
	}
	absolute, _ := filepath.Abs(name)
	relative, _ := filepath.Rel(root, absolute)
	if relative == "." {
		return relative
	}
	return "./" + relative
}

// preventCaching is needed because `go test` does not see what other processes read: the source of the node, the
// scenarios and the simulator. It caches no test that has opened a file of its module that may still be changing,
// which it tells by the time of the file.
func preventCaching(root string) error {
	path := filepath.Join(root, "seaworthy.out", ".prevents-go-test-cache")
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	if err := os.WriteFile(path, nil, 0o666); err != nil {
		return err
	}
	return os.Chtimes(path, time.Time{}, time.Now().AddDate(0, 0, 7))
}
