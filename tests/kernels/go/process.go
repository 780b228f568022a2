//go:build linux

package main

import (
	"bytes"
	"encoding/binary"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"
	"unsafe"
)

var processCalls = calls{
	"item":    func(a arguments) (any, error) { return a[0].([]any)[a.int(1)], nil },
	"repeat":  func(a arguments) (any, error) { return bytes.Repeat(a.bytes(0), a.int(1)), nil },
	"length":  func(a arguments) (any, error) { return len(a.bytes(0)), nil },
	"library": func(arguments) (any, error) { return useLibrary(), nil },

	"sleep": func(a arguments) (any, error) {
		time.Sleep(time.Duration(a.int(0)) * time.Millisecond)
		return nil, nil
	},
	"stopwatch": func(a arguments) (any, error) {
		const wallClock = 0
		if a.int(0) == wallClock {
			return time.Now().Round(0), nil // This drops the reading of the monotonic clock.
		}
		return time.Now(), nil
	},
	"elapsed": func(a arguments) (any, error) { return time.Since(a[0].(time.Time)).Microseconds(), nil },
	"clock_gettime": func(a arguments) (any, error) {
		now := words(nil)
		_, err := systemCall(syscall.SYS_CLOCK_GETTIME, a[0], now)
		return binary.NativeEndian.Uint64(memory(now, 8)), err
	},

	"getpid": func(arguments) (any, error) { return os.Getpid(), nil },
	"kill":   func(a arguments) (any, error) { return nil, syscall.Kill(a.int(0), syscall.Signal(a.int(1))) },
	"ignore_signal": func(a arguments) (any, error) {
		signal.Ignore(syscall.Signal(a.int(0)))
		return nil, nil
	},
	"raise_and_catch": func(a arguments) (any, error) {
		received := make(chan os.Signal, 1)
		signal.Notify(received, syscall.Signal(a.int(0)))
		defer signal.Stop(received)
		check(syscall.Kill(os.Getpid(), syscall.Signal(a.int(0))))
		return <-received, nil
	},
	"getrlimit": func(a arguments) (any, error) {
		var limit syscall.Rlimit
		err := syscall.Getrlimit(a.int(0), &limit)
		return []any{int(limit.Cur), int(limit.Max)}, err
	},
	"setrlimit": func(a arguments) (any, error) {
		return nil, syscall.Setrlimit(a.int(0), &syscall.Rlimit{Cur: uint64(a.int(1)), Max: uint64(a.int(2))})
	},

	"mmap":    func(a arguments) (any, error) { return systemCall(syscall.SYS_MMAP, 0, a[0], a[1], a[2], a[3]) },
	"munmap":  func(a arguments) (any, error) { return systemCall(syscall.SYS_MUNMAP, a...) },
	"madvise": func(a arguments) (any, error) { return systemCall(syscall.SYS_MADVISE, a...) },
	"msync":   func(a arguments) (any, error) { return systemCall(syscall.SYS_MSYNC, a[0], a[1], syscall.MS_SYNC) },
	"store": func(a arguments) (any, error) {
		return copy(memory(a.int(0)+a.int(1), len(a.bytes(2))), a.bytes(2)), nil
	},
	"load":  load,
	"words": func(a arguments) (any, error) { return words(a), nil },
	"syscall": func(a arguments) (any, error) {
		number, ok := systemCalls[a.text(0)]
		if !ok {
			panic("no such system call: " + a.text(0))
		}
		return systemCall(number, a[1:]...)
	},
}

// systemCall takes numbers, and texts for which it passes an address.
func systemCall(number uintptr, a ...any) (int, error) {
	var values [6]uintptr
	for i, argument := range a {
		if text, ok := argument.(string); ok {
			argument = stored([]byte(text))
		}
		values[i] = uintptr(argument.(int))
	}
	result, _, errno := syscall.Syscall6(number, values[0], values[1], values[2], values[3], values[4], values[5])
	if errno != 0 {
		return 0, errno
	}
	return int(result), nil
}

// kept has what was stored, so that it is on the heap, where its address stays valid.
var kept [][]byte

// stored returns the address of a copy, which zeros follow.
func stored(data []byte) int {
	kept = append(kept, append(bytes.Clone(data), make([]byte, 512)...))
	return int(uintptr(unsafe.Pointer(&kept[len(kept)-1][0])))
}

func words(a arguments) int {
	var data []byte
	for i := range a {
		data = binary.NativeEndian.AppendUint64(data, uint64(a.int(i)))
	}
	return stored(data)
}

func memory(address, length int) []byte {
	return unsafe.Slice((*byte)(unsafe.Add(nil, address)), length)
}

func load(a arguments) (value any, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil {
			err = syscall.EFAULT
		}
	}()
	return bytes.Clone(memory(a.int(0)+a.int(1), a.int(2))), nil
}

var systemCalls = map[string]uintptr{
	"accept4": syscall.SYS_ACCEPT4, "bind": syscall.SYS_BIND, "chdir": syscall.SYS_CHDIR,
	"clock_gettime": syscall.SYS_CLOCK_GETTIME, "connect": syscall.SYS_CONNECT, "dup3": syscall.SYS_DUP3,
	"faccessat": syscall.SYS_FACCESSAT, "fallocate": syscall.SYS_FALLOCATE, "fchmodat": syscall.SYS_FCHMODAT,
	"fchown": syscall.SYS_FCHOWN, "fchownat": syscall.SYS_FCHOWNAT, "fcntl": syscall.SYS_FCNTL,
	"fstat": syscall.SYS_FSTAT, "fstatfs": syscall.SYS_FSTATFS, "getcwd": syscall.SYS_GETCWD,
	"getdents64": syscall.SYS_GETDENTS64, "getpeername": syscall.SYS_GETPEERNAME, "getrlimit": syscall.SYS_GETRLIMIT,
	"getrusage": syscall.SYS_GETRUSAGE, "getsockname": syscall.SYS_GETSOCKNAME, "getsockopt": syscall.SYS_GETSOCKOPT,
	"gettimeofday": syscall.SYS_GETTIMEOFDAY, "linkat": syscall.SYS_LINKAT, "listxattr": syscall.SYS_LISTXATTR,
	"madvise": syscall.SYS_MADVISE, "mkdirat": syscall.SYS_MKDIRAT, "mmap": syscall.SYS_MMAP,
	"mprotect": syscall.SYS_MPROTECT, "mremap": syscall.SYS_MREMAP, "msync": syscall.SYS_MSYNC,
	"munlock": syscall.SYS_MUNLOCK, "nanosleep": syscall.SYS_NANOSLEEP, "openat": syscall.SYS_OPENAT,
	"pipe2": syscall.SYS_PIPE2, "pread64": syscall.SYS_PREAD64, "preadv": syscall.SYS_PREADV,
	"prlimit64": syscall.SYS_PRLIMIT64, "pwrite64": syscall.SYS_PWRITE64, "pwritev": syscall.SYS_PWRITEV,
	"read": syscall.SYS_READ, "readahead": syscall.SYS_READAHEAD, "readlinkat": syscall.SYS_READLINKAT,
	"readv": syscall.SYS_READV, "recvfrom": syscall.SYS_RECVFROM, "recvmsg": syscall.SYS_RECVMSG,
	"renameat": syscall.SYS_RENAMEAT, "rt_sigaction": syscall.SYS_RT_SIGACTION, "sendmsg": syscall.SYS_SENDMSG,
	"sendto": syscall.SYS_SENDTO, "setrlimit": syscall.SYS_SETRLIMIT, "setsockopt": syscall.SYS_SETSOCKOPT,
	"socketpair": syscall.SYS_SOCKETPAIR, "statfs": syscall.SYS_STATFS, "symlinkat": syscall.SYS_SYMLINKAT,
	"sync_file_range": syscall.SYS_SYNC_FILE_RANGE, "sysinfo": syscall.SYS_SYSINFO, "truncate": syscall.SYS_TRUNCATE,
	"uname": syscall.SYS_UNAME, "unlinkat": syscall.SYS_UNLINKAT, "utimensat": syscall.SYS_UTIMENSAT,
	"write": syscall.SYS_WRITE, "writev": syscall.SYS_WRITEV,
}
