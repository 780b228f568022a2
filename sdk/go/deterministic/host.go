//go:build go1.27

package deterministic

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"seaworthy/go/internal/server"
)

// host has the methods that the changed runtime calls from the goroutines of a bubble.
type host struct {
	group    group
	options  Options
	inits    []func() // Until the first Run.
	now      time.Duration
	hasEnded bool

	failure        string
	showsAllStacks bool

	stdio          [3]*os.File // During Run, those of the process.
	stdin          io.Reader
	stdout, stderr io.Writer
	printed        bytes.Buffer
	lastPrint      []byte // Of this Run. It explains the exit in log.Fatal.

	pollInterval time.Duration
	work
	locks
	interleaver *interleaver // nil without Serve.
	mapOrder    *mapOrder    // The same.
	sites       sites
	processID   int
}

// BeforeLock gets the address of the call, and that of the mutex.
func (h *host) BeforeLock(pc, mutex uintptr) {
	defer server.CatchMistake()
	h.Point(pc)
	h.locks.await(mutex, h.group.Current(), pc)
}

// AfterLock is called when the goroutine has the mutex.
func (h *host) AfterLock(_, _ uintptr) {
	defer server.CatchMistake()
	h.locks.acquire(h.group.Current())
}

// AfterUnlock is called when the mutex is free.
func (h *host) AfterUnlock(pc, mutex uintptr) {
	defer server.CatchMistake()
	h.locks.release(mutex, h.group.Current())
	h.Point(pc)
}

// Point is a place where other goroutines may go first. Points in libraries would not repeat: their caches take locks
// only in the first run of a process.
func (h *host) Point(pc uintptr) {
	if server.Host != nil {
		h.pointOfServer(pc)
		return
	}
	if !isOwnCode(pc) {
		return
	}
	h.countWork()
	if h.interleaver != nil {
		h.interleaver.atPoint(h, pc)
	}
}

// Preempt is like Point, for atomics, sync.Map and the other operations that do not block. It has a fault point of its
// own and counts as no work, so that the rules for the other fault points in a stored scenario keep their meaning.
func (h *host) Preempt(pc uintptr) {
	if server.Host != nil {
		h.pointOfServer(pc)
	} else if h.interleaver != nil && isOwnCode(pc) {
		h.interleaver.atPreemptionPoint(h, pc)
	}
}

// Fail is called for a panic that nothing recovers, and for other things that would end the process.
func (h *host) Fail(kind string, cause any) {
	if server.Host != nil && server.IsMistake(cause) {
		server.Host.FailInternally(kind + ": " + server.DescribeMistake(cause))
	}
	h.failure = fmt.Sprint(kind, ": ", cause)
	h.group.Halt()
}

// Exit replaces os.Exit.
func (h *host) Exit(code int) {
	h.Fail(fmt.Sprintf("os.Exit(%d)", code), cmp.Or(strings.TrimSpace(string(h.lastPrint)), "the node ends itself"))
}

// ProcessID replaces os.Getpid. No two nodes have the same.
func (h *host) ProcessID() int { return 1000 + h.processID }

const stdinName, stdoutName = "/dev/stdin", "/dev/stdout"

// Read replaces the reading of any file.
func (h *host) Read(file string, buffer []byte) (int, error) {
	if file == stdinName && h.stdin != nil {
		return h.stdin.Read(buffer)
	}
	h.AccessFile(file)
	return 0, io.EOF
}

// Write replaces the writing of any file.
func (h *host) Write(file string, text []byte) (int, error) {
	h.lastPrint = append(h.lastPrint[:0], text...)
	switch h.AccessFile(file); file {
	case stdoutName:
		return h.stdout.Write(text)
	case os.DevNull:
		return len(text), nil
	}
	return h.stderr.Write(text)
}

// AccessFile returns if the call is to succeed without an effect. The name is empty if it is unknown.
func (h *host) AccessFile(name string) {
	if !h.options.FilesArePrints && name != os.DevNull && !strings.HasPrefix(name, "/dev/std") {
		h.Fail("a node cannot use "+cmp.Or(name, "the file system"),
			"a real file would be shared by all nodes and runs, and no crash could lose a write; use the disk of the SDK")
	}
}

func (h *host) swapStdio() {
	if server.Host != nil {
		return
	}
	os.Stdin, os.Stdout, os.Stderr, h.stdio = h.stdio[0], h.stdio[1], h.stdio[2], [3]*os.File{os.Stdin, os.Stdout, os.Stderr}
}

// Redirect connects os.Stdin and os.Stdout of the calling node. Both may block. Without it, stdin is empty, and stdout
// goes to the trace like stderr.
func Redirect(stdin io.Reader, stdout io.Writer) {
	if running == nil {
		server.Blame("Redirect outside of a node")
	}
	running.stdin, running.stdout = stdin, stdout
}
