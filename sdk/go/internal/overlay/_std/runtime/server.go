package runtime

// The process of a host of a server has one bubble, in which it initializes its packages and runs its main function.
// It has one thread and no real clock, so even its addresses and its garbage collections repeat.

import (
	"internal/stringslite"
	"unsafe"
)

// A ServerKernel replaces the operating system for the bubble. The package kernel describes it.
type ServerKernel interface {
	SystemCall(number uintptr, arguments [6]uintptr, stackLow, stackHigh uintptr) int
	PollOpen(descriptor int) int
	PollPrepare(descriptor, mode int) int
	PollWait(descriptor, mode int) int
	PollDeadline(descriptor, mode int, delay int64)
	PollEvict(descriptor int)
	SetSignal(signal uint32, disposition byte)
	IgnoresSignal(signal uint32) bool
	AwaitSignal() uint32
	StartProgram(name string)
	Unsupported(what string)
	Exit(code int)
}

var (
	// IsServer is set in the process of a host.
	IsServer bool
	// ServerMain replaces the main function there.
	ServerMain func(program func())
	// Server is set before the program begins.
	Server ServerKernel
	// ServerTime is set by the kernel before each step. Outside of a server, it stays zero.
	ServerTime struct {
		// Without it, the time of a bubble has no monotonic reading.
		HasWallClock bool
		// The nanoseconds by which the wall clock is ahead of the clock of the bubble.
		WallOffset int64
		// Run leaves the timers that are due to a later step. A receive from the channel of one still runs it, as in Go.
		HoldsTimers bool
	}

	// The linker sets it for a server: the packages that ServerMain needs, each between commas.
	serverPackages string
	serverNow      int64 = bubbleEpoch
)

// CurrentServer returns nil unless the caller is in the bubble of a host.
func CurrentServer() ServerKernel {
	if runningBubble == nil {
		return nil
	}
	return Server
}

// ServerStack returns the bounds of the stack, or zeros if a system call is to be real.
//
//go:nosplit
func ServerStack() (low, high uintptr) {
	if runningBubble == nil || Server == nil {
		return 0, 0
	}
	return getg().stack.lo, getg().stack.hi
}

// DeclaringStack returns the bounds of the stack in the process that only declares a server, unless it has just forked.
//
//go:nosplit
func DeclaringStack() (low, high uintptr) {
	if serverPackages == "" || getg().stackguard0 == stackFork {
		return 0, 0
	}
	return getg().stack.lo, getg().stack.hi
}

// ServerHalt stops all goroutines of the host for good.
func ServerHalt() { runningBubble.Halt() }

//go:nosplit
func serverClock() int64 {
	if runningBubble != nil {
		serverNow = runningBubble.group.now
	}
	return serverNow
}

// serverReadClocks replaces time_runtimeNow in the bubble.
func serverReadClocks() (sec int64, nsec int32, mono int64) {
	mono = getg().bubble.now
	wall := mono + ServerTime.WallOffset
	return wall / 1e9, int32(wall % 1e9), mono
}

// serverEnvironment hides the real variables from a host. Even their size would change its addresses.
func serverEnvironment() bool {
	variables := "SEAWORTHY_VARIABLES="
	for i := argc + 1; serverPackages != "" && argv_index(argv, i) != nil; i++ {
		if entry := gostringnocopy(argv_index(argv, i)); stringslite.HasPrefix(entry, "SEAWORTHY_START_SEED=") {
			IsServer = true
		} else if stringslite.HasPrefix(entry, "SEAWORTHY_VARIABLES=") {
			variables = entry
		}
	}
	if IsServer {
		envs = []string{variables, "GOMAXPROCS=1", "GOGC=off"}
	}
	return IsServer
}

// serverRun takes over in the middle of the function main.
func serverRun() {
	unlockOSThread()
	gcenable()
	MemProfileRate = 0
	for _, task := range firstmoduledata.inittasks {
		name := funcpkgpath(findfunc(*(*uintptr)(add(unsafe.Pointer(task), 8))))
		if stringslite.Index(serverPackages, ","+name+",") >= 0 {
			doInit1(task)
		}
	}
	ServerMain(func() {
		doInit(firstmoduledata.inittasks)
		main := main_main // The linker knows its address only for an indirect call.
		main()
		Server.Exit(0)
	})
	exit(0)
}
