// Package seaworthytest runs sweeps of Seaworthy in `go test`.
package seaworthytest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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
// of the module, and use the source as it is then. A sweep without a verdict fails the test too.
//
// The program is that of the variable SEAWORTHY, or else seaworthy on the path. `go test` never caches the result.
func Sweep(t testing.TB, options Options) {
	t.Helper()
	if err := sweep(options); err != nil {
		t.Fatalf("\n%v", err)
	}
}

func sweep(options Options) error {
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
	system, err := options.system(program, root)
	if err != nil {
		return err
	}
	command := exec.Command(program, append([]string{"--system", shell.Line(system)}, options.arguments(root)...)...)
	command.Dir = root
	command.Env = append(command.Environ(), "SEAWORTHY_COMMAND="+shell.Line([]string{program}))
	report, err := command.CombinedOutput()
	switch command.ProcessState.ExitCode() {
	case 0:
		return nil
	case 1, 5: // A violation, or two runs of one seed that differ.
		return errors.New(string(report))
	}
	return fmt.Errorf("%s has ended without a verdict (%w):\n%s", shell.Line(command.Args), err, report)
}

// system returns the command of the system. That is `go run`, because a built program would be outdated after a fix.
func (o Options) system(program, root string) ([]string, error) {
	if len(o.Command) > 0 {
		if o.Package != "" {
			return nil, errors.New("set either Package or Command")
		}
		return o.Command, nil
	}
	target := fromRoot(root, cmp.Or(o.Package, "."))
	// This fills the build cache, so that compiling does not count as a node that hangs.
	build := exec.Command("go", "run", "-exec", "true", target)
	run := []string{"go", "run", target}
	if needsDeterministicRuntime(root, target) {
		build, run = exec.Command(program, "go", "build", "-o", os.DevNull, target), append([]string{program}, run...)
	}
	build.Dir = root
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
