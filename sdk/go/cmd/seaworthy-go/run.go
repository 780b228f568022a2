//go:build go1.27

package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"seaworthy/go/internal/overlay"
	"seaworthy/go/internal/shell"
)

var runCommand = command{
	name:    "run",
	summary: "Build a Go program with the deterministic runtime, and run it",
	help: `<PACKAGE> [ARGUMENT]...

Pass this command to --system, and every replay will use your current source.`,
	run: runRun,
}

func runRun(arguments []string) error {
	if len(arguments) > 0 && isHelp(arguments[0]) {
		return flag.ErrHelp
	} else if len(arguments) == 0 || strings.HasPrefix(arguments[0], "-") {
		return usageError("a package is missing")
	}
	key, err := filepath.Abs(arguments[0])
	if err != nil {
		return err
	}
	folder, err := lockedCacheFolder("programs", key)
	if err != nil {
		return err
	}
	build := overlay.Build{Package: arguments[0], Output: filepath.Join(folder, "node")}
	if _, err := build.Run(); err != nil {
		return err
	}
	return execute(build.Output, arguments[1:])
}

// lockedCacheFolder keeps other processes out of the folder until this one ends or calls execute.
func lockedCacheFolder(kind, key string) (string, error) {
	folder, err := overlay.CacheFolder(kind, key)
	if err != nil {
		return "", err
	}
	descriptor, err := syscall.Open(folder, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err == nil {
		err = syscall.Flock(descriptor, syscall.LOCK_EX)
	}
	if err != nil {
		return "", fmt.Errorf("locking %s: %w", folder, err)
	}
	return folder, nil
}

// execute replaces this process, so that signals and the exit code need not be passed on.
func execute(program string, arguments []string) error {
	path, err := exec.LookPath(program)
	if err == nil {
		err = syscall.Exec(path, append([]string{program}, arguments...), os.Environ())
	}
	return fmt.Errorf("running %s: %w", program, err)
}

// simulate runs seaworthy on a built program. The commands in its reports begin with `seaworthy go` and these words.
func simulate(system, words, arguments []string) error {
	if err := os.Setenv("SEAWORTHY_SYSTEM_COMMAND", programName()+" go "+shell.Line(words)); err != nil {
		return err
	}
	return execute(cmp.Or(os.Getenv("SEAWORTHY"), "seaworthy"), append([]string{"--system", shell.Line(system)}, arguments...))
}
