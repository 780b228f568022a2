"""Checks the system calls that reach Linux, so that no code sees a real /data or changes a real file.

They come from code in C, and from the functions of `os` for the paths that are real.
"""

import _socket
import errno
import os
import posix
from _thread import get_ident
from typing import NoReturn

from . import descriptors, disk, limits, mistakes, open_files, paths, scheduler, step, system_calls

# The calls that take a path, in groups of the same meaning. Those `_AT` have a directory's descriptor before the path.
_LOOKUPS = """stat lstat access readlink statfs getxattr lgetxattr listxattr llistxattr inotify_add_watch
    newfstatat statx faccessat faccessat2 readlinkat""".split()
_CHANGES = """creat truncate rename mkdir rmdir link unlink symlink chmod chown lchown utime utimes mknod setxattr
    lsetxattr removexattr lremovexattr mkdirat mknodat fchownat futimesat unlinkat renameat renameat2 linkat symlinkat
    fchmodat utimensat""".split()
_OPENS = ["open", "openat"]
_AT = {name for name in _LOOKUPS + _CHANGES + _OPENS if name.endswith(("at", "at2"))} - {"stat", "lstat", "creat"}
_AT |= {"statx"}
_POSITIONS_OF_PATHS = dict.fromkeys(_AT, 1) | {"inotify_add_watch": 1, "symlink": 1, "symlinkat": 2}

_REFUSED = "chdir fchdir chroot sync openat2 name_to_handle_at io_setup io_uring_setup".split()
_OF_PROCESSES = "execve execveat wait4 waitid".split()
_POSITIONS_OF_DESCRIPTORS = {"mmap": 4, "epoll_ctl": 2} | dict.fromkeys(
    """read write close fstat lseek ioctl pread64 pwrite64 readv writev preadv pwritev preadv2 pwritev2 dup dup2 dup3
    sendfile splice copy_file_range fcntl flock fsync fdatasync sync_file_range syncfs ftruncate fallocate fadvise64
    readahead fchmod fchown fstatfs fsetxattr fgetxattr flistxattr fremovexattr getdents64 connect accept accept4
    listen sendto recvfrom sendmsg recvmsg shutdown getsockname getpeername setsockopt getsockopt""".split(),
    0,
)

# Locks of `multiprocessing`, and the names of threads.
_WRITABLE_PREFIXES = ("/dev/shm/sem.", "/proc/self/task/")
_AT_FDCWD, _LINKS_MAX, _PATH_MAX = -100, 40, 4096

_filter: system_calls.Filter
_pid = 0
# The real files do not change, so each name is read once.
_links: dict[str, str] = {}


def _on_call(name: str, arguments: list[int]) -> int:
    try:
        return _answer(name, arguments)
    except Exception as error:
        mistakes.report(error)


def _answer(name: str, arguments: list[int]) -> int:
    if name in _POSITIONS_OF_DESCRIPTORS or name == "bind":
        if name == "ioctl" and open_files.is_for_terminal(arguments[1]):
            return -errno.ENOTTY
        if _int(arguments[_POSITIONS_OF_DESCRIPTORS.get(name, 0)]) in descriptors.table:
            _refuse(f"{name} of a simulated file or socket, by code in C")
        if name == "bind" and system_calls.read_short(arguments[1]) == _socket.AF_UNIX:
            _refuse("a Unix socket")
    elif name == "socket":
        if _int(arguments[0]) in (_socket.AF_INET, _socket.AF_INET6):
            _refuse("a socket of code in C")
    elif name in _OF_PROCESSES:
        # A child that code in C starts dies of this filter when it runs its program. Then its parent waits for it.
        if name.startswith("exec") or _has_child():
            _refuse("a subprocess")
    elif name in _REFUSED:
        _refuse(f"{name}, by code in C")
    elif name == "getcwd":
        if len(folder := os.getcwdb() + b"\0") > arguments[1]:
            return -errno.ERANGE
        system_calls.write(arguments[0], folder)
        return len(folder)
    else:
        return _answer_for_path(name, arguments)
    return _filter.call(name, *arguments)


def _answer_for_path(name: str, arguments: list[int]) -> int:
    position = _POSITIONS_OF_PATHS.get(name, 0)
    given = os.fsdecode(system_calls.read_text(arguments[position]))
    directory = _int(arguments[position - 1]) if name in _AT else _AT_FDCWD
    if directory in descriptors.table and not given.startswith("/"):
        _refuse(f"{name} of a simulated file or socket, by code in C")
    is_device = name in _OPENS and given in limits.WRITABLE_DEVICES
    if not given or is_device or given.startswith(_WRITABLE_PREFIXES) and ".." not in given:
        return _filter.call(name, *arguments)
    full = given
    if not given.startswith("/"):
        full = os.path.join(os.getcwd() if directory == _AT_FDCWD else _link(f"/proc/self/fd/{directory}"), given)
    path = _resolve(full)
    changes = name in _CHANGES or name in _OPENS and arguments[position + 1] & (os.O_ACCMODE | os.O_CREAT | os.O_TRUNC)
    if paths.is_simulated(path) and (changes or not paths.is_importing_from_data_folder()):
        # Libraries look for files of settings in the home folder, and it is true that these are missing.
        if changes or paths.exists(path) or directory == _AT_FDCWD and full != given and _exists(given):
            _refuse(f"{name} of {path}, by code in C or through a real file")
        return -errno.ENOENT
    if changes:
        if name.startswith("mkdir") and _exists(path):
            return -errno.EEXIST
        _refuse(f"writing to {path}, which is not in {disk.FOLDER}")
    # The real process has another working directory, and maybe no data folder to pass through.
    if directory == _AT_FDCWD and full != given or full.startswith(disk.FOLDER + "/"):
        real = os.fsencode(os.path.normpath(full) if full.startswith(disk.FOLDER + "/") else full)
        return _filter.call(name, *arguments[:position], real, *arguments[position + 1 :])
    return _filter.call(name, *arguments)


def _resolve(path: str) -> str:
    """The absolute path without `..` and without real symbolic links."""
    resolved, names, links = "", path.split("/")[::-1], 0
    while names:
        if (name := names.pop()) == "..":
            resolved = resolved.rpartition("/")[0]
        elif name not in ("", "."):
            if links < _LINKS_MAX and (target := _link(f"{resolved}/{name}")):
                resolved, links = "" if target.startswith("/") else resolved, links + 1
                names += target.split("/")[::-1]
            else:
                resolved += f"/{name}"
    return resolved or "/"


def _link(path: str) -> str:
    """The target, or "" if the path is no symbolic link."""
    if path == f"/proc/{_pid}/cwd":
        return os.getcwd()
    if path.startswith(f"/proc/{_pid}/fd/") and (number := path.rpartition("/")[2]).isdecimal():
        if int(number) in descriptors.table:
            _refuse("a simulated file or socket, through /proc")
    if path not in _links or path.startswith("/proc/"):
        buffer, address = system_calls.new_buffer(_PATH_MAX)
        if not paths.is_simulated(path):
            _filter.call("readlinkat", _AT_FDCWD, os.fsencode(path), address, _PATH_MAX - 1)
        _links[path] = os.fsdecode(buffer.value)
    return _links[path]


def _exists(real_path: str) -> bool:
    return _filter.call("faccessat", _AT_FDCWD, os.fsencode(real_path), os.F_OK) == 0


def _has_child() -> bool:
    return _filter.call("waitid", os.P_ALL, 0, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT) != -errno.ECHILD


def _int(word: int) -> int:
    """The upper half of the register for an `int` is arbitrary."""
    return (word + (1 << 31)) % (1 << 32) - (1 << 31)


def _refuse(name: str) -> NoReturn:
    if get_ident() != scheduler.current_thread() or posix.getpid() != _pid:
        # Only the thread whose turn it is may talk to the simulator. The launcher reports this death.
        system_calls.die()
    step.unsupported(name)


def boot() -> None:
    global _pid
    _pid = posix.getpid()
    _filter.enable()


def install() -> None:
    global _filter
    names = _LOOKUPS + _CHANGES + _OPENS + _REFUSED + _OF_PROCESSES + ["socket", "bind", "getcwd"]
    _filter = system_calls.Filter(_on_call, names, _POSITIONS_OF_DESCRIPTORS, range(descriptors.FIRST, 1 << 20))
