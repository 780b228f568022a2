//go:build go1.27

// Package tests uses the SDK from other programs and modules.
package tests

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func answers(t *testing.T, folder string, inputs ...string) (stdout, stderr string) {
	t.Helper()
	var printed strings.Builder
	command := exec.Command("go", "run", ".")
	command.Dir, command.Stdin, command.Stderr = folder, strings.NewReader(strings.Join(inputs, "\n")), &printed
	outputs, err := command.Output()
	if err != nil {
		t.Fatal(err, printed.String())
	}
	return string(outputs), printed.String()
}

func TestLogsAndPanicsAreTheSameInEachRun(t *testing.T) {
	got, printed := answers(t, "testdata/traps", `{"type":"start","node":1,"settings":{}}`)
	if got != `{"error":"node 0x… has the flags 0x1f\n  at main.go:17 in main.start"}`+"\n" || printed != "logged\n" {
		t.Errorf("got %s and %q", got, printed)
	}
}

// project is a starter that is made from the files of files.txt, with its node and its test in two packages.
type project struct {
	*testing.T
	root string
}

func newProject(t *testing.T) project {
	p := project{t, filepath.Join(t.TempDir(), "a project")}
	for _, name := range strings.Fields(p.read("../files.txt")) {
		if text := p.read("../" + name); !strings.HasPrefix(name, "starter/") {
			p.write("seaworthy-sdk/"+name, text)
		}
	}
	p.write("go.mod", p.read("../starter/common/go.mod"))
	options := `Options{Package: "../node", Scenarios: []string{"power-failures"}, Seeds: 3}`
	p.write("tests/node_test.go", strings.Replace(p.read("../starter/common/node_test.go"), "Options{}", options, 1))
	return p
}

func (p project) read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		p.Fatal(err)
	}
	return string(text)
}

func (p project) write(name, text string) {
	path := filepath.Join(p.root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		p.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		p.Fatal(err)
	}
}

// expect runs a line in the shell, and returns the groups of a pattern in what it prints.
func (p project) expect(line string, code int, pattern string) []string {
	p.Helper()
	command := exec.Command("sh", "-c", line)
	command.Dir = p.root
	printed, _ := command.CombinedOutput()
	groups := regexp.MustCompile(pattern).FindStringSubmatch(string(printed))
	if command.ProcessState.ExitCode() != code || groups == nil {
		p.Fatalf("%s: want exit code %d and %s, got %v and\n%s", line, code, pattern, command.ProcessState, printed)
	}
	return groups
}

func TestTheHelperSeesAChangeInAnotherPackageAndPrintsAWorkingReplay(t *testing.T) {
	p := newProject(t)
	fixed := strings.Replace(p.read("../starter/convergent/node.go"), ", seaworthy.Early()", "", 1)
	p.write("node/node.go", fixed)
	p.expect("go test ./tests", 0, "^ok")
	p.write("node/node.go", strings.Replace(fixed, "c.Write(name, count)", "", 1))
	replay := p.expect("go test ./tests", 1, `Replay: +(.* 'go run ./node' .*)`)[1]
	p.expect(`PATH=${SEAWORTHY%/*}:$PATH; `+replay, 1, "VIOLATION no_lost_updates")
}
