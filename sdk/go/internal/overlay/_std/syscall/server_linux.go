package syscall

import (
	"runtime"
	"unsafe"
)

//go:noinline
func serverCall(low, high, trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	if !runtime.IsServer {
		return serverDeclaringCall(trap, &serverArguments{[6]uintptr{a1, a2, a3, a4, a5, a6}, low, high})
	}
	result := runtime.Server.SystemCall(trap, [6]uintptr{a1, a2, a3, a4, a5, a6}, low, high)
	if result < 0 {
		return ^uintptr(0), 0, Errno(-result)
	}
	// The second result is a register that Linux leaves as it was. Badger takes it for the new size after mremap.
	if runtime.GOARCH == "amd64" {
		return uintptr(result), a3, 0
	}
	return uintptr(result), a2, 0
}

//go:uintptrkeepalive
//go:nosplit
func serverCallNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	r1, r2, _ = RawSyscall(trap, a1, a2, a3)
	return r1, r2
}

func serverTimeOfDay(now *Timeval) (err Errno) {
	_, _, err = RawSyscall(SYS_GETTIMEOFDAY, uintptr(unsafe.Pointer(now)), 0, 0)
	return err
}

// These replace the functions of golang.org/x/sys/unix whose assembly would reach Linux. The build renames those.

//go:nosplit
//go:linkname serverUnixCall golang.org/x/sys/unix.SyscallNoError
func serverUnixCall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	r1, r2, err := Syscall(trap, a1, a2, a3)
	if err != 0 {
		return -uintptr(err), r2
	}
	return r1, r2
}

//go:nosplit
//go:linkname serverUnixRawCall golang.org/x/sys/unix.RawSyscallNoError
func serverUnixRawCall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	return serverUnixCall(trap, a1, a2, a3)
}

//go:linkname serverUnixTimeOfDay golang.org/x/sys/unix.gettimeofday
func serverUnixTimeOfDay(now *Timeval) Errno { return serverTimeOfDay(now) }

// RawSyscall6 replaces the original. That is renamed to ServerRealCall, which the kernel of a host uses too.
//
//go:uintptrkeepalive
//go:nosplit
//go:norace
//go:linkname RawSyscall6
func RawSyscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	if low, high := serverStack(trap); low != 0 {
		return serverCall(low, high, trap, a1, a2, a3, a4, a5, a6)
	}
	return ServerRealCall(trap, a1, a2, a3, a4, a5, a6)
}
