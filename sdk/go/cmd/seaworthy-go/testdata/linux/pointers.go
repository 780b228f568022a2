//go:build linux

package main

import (
	"os"
	"syscall"
	"time"
	"unsafe"
)

// call has the result or the error of a raw system call. An argument is a number, a string, or an unsafe.Pointer.
func call(number uintptr, arguments ...any) any {
	var values [6]uintptr
	for i, argument := range arguments {
		switch value := argument.(type) {
		case int:
			values[i] = uintptr(value)
		case uintptr:
			values[i] = value
		case string:
			values[i] = uintptr(keep(must(syscall.BytePtrFromString(value))))
		case unsafe.Pointer:
			values[i] = uintptr(value)
		default:
			panic(argument)
		}
	}
	result, _, errno := syscall.Syscall6(number, values[0], values[1], values[2], values[3], values[4], values[5])
	if errno != 0 {
		return errno
	}
	return result
}

var kept []any

// keep moves a value to the heap, where its address stays valid.
func keep[T any](value *T) unsafe.Pointer {
	kept = append(kept, value)
	return unsafe.Pointer(value)
}

const here = -100

func mapped(length, protection int) []byte {
	return must(syscall.Mmap(-1, 0, length, protection, syscall.MAP_ANON|syscall.MAP_PRIVATE))
}

func addressOf(bytes []byte) uintptr { return uintptr(unsafe.Pointer(&bytes[0])) }

// badAddresses passes nil and other addresses that cannot be read to each call that takes a pointer.
func badAddresses(p *probe) {
	write("a", "text")
	check(os.Symlink("a", "link"))
	for _, bad := range []uintptr{0, 8, addressOf(mapped(4096, syscall.PROT_NONE))} {
		badPaths(p, bad)
		badBuffers(p, bad)
		badSockets(p, bad)
		badProcesses(p, bad)
	}
	readOnly, file := addressOf(mapped(4096, syscall.PROT_READ)), must(syscall.Open("a", syscall.O_RDWR, 0))
	p.see("read-only", call(syscall.SYS_READ, file, readOnly, 1), call(syscall.SYS_FSTAT, file, readOnly), call(syscall.SYS_WRITE, file, readOnly, 1))
}

func badPaths(p *probe, bad uintptr) {
	file, room := must(syscall.Open("a", syscall.O_RDWR, 0)), keep(new([512]byte))
	for _, number := range []uintptr{
		syscall.SYS_MKDIRAT, syscall.SYS_UNLINKAT, syscall.SYS_OPENAT, syscall.SYS_FACCESSAT, syscall.SYS_FCHMODAT,
		syscall.SYS_FCHOWNAT, syscall.SYS_UTIMENSAT,
	} {
		p.see("a path", number, call(number, here, bad))
	}
	p.see("paths", call(syscall.SYS_CHDIR, bad), call(syscall.SYS_TRUNCATE, bad), call(syscall.SYS_STATFS, bad, room), call(syscall.SYS_LISTXATTR, bad))
	for _, number := range []uintptr{syscall.SYS_RENAMEAT, syscall.SYS_LINKAT} {
		p.see("two paths", number, call(number, here, bad, here, "b"), call(number, here, "a", here, bad))
	}
	p.see("symlink", call(syscall.SYS_SYMLINKAT, bad, here, "b"), call(syscall.SYS_SYMLINKAT, "a", here, bad))
	p.see("readlink", call(syscall.SYS_READLINKAT, here, bad, room, 9), call(syscall.SYS_READLINKAT, here, "link", bad, 9), call(syscall.SYS_READLINKAT, here, "a", bad, 9))
	p.see("stat", call(syscall.SYS_FSTAT, file, bad), call(syscall.SYS_FSTAT, 999, bad), call(syscall.SYS_STATFS, ".", bad), call(syscall.SYS_FSTATFS, file, bad))
	p.see("times", call(syscall.SYS_UTIMENSAT, here, "a", bad), call(syscall.SYS_UTIMENSAT, file, bad))
	p.see("folders", call(syscall.SYS_GETCWD, bad, 4096), call(syscall.SYS_GETCWD, bad, 0), call(syscall.SYS_GETDENTS64, must(syscall.Open(".", 0, 0)), bad, 4096))
	p.see("locks", call(syscall.SYS_FCNTL, file, syscall.F_GETLK, bad), call(syscall.SYS_FCNTL, file, syscall.F_SETLK, bad))
}

type rawVector struct{ base, length uintptr }

func badBuffers(p *probe, bad uintptr) {
	file, null, ends := must(syscall.Open("a", syscall.O_RDWR, 0)), must(syscall.Open(os.DevNull, syscall.O_RDWR, 0)), make([]int, 2)
	for _, number := range []uintptr{syscall.SYS_READ, syscall.SYS_WRITE, syscall.SYS_PREAD64, syscall.SYS_PWRITE64} {
		p.see("a buffer", number, call(number, file, bad, 2), call(number, file, bad, 0), call(number, 999, bad, 2), call(number, null, bad, 2))
	}
	for _, number := range []uintptr{syscall.SYS_READV, syscall.SYS_WRITEV, syscall.SYS_PREADV, syscall.SYS_PWRITEV} {
		p.see("a vector", number, call(number, file, bad, 1), call(number, file, bad, 0), call(number, file, bad, -1), call(number, file, keep(&rawVector{bad, 2}), 1))
	}
	p.see("at the end", call(syscall.SYS_PREAD64, file, bad, 2, 4), must(syscall.Seek(file, 0, 1)))
	check(syscall.Pipe2(ends, syscall.O_NONBLOCK))
	p.see("a pipe", call(syscall.SYS_PIPE2, bad), call(syscall.SYS_READ, ends[0], bad, 1), must(syscall.Write(ends[1], []byte("x"))),
		call(syscall.SYS_READ, ends[0], bad, 1), must(syscall.Read(ends[0], make([]byte, 1))))
}

type rawMessage struct{ name, nameLength, vector, parts, control, controlLength, flags uintptr }

func badSockets(p *probe, bad uintptr) {
	s, room := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM, 0)), keep(new([64]byte))
	length := func() unsafe.Pointer { return keep(&[]int32{16}[0]) }
	p.see("addresses", call(syscall.SYS_BIND, s, bad, 16), call(syscall.SYS_CONNECT, s, bad, 16), call(syscall.SYS_SENDTO, s, room, 1, 0, bad, 16))
	p.see("names", call(syscall.SYS_GETSOCKNAME, s, bad, length()), call(syscall.SYS_GETSOCKNAME, s, room, bad))
	const level, name = syscall.SOL_SOCKET, syscall.SO_REUSEADDR
	p.see("options", call(syscall.SYS_SETSOCKOPT, s, level, name, bad, 4), call(syscall.SYS_SETSOCKOPT, s, level, name, bad, 0),
		call(syscall.SYS_GETSOCKOPT, s, level, name, bad, length()), call(syscall.SYS_GETSOCKOPT, s, level, name, room, bad))
	p.see("a pair", call(syscall.SYS_SOCKETPAIR, syscall.AF_UNIX, syscall.SOCK_STREAM, 0, bad))
	for _, kind := range []int{syscall.SOCK_STREAM, syscall.SOCK_DGRAM} {
		pair := must(syscall.Socketpair(syscall.AF_UNIX, kind|syscall.SOCK_NONBLOCK, 0))
		p.see("a peer", call(syscall.SYS_GETPEERNAME, pair[0], bad, length()), call(syscall.SYS_GETPEERNAME, pair[0], room, bad))
		for _, number := range []uintptr{syscall.SYS_SENDMSG, syscall.SYS_RECVMSG} {
			p.see("a message", number, call(number, pair[0], bad), call(number, pair[0], keep(&rawMessage{vector: bad, parts: 1})),
				call(number, pair[0], keep(&rawMessage{vector: uintptr(keep(&rawVector{bad, 1})), parts: 1})))
		}
		p.see("data", call(syscall.SYS_SENDTO, pair[0], bad, 1), call(syscall.SYS_RECVFROM, pair[1], bad, 1), call(syscall.SYS_SENDTO, pair[0], room, 1),
			call(syscall.SYS_RECVFROM, pair[1], bad, 1), call(syscall.SYS_RECVFROM, pair[1], room, 1))
		p.see("a sender", call(syscall.SYS_SENDTO, pair[0], room, 1), call(syscall.SYS_RECVFROM, pair[1], room, 1, 0, room, bad))
	}
	listener, _ := connection()
	p.see("accept", call(syscall.SYS_ACCEPT4, listener, room, bad))
}

func badProcesses(p *probe, bad uintptr) {
	const files = syscall.RLIMIT_NOFILE
	p.see("limits", call(syscall.SYS_GETRLIMIT, files, bad), call(syscall.SYS_SETRLIMIT, files, bad),
		call(syscall.SYS_PRLIMIT64, 0, files, bad), call(syscall.SYS_PRLIMIT64, 0, files, 0, bad))
	p.see("the machine", call(syscall.SYS_UNAME, bad), call(syscall.SYS_SYSINFO, bad), call(syscall.SYS_GETRUSAGE, 0, bad))
	p.see("time", call(syscall.SYS_GETTIMEOFDAY, bad), call(syscall.SYS_GETTIMEOFDAY, 0, bad), call(syscall.SYS_CLOCK_GETTIME, 0, bad),
		call(syscall.SYS_NANOSLEEP, bad), call(syscall.SYS_NANOSLEEP, keep(&syscall.Timespec{Nsec: int64(time.Microsecond)}), bad))
	p.see("signals", call(syscall.SYS_RT_SIGACTION, int(syscall.SIGUSR2), bad, 0, 8), call(syscall.SYS_RT_SIGACTION, int(syscall.SIGUSR2), 0, bad, 8))
	p.see("memory", call(syscall.SYS_MSYNC, bad, 4096, syscall.MS_SYNC), call(syscall.SYS_MADVISE, bad, 4096, syscall.MADV_RANDOM), call(syscall.SYS_MUNLOCK, bad, 1))
}
