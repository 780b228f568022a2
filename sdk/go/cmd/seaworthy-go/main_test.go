//go:build go1.27

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// With this variable, the program of the tests is the tool.
const asTool = "SEAWORTHY_GO_TEST_AS_TOOL"

func TestMain(m *testing.M) {
	if os.Getenv(asTool) != "" {
		main()
		return
	}
	// The tool's cache would keep a program for each temporary folder. That of Go stays.
	goCache, err := exec.Command("go", "env", "GOCACHE").Output()
	cache, folderErr := os.MkdirTemp("", "seaworthy-cache-")
	if err != nil || folderErr != nil {
		panic(errors.Join(err, folderErr))
	}
	defer os.RemoveAll(cache)
	os.Setenv("GOCACHE", strings.TrimSpace(string(goCache)))
	os.Setenv("XDG_CACHE_HOME", cache)
	m.Run()
}

type result struct {
	t      *testing.T
	output string
	code   int
}

func start(t *testing.T, folder, program string, arguments ...string) result {
	t.Helper()
	command := exec.Command(program, arguments...)
	command.Dir = folder
	command.Env = append(command.Environ(), asTool+"=1", "SEAWORTHY_GO_SDK="+absolute(t, "../.."),
		"SEAWORTHY_JOBS=1", "SEAWORTHY_SYSTEM_TIMEOUT=60s")
	output, err := command.CombinedOutput()
	if command.ProcessState == nil {
		t.Fatalf("cannot run %q; the variable SEAWORTHY must name the simulator: %v", program, err)
	}
	return result{t, string(output), command.ProcessState.ExitCode()}
}

func tool(t *testing.T, folder string, arguments ...string) result {
	t.Helper()
	return start(t, folder, absolute(t, os.Args[0]), arguments...)
}

// expect takes regular expressions, in which a dot also matches the end of a line, and a space the indentation of
// a line that a report has wrapped.
func (r result) expect(code int, patterns ...string) result {
	r.t.Helper()
	if r.code != code {
		r.t.Fatalf("the exit code is %d, not %d:\n%s", r.code, code, r.output)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?s)" + pattern).MatchString(wrapping.ReplaceAllString(r.output, " ")) {
			r.t.Fatalf("the output lacks %q:\n%s", pattern, r.output)
		}
	}
	return r
}

var wrapping = regexp.MustCompile(`\n {25}`)

func (r result) savedFailure() string {
	return regexp.MustCompile(`seaworthy\.out/[0-9a-f]{16}`).FindString(r.output)
}

func absolute(t *testing.T, path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// folderWith returns a new folder with these files, by their relative paths.
func folderWith(t *testing.T, files map[string]string) string {
	folder := t.TempDir()
	for name, text := range files {
		path := filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestWrongUsageIsExplained(t *testing.T) {
	for _, arguments := range []string{"", "bild", "build --fast", "build a b", "build main.go", "run"} {
		tool(t, "", strings.Fields(arguments)...).expect(2, "^error: .*Usage: ")
	}
	tool(t, "", "build", "--help").expect(0, "Usage: .* go build")
}

func TestAnUnknownVersionOfGoIsNamed(t *testing.T) {
	for _, version := range []string{"go1.26.3", "go1.28rc1"} {
		t.Setenv("PATH", folderWith(t, map[string]string{"go": "#!/bin/sh\necho " + version}))
		tool(t, "", "build").expect(2, version+": it works with Go 1.27")
	}
}

func TestAnErrorOfTheCompilerNamesTheFileOfTheUser(t *testing.T) {
	folder := folderWith(t, map[string]string{"go.mod": "module m", "m.go": "package main\nfunc main() {\nfor { nothing() } }"})
	tool(t, folder, "run", ".").expect(2, `/m\.go:3:\d+: undefined: nothing`)
}
