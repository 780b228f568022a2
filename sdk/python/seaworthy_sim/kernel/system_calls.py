"""Turns chosen system calls of this process into calls of a Python function, whichever code makes them.

A seccomp filter raises SIGSYS in place of such a call. That needs neither privileges nor a compiler.
"""

import ctypes
import errno
import posix
import signal
import struct
from collections.abc import Callable, Mapping
from typing import Any

Handler = Callable[[str, list[int]], int]
"""Gets the name and the arguments of a call. Returns its result, or the negative code of an error."""

# Each name has its number on x86-64, and then that on AArch64 if the call exists there.
_NUMBERS = """
    read:0:63 write:1:64 open:2 close:3:57 stat:4 fstat:5:80 lstat:6 lseek:8:62 mmap:9:222 ioctl:16:29 pread64:17:67
    pwrite64:18:68 readv:19:65 writev:20:66 access:21 dup:32:23 dup2:33 sendfile:40:71 socket:41:198 connect:42:203
    accept:43:202 sendto:44:206 recvfrom:45:207 sendmsg:46:211 recvmsg:47:212 shutdown:48:210 bind:49:200
    listen:50:201 getsockname:51:204 getpeername:52:205 setsockopt:54:208 getsockopt:55:209 execve:59:221 wait4:61:260
    fcntl:72:25 flock:73:32 fsync:74:82 fdatasync:75:83 truncate:76:45 ftruncate:77:46 getcwd:79:17 chdir:80:49
    fchdir:81:50 rename:82 mkdir:83 rmdir:84 creat:85 link:86 unlink:87 symlink:88 readlink:89 chmod:90 fchmod:91:52
    chown:92 fchown:93:55 lchown:94 utime:132 mknod:133 statfs:137:43 fstatfs:138:44 chroot:161:51 sync:162:81
    readahead:187:213 setxattr:188:5 lsetxattr:189:6 fsetxattr:190:7 getxattr:191:8 lgetxattr:192:9 fgetxattr:193:10
    listxattr:194:11 llistxattr:195:12 flistxattr:196:13 removexattr:197:14 lremovexattr:198:15 fremovexattr:199:16
    io_setup:206:0 getdents64:217:61 fadvise64:221:223 epoll_ctl:233:21 utimes:235 waitid:247:95
    inotify_add_watch:254:27 openat:257:56 mkdirat:258:34 mknodat:259:33 fchownat:260:54 futimesat:261
    newfstatat:262:79 unlinkat:263:35 renameat:264:38 linkat:265:37 symlinkat:266:36 readlinkat:267:78 fchmodat:268:53
    faccessat:269:48 splice:275:76 sync_file_range:277:84 utimensat:280:88 fallocate:285:47 accept4:288:242
    dup3:292:24 preadv:295:69 pwritev:296:70 name_to_handle_at:303:264 syncfs:306:267 renameat2:316:276
    execveat:322:281 copy_file_range:326:285 preadv2:327:286 pwritev2:328:287 statx:332:291 io_uring_setup:425:425
    openat2:437:437 faccessat2:439:439
"""
# Later calls are missing, as on the Linux 6.1 that a host claims to be.
_LAST_NUMBER = 450

# The column of `_NUMBERS`, the value of AUDIT_ARCH, and the words of `ucontext_t` with the arguments and the result.
_MACHINES = {
    "x86_64": (1, 0xC000003E, (13, 14, 17, 7, 5, 6), 18),
    "aarch64": (2, 0xC00000B7, (23, 24, 25, 26, 27, 28), 23),
}
# A call with this sixth argument passes the filter.
_PASSWORD = 0x5EA3_0871

_LOAD, _IF_EQUAL, _IF_AT_LEAST, _RETURN = 0x20, 0x15, 0x35, 0x06
_ALLOW, _TRAP, _FAIL = 0x7FFF_0000, 0x3_0000, 0x5_0000
# Offsets in `seccomp_data`.
_NUMBER, _ARCHITECTURE, _ARGUMENTS = 0, 4, 16
_PR_SET_SECCOMP, _PR_SET_NO_NEW_PRIVS, _SECCOMP_MODE_FILTER = 22, 38, 2
_SA_SIGINFO, _SA_NODEFER = 4, 0x4000_0000
_M_ARENA_MAX = -8

_libc = ctypes.CDLL(None, use_errno=True)
_libc.syscall.restype, _libc.syscall.argtypes = ctypes.c_long, [ctypes.c_long] * 7
_libc.prctl.argtypes = [ctypes.c_long] * 5
_SignalHandler = ctypes.CFUNCTYPE(None, ctypes.c_int, ctypes.POINTER(ctypes.c_int), ctypes.POINTER(ctypes.c_long))


class Filter:
    """Raises OSError on a machine whose calls it does not know."""

    def __init__(self, handler: Handler, names: list[str], positions: Mapping[str, int], descriptors: range) -> None:
        """The handler gets each call in `names`, and one in `positions` if that argument is in `descriptors`."""
        if posix.uname().machine not in _MACHINES or ctypes.sizeof(ctypes.c_long) != 8:
            raise OSError("its processor is neither x86-64 nor AArch64")
        column, architecture, self._argument_words, self._result_word = _MACHINES[posix.uname().machine]
        rows = [entry.split(":") for entry in _NUMBERS.split()]
        self._numbers = {row[0]: int(row[column]) for row in rows if column < len(row)}
        self._names = {number: name for name, number in self._numbers.items()}
        self._handler, self._signal_handler = handler, _SignalHandler(self._on_signal)
        # An instruction has a code, how many others to skip if its test holds and if it does not, and a value.
        code = [(_LOAD, 0, 0, _ARCHITECTURE), (_IF_EQUAL, 1, 0, architecture), (_RETURN, 0, 0, _FAIL | errno.ENOSYS)]
        code += [(_LOAD, 0, 0, _NUMBER), (_IF_AT_LEAST, 0, 1, _LAST_NUMBER + 1), (_RETURN, 0, 0, _FAIL | errno.ENOSYS)]
        trap = [(_LOAD, 0, 0, _ARGUMENTS + 8 * 5), (_IF_EQUAL, 1, 0, _PASSWORD), (_RETURN, 0, 0, _TRAP)]
        for name, number in self._numbers.items():
            if name in positions:
                test = [(_LOAD, 0, 0, _ARGUMENTS + 8 * positions[name]), (_IF_AT_LEAST, 0, 4, descriptors.start)]
                test += [(_IF_AT_LEAST, 3, 0, descriptors.stop), *trap]
            elif name in names:
                test = trap
            else:
                continue
            code += [(_IF_EQUAL, 0, len(test) + 1, number), *test, (_RETURN, 0, 0, _ALLOW)]
        code += [(_RETURN, 0, 0, _ALLOW)]
        self._length, self._code = len(code), b"".join(struct.pack("HBBI", *each) for each in code)
        # The further arenas of glibc read files while they are locked, and the handler could then not allocate.
        if hasattr(_libc, "mallopt"):
            _libc.mallopt(_M_ARENA_MAX, 1)

    def enable(self) -> None:
        """Holds for this thread, and for all that it starts. Raises OSError if Linux refuses."""
        handler = ctypes.cast(self._signal_handler, ctypes.c_void_p).value
        action = struct.pack("P128xiP", handler, _SA_SIGINFO | _SA_NODEFER, 0)
        program = struct.pack("HP", self._length, address_of(self._code))
        if (
            _libc.sigaction(signal.SIGSYS, action, None)
            or _libc.prctl(_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
            or _libc.prctl(_PR_SET_SECCOMP, _SECCOMP_MODE_FILTER, address_of(program), 0, 0)
        ):
            raise OSError(f"seccomp is not available: {posix.strerror(ctypes.get_errno())}")

    def call(self, name: str, *arguments: int | bytes) -> int:
        """Makes a call of at most five arguments past the filter. The result is that of a `Handler`."""
        words = [each if isinstance(each, int) else address_of(each) for each in (*arguments, 0, 0, 0, 0, 0)[:5]]
        saved = ctypes.get_errno()
        result: int = _libc.syscall(self._numbers[name], *words, _PASSWORD)
        code = ctypes.set_errno(saved)
        return -code if result == -1 else result

    def _on_signal(self, _: int, info: Any, context: Any) -> None:
        # The seventh field of `siginfo_t` is the number of the call.
        arguments = [context[word] for word in self._argument_words]
        context[self._result_word] = self._handler(self._names[info[6]], arguments)


def address_of(data: bytes) -> int:
    return ctypes.c_void_p.from_buffer(ctypes.c_char_p(data)).value or 0


def read_text(address: int) -> bytes:
    return ctypes.string_at(address) if address else b""


def read_short(address: int) -> int:
    return ctypes.c_ushort.from_address(address).value if address else 0


def write(address: int, data: bytes) -> None:
    ctypes.memmove(address, data, len(data))


def new_buffer(size: int) -> tuple["ctypes.Array[ctypes.c_char]", int]:
    """The buffer, and its address."""
    buffer = ctypes.create_string_buffer(size)
    return buffer, ctypes.addressof(buffer)


def die() -> None:
    """Ends the process as Linux does if a thread that blocks SIGSYS makes a filtered call."""
    _libc.sigaction(signal.SIGSYS, struct.pack("P128xiP", 0, 0, 0), None)
    _libc["raise"](signal.SIGSYS)
