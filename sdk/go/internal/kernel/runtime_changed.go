//go:build go1.27 && seaworthy && linux && (amd64 || arm64)

package kernel

import (
	"runtime"
	"syscall"

	"seaworthy/go/internal/server"
)

// OnHostStart must be called by an init function. If the process is the start of a host, it then runs main, whose
// argument initializes all other packages and calls the main function of the program.
func OnHostStart(main func(program func())) { runtime.ServerMain = main }

func attach(k *Kernel) { runtime.Server, runtime.ServerAnswers = k, server.Answers }

func setClocks(c clocks) {
	t := &runtime.ServerTime
	t.HasWallClock, t.WallOffset, t.HoldsTimers = true, int64(c.wallOffset), c.holdsTimers
}

// halt returns only outside of the bubble.
func halt() {
	if runtime.CurrentServer() != nil {
		runtime.ServerHalt()
	}
}

func schedulingPoint(systemCall uintptr) { runtime.CurrentBubbleHost().Point(systemCall) }

func stackTop() uintptr {
	_, high := runtime.ServerStack()
	return high
}

func realSystemCall(number, a1, a2, a3, a4, a5, a6 uintptr) (uintptr, syscall.Errno) {
	result, _, errno := syscall.ServerRealCall(number, a1, a2, a3, a4, a5, a6)
	return result, errno
}
