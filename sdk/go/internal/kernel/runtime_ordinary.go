//go:build go1.27 && !seaworthy && linux && (amd64 || arm64)

package kernel

import "syscall"

// With this file, editors, `go vet` and `go test` can compile a package that imports this one.

// OnHostStart does nothing, because no process is a host.
func OnHostStart(func(program func())) {}

func attach(*Kernel) {}

func setClocks(clocks) {}

func halt() {}

func schedulingPoint(uintptr) {}

func stackTop() uintptr { return 0 }

func realSystemCall(_, _, _, _, _, _, _ uintptr) (uintptr, syscall.Errno) { return 0, syscall.ENOSYS }
