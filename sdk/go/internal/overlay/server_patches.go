//go:build go1.27

package overlay

// inServer runs the code with the variable kernel, in the bubble of a host.
func inServer(code string) string {
	return "if kernel := bubbles.CurrentServer(); kernel != nil { " + code + " }"
}

// toKernel must read the bounds of the stack before anything can move it.
func toKernel(arguments string) string {
	return "if low, high := serverStack(trap); low != 0 { return serverCall(low, high, trap, " + arguments + ") }"
}

const (
	pollFile   = "internal/poll/fd_poll_runtime.go"
	signalFile = "runtime/sigqueue.go"
	// The context of a descriptor must not be 0.
	polled = "int(pd.runtimeCtx) - 1"

	reportFatal = "if IsServer { systemstack(func() { serverReportFatal(s) }) }"
)

// unixRenames is a flag of `go build`, since no overlay can change a library in the module cache. It renames functions
// in the assembly of golang.org/x/sys/unix, so that those of _std/syscall take their places.
const unixRenames = "-asmflags=golang.org/x/sys/unix=" +
	"-D=·SyscallNoError=·realCall -D=·RawSyscallNoError=·realRawCall -D=·gettimeofday=·realTimeOfDay"

// serverPatches act only in the process of a host, so that all programs share one compiled standard library.
var serverPatches = []patch{
	// The start of the process.
	prepend("runtime/runtime1.go", "goenvs_unix", "if serverEnvironment() { return }"),
	replace("runtime/proc.go", "\tgcenable()\n", "\tif IsServer { serverRun() }; gcenable()\n"),
	prepend("runtime/proc.go", "newm", "if IsServer && pp == nil { return }"), // The thread of sysmon.
	// A short life is mostly spent on page faults otherwise.
	replace("runtime/mem_linux.go", "\tif debug.disablethp != 0 {",
		"\tif IsServer && n >= 4<<20 { madvise(v, n, _MADV_HUGEPAGE) }; if debug.disablethp != 0 {"),

	// Nothing may depend on the real time, on the random base of the heap, or on addresses outside of the heap.
	prepend("runtime/time_nofake.go", "nanotime", "if IsServer { return serverClock() }"),
	replace("runtime/mgc.go", "sec, nsec, _ := time_now()", "sec, nsec, _ := time_now(); if IsServer { sec, nsec = serverNow/1e9, 0 }"),
	prepend("runtime/rand.go", "bootstrapRand", "if true { return 0xc0 << 50 }"),
	prepend("runtime/traceback.go", "printArgs", `if IsServer { print("..."); return }`),
	prepend("runtime/vgetrandom_linux.go", "vgetrandom", "if IsServer { return -1, false }"),
	// Go does not promise to run these, and would run them outside of the bubble.
	prepend("runtime/mfinal.go", "SetFinalizer", "if IsServer { return }"),
	replace("runtime/mcleanup.go", "arg S) Cleanup {", "arg S) Cleanup { if IsServer { return Cleanup{} };"),
	// These need a thread that waits for real.
	prepend("runtime/cpuprof.go", "SetCPUProfileRate", inServer(`if hz > 0 { kernel.Unsupported("a CPU profile") }`)),
	prepend("runtime/trace.go", "StartTrace", inServer(`kernel.Unsupported("an execution trace")`)),
	// A loop that only yields must let time pass.
	prepend("runtime/proc.go", "Gosched", "if CurrentServer() != nil { "+channelPoint+" }"),
	replace("runtime/proc.go", "//go:nosplit\nfunc Gosched(", "//go:noinline\nfunc Gosched("),

	// A host has a wall clock and a monotonic one. The text of a time shows the second only while they differ, so that a
	// scenario which never moves the wall clock has the same run with each kernel.
	prepend("runtime/time.go", "time_runtimeNow", "if ServerTime.HasWallClock && getg().bubble != nil { return serverReadClocks() }"),
	prepend("time/format.go", "(t Time) String", "if bubbles.ServerTime.HasWallClock && bubbles.ServerTime.WallOffset == 0 { t.stripMono() }"),

	// The place of a step that the simulator gives up, and fatal errors that are not the user's.
	prepend("runtime/signal_unix.go", "sighandler", "if IsServer && sig == _SIGWINCH "+
		"{ c := sigctxt{info, ctxt}; serverPrintPlace(c.sigpc(), c.sigsp(), c.siglr(), gp); return }"),
	prepend("runtime/panic.go", "throw", reportFatal),
	prepend("runtime/panic.go", "fatal", reportFatal),

	// System calls, also those of golang.org/x/sys.
	prepend("syscall/syscall_linux.go", "Syscall", toKernel("a1, a2, a3, 0, 0, 0")),
	prepend("syscall/syscall_linux.go", "Syscall6", toKernel("a1, a2, a3, a4, a5, a6")),
	prepend("syscall/syscall_linux.go", "AllThreadsSyscall", toKernel("a1, a2, a3, 0, 0, 0")),
	prepend("syscall/syscall_linux.go", "AllThreadsSyscall6", toKernel("a1, a2, a3, a4, a5, a6")),
	replace("syscall/syscall_linux.go", "//go:linkname RawSyscall6\nfunc RawSyscall6(", "//\nfunc ServerRealCall("),
	replace("syscall/zsyscall_linux_amd64.go", "rawSyscallNoError(", "serverCallNoError("),
	replace("syscall/zsyscall_linux_arm64.go", "rawSyscallNoError(", "serverCallNoError("),
	replace("syscall/syscall_linux_amd64.go", "errno := gettimeofday(", "errno := serverTimeOfDay("),
	prepend("internal/syscall/unix/fcntl_unix.go", "Fcntl", inServer("r, _, errno := syscall.Syscall(syscall.SYS_FCNTL, "+
		"uintptr(fd), uintptr(cmd), uintptr(arg)); if errno != 0 { return -1, errno }; return int(r), nil")),
	prepend("os/exec/exec.go", "(c *Cmd) Start", inServer("kernel.StartProgram(c.Path)")),
	prepend("syscall/exec_unix.go", "forkExec", inServer("kernel.StartProgram(argv0); return 0, ENOENT")),
	replace("runtime/runtime.go", "func syscall_Exit(code int) {", "func syscall_Exit(code int) { "+inServer("kernel.Exit(code)")),

	// The network poller.
	prepend(pollFile, "(pd *pollDesc) init", inServer("if errno := kernel.PollOpen(fd.Sysfd); errno != 0 "+
		"{ return syscall.Errno(errno) }; pd.runtimeCtx = uintptr(fd.Sysfd) + 1; return nil")),
	replace(pollFile, "\truntime_pollClose(pd.runtimeCtx)", "if bubbles.CurrentServer() == nil { runtime_pollClose(pd.runtimeCtx) }"),
	replace(pollFile, "\truntime_pollUnblock(", inServer("kernel.PollEvict("+polled+"); return")+"; runtime_pollUnblock("),
	replace(pollFile, "\tres := runtime_pollReset(",
		inServer("return convertErr(kernel.PollPrepare("+polled+", mode), isFile)")+"; res := runtime_pollReset("),
	replace(pollFile, "\tres := runtime_pollWait(",
		inServer("return convertErr(kernel.PollWait("+polled+", mode), isFile)")+"; res := runtime_pollWait("),
	replace(pollFile, "\truntime_pollSetDeadline(",
		inServer("kernel.PollDeadline(fd.Sysfd, mode, d); return nil")+"; runtime_pollSetDeadline("),

	// Signals.
	prepend(signalFile, "signal_recv", inServer("return kernel.AwaitSignal()")),
	prepend(signalFile, "signal_enable", inServer("kernel.SetSignal(s, 'n'); return")),
	prepend(signalFile, "signal_disable", inServer("kernel.SetSignal(s, 0); return")),
	prepend(signalFile, "signal_ignore", inServer("kernel.SetSignal(s, 'i'); return")),
	prepend(signalFile, "signal_ignored", inServer("return kernel.IgnoresSignal(s)")),
	prepend(signalFile, "signalWaitUntilIdle", inServer("goyield(); return")),
}
