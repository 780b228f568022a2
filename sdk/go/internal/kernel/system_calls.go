//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"strings"
	"syscall"

	"seaworthy/go/internal/server"
)

// A handler returns the result of a system call, or a syscall.Errno.
type handler func(*Kernel, arguments) (int, error)

// handlers has all that the kernel supports, by the number of the call.
var handlers = [...]handler{
	syscall.SYS_READ:     point(withBuffer(stores, (*Kernel).read)),
	syscall.SYS_WRITE:    pointUnlessPrint(withRoom(withBuffer(loads, (*Kernel).write))),
	syscall.SYS_READV:    point(withBuffer(stores, (*Kernel).read)),
	syscall.SYS_WRITEV:   point(withRoom(withBuffer(loads, (*Kernel).write))),
	syscall.SYS_CLOSE:    point((*Kernel).close),
	syscall.SYS_DUP:      (*Kernel).dup,
	syscall.SYS_DUP3:     (*Kernel).dup3,
	sysDup2:              (*Kernel).dup2,
	syscall.SYS_FCNTL:    (*Kernel).fcntl,
	syscall.SYS_FSTAT:    (*Kernel).fstat,
	syscall.SYS_IOCTL:    (*Kernel).ioctl,
	syscall.SYS_PIPE2:    (*Kernel).pipe2,
	syscall.SYS_SPLICE:   refuseShortcut,
	syscall.SYS_SENDFILE: refuseShortcut,
	sysCopyFileRange:     refuse(syscall.ENOSYS),

	syscall.SYS_OPENAT:     point((*Kernel).openat),
	syscall.SYS_MKDIRAT:    point((*Kernel).mkdirat),
	syscall.SYS_UNLINKAT:   point((*Kernel).unlinkat),
	syscall.SYS_RENAMEAT:   point((*Kernel).renameat),
	sysRenameat2:           point((*Kernel).renameat2),
	syscall.SYS_LINKAT:     point((*Kernel).linkat),
	syscall.SYS_SYMLINKAT:  point((*Kernel).symlinkat),
	syscall.SYS_READLINKAT: (*Kernel).readlinkat,
	syscall.SYS_CHDIR:      (*Kernel).chdir,
	syscall.SYS_FCHDIR:     onFile((*Kernel).fchdir, syscall.ENOTDIR),
	syscall.SYS_GETCWD:     (*Kernel).getcwd,
	sysFstatat:             point((*Kernel).fstatat),
	syscall.SYS_FACCESSAT:  (*Kernel).faccessat,
	syscall.SYS_FCHMODAT:   (*Kernel).fchmodat,
	syscall.SYS_FCHMOD:     onFile((*Kernel).fchmod, nil),
	syscall.SYS_FCHOWNAT:   (*Kernel).fchownat,
	syscall.SYS_FCHOWN:     onlyCheckDescriptor,
	syscall.SYS_UTIMENSAT:  (*Kernel).utimensat,
	syscall.SYS_TRUNCATE:   point((*Kernel).truncate),
	syscall.SYS_STATFS:     (*Kernel).statfs,
	syscall.SYS_FSTATFS:    onFile((*Kernel).fstatfs, nil),
	sysFaccessat2:          refuse(syscall.ENOSYS),
	sysFchmodat2:           refuse(syscall.ENOSYS),
	sysOpenat2:             refuse(syscall.ENOSYS),
	sysStatx:               refuse(syscall.ENOSYS),
	syscall.SYS_GETXATTR:   (*Kernel).getxattr,
	syscall.SYS_LGETXATTR:  (*Kernel).getxattr,
	syscall.SYS_FGETXATTR:  (*Kernel).getxattr,
	syscall.SYS_LISTXATTR:  (*Kernel).listxattr,

	syscall.SYS_PREAD64:    point(withBuffer(stores, (*Kernel).pread)),
	syscall.SYS_PWRITE64:   point(withRoom(withBuffer(loads, (*Kernel).pwrite))),
	syscall.SYS_PREADV:     point(withBuffer(stores, (*Kernel).pread)),
	syscall.SYS_PWRITEV:    point(withRoom(withBuffer(loads, (*Kernel).pwrite))),
	syscall.SYS_LSEEK:      (*Kernel).lseek,
	syscall.SYS_GETDENTS64: point(onFile((*Kernel).getdents, syscall.ENOTDIR)),
	syscall.SYS_FTRUNCATE:  point(onFile((*Kernel).ftruncate, syscall.EINVAL)),
	syscall.SYS_FALLOCATE:  point(onFile((*Kernel).fallocate, syscall.ESPIPE)),
	syscall.SYS_FLOCK:      point(onFile((*Kernel).flock, nil)),
	syscall.SYS_FSYNC:      point((*Kernel).fsync),
	syscall.SYS_FDATASYNC:  point((*Kernel).fsync),
	syscall.SYS_SYNC:       point((*Kernel).syncAll),
	sysSyncfs:              point((*Kernel).syncfs),
	// These are hints, and promise nothing.
	syscall.SYS_SYNC_FILE_RANGE: onFile((*Kernel).syncFileRange, syscall.ESPIPE),
	syscall.SYS_FADVISE64:       onlyCheckDescriptor,
	syscall.SYS_READAHEAD:       onlyCheckDescriptor,

	syscall.SYS_MMAP:       (*Kernel).mmap,
	syscall.SYS_MUNMAP:     (*Kernel).munmap,
	syscall.SYS_MREMAP:     (*Kernel).mremap,
	syscall.SYS_MPROTECT:   (*Kernel).mprotect,
	syscall.SYS_MADVISE:    (*Kernel).madvise,
	syscall.SYS_MSYNC:      point((*Kernel).msync),
	syscall.SYS_MLOCK:      (*Kernel).mlock,
	syscall.SYS_MUNLOCK:    (*Kernel).mlock,
	syscall.SYS_MLOCKALL:   ignore,
	syscall.SYS_MUNLOCKALL: ignore,

	syscall.SYS_SOCKET:      (*Kernel).socket,
	syscall.SYS_SOCKETPAIR:  (*Kernel).socketpair,
	syscall.SYS_BIND:        onSocket((*Kernel).bind),
	syscall.SYS_LISTEN:      point(onSocket((*Kernel).listen)),
	syscall.SYS_ACCEPT4:     point(onSocket((*Kernel).accept4)),
	syscall.SYS_CONNECT:     point(onSocket((*Kernel).connect)),
	syscall.SYS_SHUTDOWN:    point(onSocket((*Kernel).shutdown)),
	syscall.SYS_GETSOCKNAME: onSocket((*Kernel).getsockname),
	syscall.SYS_GETPEERNAME: onSocket((*Kernel).getpeername),
	syscall.SYS_SETSOCKOPT:  onSocket((*Kernel).setsockopt),
	syscall.SYS_GETSOCKOPT:  onSocket((*Kernel).getsockopt),
	syscall.SYS_SENDTO:      point(withRoom(onSocket((*Kernel).sendto))),
	syscall.SYS_RECVFROM:    point(onSocket((*Kernel).recvfrom)),
	syscall.SYS_SENDMSG:     point(withRoom(onSocket((*Kernel).sendmsg))),
	syscall.SYS_RECVMSG:     point(onSocket((*Kernel).recvmsg)),

	syscall.SYS_GETPID:        (*Kernel).getpid,
	syscall.SYS_GETTID:        (*Kernel).getpid,
	syscall.SYS_GETPGID:       (*Kernel).getpid,
	syscall.SYS_GETPPID:       func(*Kernel, arguments) (int, error) { return 1, nil },
	syscall.SYS_GETUID:        ignore,
	syscall.SYS_GETEUID:       ignore,
	syscall.SYS_GETGID:        ignore,
	syscall.SYS_GETEGID:       ignore,
	syscall.SYS_GETGROUPS:     ignore,
	syscall.SYS_SETPRIORITY:   ignore,
	syscall.SYS_SCHED_YIELD:   point(ignore),
	syscall.SYS_UMASK:         (*Kernel).setUmask,
	syscall.SYS_KILL:          (*Kernel).kill,
	syscall.SYS_RT_SIGACTION:  (*Kernel).sigaction,
	syscall.SYS_EXIT_GROUP:    (*Kernel).exitGroup,
	syscall.SYS_UNAME:         (*Kernel).uname,
	syscall.SYS_SYSINFO:       (*Kernel).sysinfo,
	syscall.SYS_GETRUSAGE:     (*Kernel).getrusage,
	syscall.SYS_GETRLIMIT:     (*Kernel).getrlimit,
	syscall.SYS_PRLIMIT64:     (*Kernel).prlimit,
	syscall.SYS_SETRLIMIT:     (*Kernel).setrlimit,
	syscall.SYS_GETTIMEOFDAY:  (*Kernel).gettimeofday,
	syscall.SYS_CLOCK_GETTIME: (*Kernel).clockGettime,
	syscall.SYS_NANOSLEEP:     (*Kernel).nanosleep,
	sysGetrandom:              (*Kernel).getrandom,
	sysPidfdOpen:              refuse(syscall.ENOSYS),
	// Libraries ask these for their metrics, or to size themselves.
	syscall.SYS_SCHED_GETAFFINITY: refuse(syscall.ENOSYS),
	syscall.SYS_MINCORE:           refuse(syscall.ENOSYS),
	syscall.SYS_PRCTL:             refuse(syscall.EINVAL),
}

// Numbers that the package syscall lacks, and that are the same on all processors.
const sysPidfdOpen, sysOpenat2, sysFaccessat2, sysFchmodat2 = 434, 437, 439, 452

// SystemCall returns the result of a call, or its negated error number. The stack was between low and high at the call.
func (k *Kernel) SystemCall(number uintptr, values [6]uintptr, low, high uintptr) (result int) {
	defer func() {
		if cause := recover(); cause == (badAddress{}) {
			result = -int(syscall.EFAULT)
		} else if cause != nil {
			k.FailInternally(server.DescribeMistake(cause))
		}
	}()
	if uintptr(len(handlers)) <= number || handlers[number] == nil {
		k.Unsupported(fmt.Sprintf("the system call %d", number))
	}
	result, err := handlers[number](k, arguments{number, values, low, high})
	if err != nil {
		return -int(err.(syscall.Errno))
	}
	return result
}

// point lets other goroutines go first.
func point(h handler) handler {
	return func(k *Kernel, a arguments) (int, error) {
		schedulingPoint(a.number)
		return h(k, a)
	}
}

// pointUnlessPrint spares the log, which would take a large share of the stalls.
func pointUnlessPrint(h handler) handler {
	return func(k *Kernel, a arguments) (int, error) {
		if a.int(0) > syscall.Stderr {
			schedulingPoint(a.number)
		}
		return h(k, a)
	}
}

// withRoom is for a call that adds data to the output.
func withRoom(h handler) handler {
	return func(k *Kernel, a arguments) (int, error) {
		k.output.awaitRoom()
		return h(k, a)
	}
}

// refuseShortcut makes the packages net and os copy the data themselves. Other callers may have no such way.
func refuseShortcut(k *Kernel, a arguments) (int, error) {
	if _, callee := server.UserFrame(); strings.HasPrefix(callee, "syscall.") || strings.HasPrefix(callee, "unix.") {
		k.Unsupported(fmt.Sprintf("the system call %d", a.number))
	}
	return 0, syscall.EINVAL
}

func onlyCheckDescriptor(k *Kernel, a arguments) (int, error) {
	_, err := k.descriptor(a.int(0))
	return 0, err
}

// refuse is for calls whose callers have another way, or can do without.
func refuse(errno syscall.Errno) handler {
	return func(*Kernel, arguments) (int, error) { return 0, errno }
}

func ignore(*Kernel, arguments) (int, error) { return 0, nil }
