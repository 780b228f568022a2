package syscall

// The process that only declares a server has no kernel, but it initializes the packages and runs main up to Serve.
// This file keeps it away from the real /data, where it finds nothing and can make nothing.

import (
	"internal/bytealg"
	"internal/stringslite"
	"runtime"
	"unsafe"
)

// serverPaths has a bit for each argument of a call that is a path. A path in relative follows the descriptor of its
// directory.
var serverPaths [512]struct{ plain, relative uint8 }

func serverSetPaths(plain, relative uint8, traps ...int) {
	for _, trap := range traps {
		serverPaths[trap].plain, serverPaths[trap].relative = plain, relative
	}
}

// serverSetCommonPaths has the calls of all processors. Those in others have a descriptor and a path first.
func serverSetCommonPaths(renameat, renameat2 int, others ...int) {
	const openat2, faccessat2, fchmodat2 = 437, 439, 452
	serverSetPaths(0b1, 0, SYS_TRUNCATE, SYS_CHDIR, SYS_CHROOT, SYS_STATFS, SYS_SETXATTR, SYS_LSETXATTR, SYS_GETXATTR,
		SYS_LGETXATTR, SYS_LISTXATTR, SYS_LLISTXATTR, SYS_REMOVEXATTR, SYS_LREMOVEXATTR)
	serverSetPaths(0b10, 0, SYS_INOTIFY_ADD_WATCH)
	serverSetPaths(0, 0b10, SYS_OPENAT, SYS_MKDIRAT, SYS_MKNODAT, SYS_UNLINKAT, SYS_READLINKAT, SYS_FACCESSAT,
		SYS_FCHMODAT, SYS_FCHOWNAT, SYS_UTIMENSAT, openat2, faccessat2, fchmodat2)
	serverSetPaths(0, 0b10, others...)
	serverSetPaths(0, 0b100, SYS_SYMLINKAT)
	serverSetPaths(0, 0b1010, SYS_LINKAT, renameat, renameat2)
}

// serverStack returns the bounds of the stack, or zeros if a call needs no serverCall.
//
//go:nosplit
//go:norace
func serverStack(trap uintptr) (low, high uintptr) {
	if trap < uintptr(len(serverPaths)) && serverPaths[trap].plain|serverPaths[trap].relative != 0 && !runtime.IsServer {
		return runtime.DeclaringStack()
	}
	return runtime.ServerStack()
}

// serverArguments are those of a call, and where the stack was then. It moves when it grows.
type serverArguments struct {
	values    [6]uintptr
	low, high uintptr
}

//go:nosplit
func (a *serverArguments) moved(i int) uintptr {
	if _, high := runtime.DeclaringStack(); a.low <= a.values[i] && a.values[i] < a.high {
		return a.values[i] + high - a.high
	}
	return a.values[i]
}

//go:nosplit
func (a *serverArguments) call(trap uintptr) (r1, r2 uintptr, err Errno) {
	a1, a2, a3, a4, a5, a6 := a.moved(0), a.moved(1), a.moved(2), a.moved(3), a.moved(4), a.moved(5)
	runtime_entersyscall()
	r1, r2, err = ServerRealCall(trap, a1, a2, a3, a4, a5, a6)
	runtime_exitsyscall()
	return r1, r2, err
}

func (a *serverArguments) text(i int) string {
	var text []byte
	for address := a.moved(i); 4096 <= address; address = a.moved(i) + uintptr(len(text)) {
		c := **(**byte)(unsafe.Pointer(&address))
		if c == 0 {
			break
		}
		text = append(text, c)
	}
	return string(text)
}

var serverHasHiddenData bool

func serverDeclaringCall(trap uintptr, a *serverArguments) (r1, r2 uintptr, err Errno) {
	paths := serverPaths[trap]
	for i := range a.values {
		if (paths.plain|paths.relative)>>i&1 == 0 {
			continue
		}
		path := a.text(i)
		if !stringslite.HasPrefix(path, "/") {
			start := "/proc/self/cwd"
			if paths.relative>>i&1 != 0 && 0 <= int32(a.values[i-1]) {
				start = "/proc/self/fd/" + serverDigits(uint32(a.values[i-1]))
			}
			path = serverReadLink(start) + "/" + path
		}
		if !serverLeadsToData(path, trap != SYS_READLINKAT) {
			continue
		}
		if !serverHasHiddenData {
			serverHasHiddenData = true
			print("seaworthy: only a host has /data, and this process only declares the server: use ", path, " in Start or Install\n")
		}
		return ^uintptr(0), 0, ENOENT
	}
	return a.call(trap)
}

func serverDigits(number uint32) string {
	if number < 10 {
		return string(rune('0' + number))
	}
	return serverDigits(number/10) + serverDigits(number%10)
}

// serverLeadsToData follows symbolic links on the way, and one at the end only if follows holds.
func serverLeadsToData(path string, follows bool) bool {
	const symlinksMax = 40
	var folder string
	for symlinks := 0; path != ""; {
		if path[0] == '/' {
			folder = ""
		}
		var name string
		name, path, _ = stringslite.Cut(path, "/")
		for stringslite.HasPrefix(path, "/") {
			path = path[1:]
		}
		if name == "" || name == "." {
			continue
		} else if name == ".." {
			folder = folder[:max(0, bytealg.LastIndexByteString(folder, '/'))]
		} else if next := folder + "/" + name; next == "/data" {
			return true
		} else if target := serverReadLink(next); target != "" && symlinks < symlinksMax && (follows || path != "") {
			path, symlinks = target+"/"+path, symlinks+1
		} else {
			folder = next
		}
	}
	return false
}

// serverReadLink returns "" for what is no symbolic link.
func serverReadLink(path string) string {
	name, target, here := []byte(path+"\x00"), make([]byte, 4096), _AT_FDCWD
	var a serverArguments
	a.low, a.high = runtime.DeclaringStack()
	a.values = [6]uintptr{uintptr(here), uintptr(unsafe.Pointer(&name[0])), uintptr(unsafe.Pointer(&target[0])), uintptr(len(target))}
	length, _, err := a.call(SYS_READLINKAT)
	if runtime.KeepAlive(name); err != 0 {
		return ""
	}
	return string(target[:length])
}
