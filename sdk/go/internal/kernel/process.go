//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"math/rand/v2"
	"path"
	"slices"
	"syscall"
)

// process is the state of the one process of a host.
type process struct {
	pid   int
	umask uint32

	resourceLimits [resourceCount]syscall.Rlimit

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
	const actionSize, maskSize = 32, 8
	if a.values[3] != maskSize {
		return 0, syscall.EINVAL
	}
	var handler uintptr
	if !a.isNil(1) {
		handler = at[[actionSize / 8]uintptr](&a, 1, loads)[0]
	}
	switch signal := syscall.Signal(uint32(a.int(0))); {
	case signal == 0 || signalCount <= signal || !a.isNil(1) && (signal == syscall.SIGKILL || signal == syscall.SIGSTOP):
		return 0, syscall.EINVAL
	case !a.isNil(2) && !isAccessible(a.values[2], actionSize, stores):
		return 0, syscall.EFAULT
	case !a.isNil(2) || ignoringHandler < handler:
		k.Unsupported("the handler of a signal")
	case a.isNil(1):
	case handler == defaultHandler:
		k.SetSignal(uint32(signal), 0)
	default:
		k.SetSignal(uint32(signal), signalIgnored)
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
var fatalSignals = []syscall.Signal{
	syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGTERM,
	syscall.SIGILL, syscall.SIGTRAP, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGSEGV, syscall.SIGSTKFLT, syscall.SIGSYS,
}

func (k *Kernel) raise(signal syscall.Signal) {
	switch disposition := k.dispositions[signal]; {
	case signal == syscall.SIGKILL:
		k.Exit(128 + int(signal))
	case signal == syscall.SIGSTOP:
		k.Unsupported("the signal SIGSTOP")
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
	fields := bytesOf(at[syscall.Utsname](&a, 0, stores))
	clear(fields)
	for i, text := range []string{"Linux", Name(k.id), "6.1.0", "#1 SMP", processor, "(none)"} {
		copy(fields[i*len(syscall.Utsname{}.Sysname):], text)
	}
	return 0, nil
}

const memoryBytes = 8 << 30

func (k *Kernel) sysinfo(a arguments) (int, error) {
	*at[syscall.Sysinfo_t](&a, 0, stores) = syscall.Sysinfo_t{
		Uptime: int64(k.uptime().Seconds()), Totalram: memoryBytes, Freeram: memoryBytes / 2, Procs: 1, Unit: 1,
	}
	return 0, nil
}

func (k *Kernel) getrandom(a arguments) (int, error) {
	b := k.buffer(&a, 0, stores)
	return b.afterRead(readRandom(b.bytes))
}

func readRandom(buffer []byte) (int, error) {
	for i := range buffer {
		buffer[i] = byte(rand.Uint32())
	}
	return len(buffer), nil
}
