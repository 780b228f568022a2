//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"syscall"
	"time"
)

// process is the state of the one process of a host.
type process struct {
	pid   int
	umask uint32

	dispositions   [signalCount]byte
	pendingSignals []syscall.Signal
	signaled       condition
}

const signalCount = 65

// What a signal does instead of its default action. The runtime uses the same letters.
const signalNotifies, signalIgnored = 'n', 'i'

func (k *Kernel) getpid(arguments) (int, error) { return k.pid, nil }

func (k *Kernel) setUmask(a arguments) (int, error) {
	previous := k.umask
	k.umask = uint32(a.int(0)) & 0o777
	return int(previous), nil
}

func (k *Kernel) exitGroup(a arguments) (int, error) {
	k.Exit(a.int(0))
	return 0, nil
}

// Exit ends the process.
func (k *Kernel) Exit(code int) {
	text := k.output.lastLines()
	// Libraries that need C, such as go-sqlite3, have a stub that fails with these words.
	if code != 0 && bytes.Contains(text, []byte("CGO_ENABLED=0")) {
		k.Unsupported(fmt.Sprintf("cgo, after the message %q", text[bytes.LastIndexByte(text, '\n')+1:]))
	}
	k.output.ending = append(appendText(fmt.Appendf(nil, `,"exit":{"code":%d,"text":`, code&0xff), text), '}')
	halt()
}

// Libraries run these programs to learn about the machine, and can do without them.
var optionalPrograms = []string{"ip", "route", "ifconfig", "getconf", "lsb_release", "uname"}

// StartProgram returns only if the program is to be missing.
func (k *Kernel) StartProgram(name string) {
	if !slices.Contains(optionalPrograms, path.Base(name)) {
		k.Unsupported("the subprocess " + name)
	}
}

// SetSignal says what a signal is to do.
func (k *Kernel) SetSignal(signal uint32, disposition byte) {
	if signal < signalCount {
		k.dispositions[signal] = disposition
	}
}

// sigaction lets a server restore the default action of a signal, or ignore it. Only the runtime can have a handler.
func (k *Kernel) sigaction(a arguments) (int, error) {
	const defaultHandler, ignoringHandler = 0, 1
	switch signal, handler := uint32(a.int(0)), at[uintptr](&a, 1); {
	case handler == nil || a.pointer(2) != nil || ignoringHandler < *handler:
		k.Unsupported("the handler of a signal")
	case signal == 0 || signalCount <= signal:
		return 0, syscall.EINVAL
	case *handler == defaultHandler:
		k.SetSignal(signal, 0)
	default:
		k.SetSignal(signal, signalIgnored)
	}
	return 0, nil
}

// IgnoresSignal replaces signal.Ignored.
func (k *Kernel) IgnoresSignal(signal uint32) bool {
	return signal < signalCount && k.dispositions[signal] == signalIgnored
}

// AwaitSignal returns the next signal for signal.Notify.
func (k *Kernel) AwaitSignal() uint32 {
	for len(k.pendingSignals) == 0 {
		k.signaled.wait()
	}
	signal := k.pendingSignals[0]
	k.pendingSignals = k.pendingSignals[1:]
	return uint32(signal)
}

// A Go program ignores the other signals by default.
var fatalSignals = []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGTERM}

func (k *Kernel) raise(signal syscall.Signal) {
	switch disposition := k.dispositions[signal]; {
	case signal == syscall.SIGKILL:
		k.Exit(128 + int(signal))
	case disposition == signalNotifies:
		k.pendingSignals = append(k.pendingSignals, signal)
		k.signaled.signal()
	case disposition != signalIgnored && slices.Contains(fatalSignals, signal):
		k.Exit(128 + int(signal))
	}
}

func (k *Kernel) kill(a arguments) (int, error) {
	if pid := a.int(0); pid != 0 && pid != k.pid && pid != -k.pid {
		return 0, syscall.ESRCH
	} else if a.int(1) < 0 || signalCount <= a.int(1) {
		return 0, syscall.EINVAL
	}
	k.raise(syscall.Signal(a.int(1)))
	return 0, nil
}

func (k *Kernel) uname(a arguments) (int, error) {
	fields := bytesOf(at[syscall.Utsname](&a, 0))
	clear(fields)
	for i, text := range []string{"Linux", Name(k.id), "6.1.0", "#1 SMP", processor, "(none)"} {
		copy(fields[i*len(syscall.Utsname{}.Sysname):], text)
	}
	return 0, nil
}

const memoryBytes = 8 << 30

func (k *Kernel) sysinfo(a arguments) (int, error) {
	*at[syscall.Sysinfo_t](&a, 0) = syscall.Sysinfo_t{Totalram: memoryBytes, Freeram: memoryBytes / 2, Procs: 1, Unit: 1}
	return 0, nil
}

func (k *Kernel) getrusage(a arguments) (int, error) {
	*at[syscall.Rusage](&a, 1) = syscall.Rusage{}
	return 0, nil
}

func (k *Kernel) getrlimit(a arguments) (int, error) {
	*at[syscall.Rlimit](&a, 1) = limitOf(a.int(0))
	return 0, nil
}

func (k *Kernel) prlimit(a arguments) (int, error) {
	if previous := at[syscall.Rlimit](&a, 3); previous != nil {
		*previous = limitOf(a.int(1))
	}
	return 0, nil
}

func limitOf(resource int) syscall.Rlimit {
	if resource == syscall.RLIMIT_NOFILE {
		return syscall.Rlimit{Cur: descriptorsMax, Max: descriptorsMax}
	}
	return syscall.Rlimit{Cur: ^uint64(0), Max: ^uint64(0)}
}

func (k *Kernel) gettimeofday(a arguments) (int, error) {
	*at[syscall.Timeval](&a, 0) = syscall.NsecToTimeval(time.Now().UnixNano())
	return 0, nil
}

// clockGettime has one time for all clocks, except that computing takes none.
func (k *Kernel) clockGettime(a arguments) (int, error) {
	const processTime, threadTime = 2, 3
	now := at[syscall.Timespec](&a, 1)
	if *now = syscall.NsecToTimespec(time.Now().UnixNano()); a.int(0) == processTime || a.int(0) == threadTime {
		*now = syscall.Timespec{}
	}
	return 0, nil
}

func (k *Kernel) nanosleep(a arguments) (int, error) {
	time.Sleep(time.Duration(at[syscall.Timespec](&a, 0).Nano()))
	return 0, nil
}

func (k *Kernel) getrandom(a arguments) (int, error) { return readRandom(a.bytes(0)) }

func readRandom(buffer []byte) (int, error) {
	for i := range buffer {
		buffer[i] = byte(rand.Uint32())
	}
	return len(buffer), nil
}
