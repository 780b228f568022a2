//go:build go1.27 && linux && (amd64 || arm64)

package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// projectWith returns a module with a server whose file main.go has this text after its imports of the SDK.
func projectWith(t *testing.T, goLine, sdk, text string, others map[string]string) string {
	files := map[string]string{
		"go.mod": "module example.com/server\ngo " + goLine + "\nrequire seaworthy/go v0.0.0\nreplace seaworthy/go => " + sdk + "\n",
		"main.go": `package main; import "seaworthy/go/seaworthy"; import "seaworthy/go/server"; ` + text + `
			func main() { server.Serve(server.Server{System: seaworthy.System{Name: "test", NoClients: true}, Start: startChecked}) }
			func startChecked(h *server.Host) { h.Fact("started", true); start(h) }`,
	}
	for name, text := range others {
		files[name] += text
	}
	return folderWith(t, files)
}

func TestAServerKeepsTheMeaningOfItsGoLine(t *testing.T) {
	folder := projectWith(t, "1.20", absolute(t, "../.."), `
		func start(h *server.Host) {
			var later []func() int
			for i := 0; i < 3; i++ {
				later = append(later, func() int { return i })
			}
			defer func() { h.Note("the sum is ", later[0]()+later[1]()+later[2](), ", and the cause ", recover()) }()
			panic(nil)
		}`, nil)
	start(t, folder, "sh", "-c", "go mod tidy && cat go.mod").expect(0, "\ngo 1.20\n")
	buildServer(t, folder).simulate(t, "", "run", scenarioWith(t, ""), "--trace").expect(0, "the sum is 9, and the cause <nil>")
}

// Each mistake is put at the start of a function in a copy of the SDK. The server recovers from all panics that it can.
func TestAMistakeOfTheSDKIsAnInternalError(t *testing.T) {
	const outOfRange, fatal = "_ = []int{}[len(bug.Args)]", "var f func(); go f()"
	mistakes := []struct{ name, file, function, code, report string }{
		{"call", "internal/kernel/process.go", "func (k *Kernel) uname(", outOfRange, `index out of range.*process.go:\d+ in kernel.\(\*Kernel\).uname.*main.go`},
		{"fatal", "internal/kernel/process.go", "func (k *Kernel) sysinfo(", fatal, `fatal error: go of nil func.*kernel.\(\*Kernel\).sysinfo`},
		{"poller", "internal/kernel/poller.go", "func (k *Kernel) polled(", `panic("wrong")`, `wrong.*kernel.\(\*Kernel\).polled`},
		{"lock", "deterministic/locks.go", "func (l *locks) release(", outOfRange, `deterministic.\(\*locks\).release`},
		{"glue", "server/process.go", "func (p *process) install(", `panic("wrong")`, `server.\(\*process\).install`},
		{"step", "deterministic/node.go", "func (n *node) setDeadline(", outOfRange, `deterministic.\(\*node\).setDeadline`},
		{"output", "internal/kernel/socket_options.go", "func (k *Kernel) reportTimeouts(", outOfRange, `reportTimeouts`},
		{"recursion", "internal/kernel/resources.go", "func (k *Kernel) getrusage(", "k.getrusage(a)", `stack overflow.*getrusage`},
	}
	sdk := map[string]string{}
	for _, name := range strings.Fields(textOf(t, "../../files.txt")) {
		sdk["sdk/"+name] = textOf(t, "../../"+name)
	}
	for _, m := range mistakes {
		before, after, _ := strings.Cut(sdk["sdk/"+m.file], m.function)
		if !strings.Contains(before, "import bug") {
			before = strings.Replace(before, "\nimport ", "\nimport bug \"os\"; import ", 1)
		}
		sdk["sdk/"+m.file] = before + m.function + strings.Replace(after, "{\n", `{ if bug.Args[1] == "`+m.name+`" { `+m.code+" }\n", 1)
	}
	s := buildServer(t, projectWith(t, "1.25", "./sdk", `import ("os"; "runtime/debug"; "sync"; "syscall")
		func start(*server.Host) {
			defer func() { recover() }()
			debug.SetMaxStack(1 << 20)
			var mutex sync.Mutex
			mutex.Lock()
			mutex.Unlock()
			syscall.Uname(new(syscall.Utsname))
			syscall.Sysinfo(new(syscall.Sysinfo_t))
			syscall.Getrusage(0, new(syscall.Rusage))
			_, writer, _ := os.Pipe()
			writer.WriteString("x")
		}`, sdk))
	s.simulate(t, "none", "run", scenarioWith(t, "")).expect(0)
	for _, m := range mistakes {
		t.Run(m.name, func(t *testing.T) { s.simulate(t, m.name, "run", scenarioWith(t, "")).expect(70, m.report) })
	}
}

func textOf(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The library has the declarations of golang.org/x/sys/unix. Its assembly stops the process where the original would
// reach Linux.
var unixLibrary = map[string]string{
	"go.mod":     "require golang.org/x/sys v0.0.0\nreplace golang.org/x/sys => ./sys\n",
	"sys/go.mod": "module golang.org/x/sys\ngo 1.20\n",
	"sys/unix/unix.go": `package unix
		func SyscallNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr)
		func RawSyscallNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr)`,
	"sys/unix/unix.s": "TEXT ·SyscallNoError(SB),4,$0-48\n\tUNDEF\nTEXT ·RawSyscallNoError(SB),4,$0-48\n\tUNDEF\n",
}

func TestNothingBelowDataReachesTheRealDisk(t *testing.T) {
	const made = "/data/made-by-a-test-of-seaworthy"
	s := buildServer(t, projectWith(t, "1.25", absolute(t, "../.."), `import ("fmt"; "os"; "syscall"; "unsafe"; "golang.org/x/sys/unix")
		// The process that declares the server runs this too. A host lacks /proc/self/maps.
		func init() {
			if _, err := os.Stat("/proc/self/maps"); err != nil {
				return
			}
			root, _ := syscall.Open("/", 0, 0)
			os.Symlink("/data", "link")
			_, err := syscall.Openat(root, "etc/../data/a", 0, 0)
			text := fmt.Sprintln(os.MkdirAll("`+made+`", 0o755), os.Mkdir("link", 0o755), syscall.Mkdirat(root, "data", 0o755), err)
			os.WriteFile("seen", []byte(text), 0o644)
		}
		var names = [...][]byte{[]byte("/data/a\x00"), []byte("/data/b\x00"), []byte("/data/c\x00")}
		func start(h *server.Host) {
			name := func(i int) uintptr { return uintptr(unsafe.Pointer(&names[i][0])) }
			unix.SyscallNoError(syscall.SYS_MKDIRAT, 0, name(0), 0o755)
			unix.RawSyscallNoError(syscall.SYS_MKDIRAT, 0, name(1), 0o755)
			syscall.AllThreadsSyscall(syscall.SYS_MKDIRAT, 0, name(2), 0o755)
			entries, err := os.ReadDir("/data")
			h.Note("it has ", entries, err)
		}`, unixLibrary))
	s.simulate(t, "", "run", scenarioWith(t, ""), "--trace").expect(0, `it has \[d a/ d b/ d c/\] <nil>`)
	if seen := textOf(t, filepath.Join(string(s), "seen")); strings.Count(seen, "no such file or directory") != 4 {
		t.Errorf("the process that declares the server sees: %s", seen)
	}
	if _, err := os.Stat(made); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is on the real disk: %v", made, err)
	}
}
