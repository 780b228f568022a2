"""`open`, and the functions of `os` that take a path. Below the data folder, they use the simulated disk."""

import builtins
import errno
import importlib
import io
import os
import stat
import sys
import weakref
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any

from . import clock, descriptors, disk, mistakes, step
from .content import BLOCK
from .descriptors import failure
from .open_files import OpenFile
from .patching import assign, replace

file_objects: "weakref.WeakValueDictionary[int, Any]" = weakref.WeakValueDictionary()
"""What `open` has returned for the simulated disk, by descriptor."""
early_lookups: dict[str, str] = {}
"""The paths on the simulated disk that preloaded modules have asked for, and the place of each call."""

_working_directory = disk.FOLDER
# Folders with source code that happen to lie in a real folder of the same name.
_code_folders: tuple[str, ...] = ()
_has_code_in_data_folder = False
_umask = 0o022
_IMPORTERS = ("<frozen importlib", "<frozen zipimport")


class Place:
    """A name in a directory of the simulated disk, whether or not it exists."""

    def __init__(self, path: str, given: Any) -> None:
        self.path, self.given = os.path.normpath(path), given
        self.inode: disk.Inode | None
        if isinstance(given, int) and isinstance(file := descriptors.table[given], OpenFile):
            # The file may have lost that name.
            self.inode = file.inode
            return
        inode: disk.Inode | None = disk.root
        ancestors: list[disk.Inode] = []
        for name in path.rstrip("/").split("/")[1:]:
            if inode is None or not inode.is_directory():
                raise failure(errno.ENOENT if inode is None else errno.ENOTDIR)
            if len(os.fsencode(name)) > 255:
                raise failure(errno.ENAMETOOLONG)
            if name == ".." and ancestors:
                inode = ancestors.pop()
            elif name not in ("", ".", ".."):
                ancestors.append(inode)
                inode = inode.entries.get(name)
        if path.endswith("/") and inode and not inode.is_directory():
            raise failure(errno.ENOTDIR)
        self.directory, self.name, self.inode = ancestors[-1], os.path.basename(self.path), inode

    def last_name(self) -> str:
        """As the program has written it, so it may be `.` or `..`."""
        return os.path.basename(os.fsdecode(self.given).rstrip("/"))

    def existing(self) -> disk.Inode:
        if self.inode is None:
            raise failure(errno.ENOENT)
        return self.inode

    def existing_directory(self) -> disk.Inode:
        if not self.existing().is_directory():
            raise failure(errno.ENOTDIR)
        return self.existing()

    def existing_file(self) -> disk.Inode:
        if self.existing().is_directory():
            raise failure(errno.EISDIR)
        return self.existing()

    def require_free(self) -> None:
        if self.inode is not None:
            raise failure(errno.EEXIST)


def simulated(path: Any, dir_fd: int | None = None) -> str | None:
    """The absolute path, if it is on the simulated disk."""
    if isinstance(path, int):
        file = descriptors.table.get(path)
        return file.path if isinstance(file, OpenFile) else None
    base = _working_directory if dir_fd is None else simulated(dir_fd)
    if base is None or not step.start and not os.fspath(path):
        return None
    if not (text := os.fsdecode(path)):
        raise failure(errno.ENOENT, path)
    if "\0" in text:
        mistakes.throw(ValueError("embedded null byte"))
    full = _from_data_folder(os.path.join(base, text))
    if not is_simulated(normal := os.path.normpath(full)):
        return None
    if not step.start:
        if normal != disk.FOLDER and (place := step.place(sys._getframe())):
            early_lookups.setdefault(normal, place)
        return None
    return full


def _from_data_folder(path: str) -> str:
    """Leaves out the real folders through which an absolute path leads to the data folder."""
    if "/." not in path and not path.startswith("//"):
        return path
    names, depth, first = path.split("/"), 0, 1
    for position, name in enumerate(names):
        if depth == 0 and f"/{name}" == disk.FOLDER:
            first = position
        depth = max(0, depth + (-1 if name == ".." else name not in ("", ".")))
    return "/" + "/".join(names[first:])


def absolute(path: Any) -> str:
    return os.path.normpath(_from_data_folder(os.path.join(_working_directory, os.fsdecode(path))))


def is_simulated(normal_path: str) -> bool:
    folder = normal_path + "/"
    return folder.startswith(disk.FOLDER + "/") and not folder.startswith(_code_folders)


def exists(simulated_path: str) -> bool:
    try:
        return Place(simulated_path, simulated_path).inode is not None
    except OSError:
        return False


def is_importing_from_data_folder() -> bool:
    """Whether the program's modules lie directly in a real folder of that name, and an import makes this call."""
    frame: FrameType | None = sys._getframe()
    while frame and frame.f_code.co_filename.startswith(step.PACKAGE):
        frame = frame.f_back
    return _has_code_in_data_folder and frame is not None and frame.f_code.co_filename.startswith(_IMPORTERS)


def _real(path: Any, dir_fd: int | None = None) -> Any:
    """The real process has another working directory."""
    if isinstance(path, int) or dir_fd is not None or not step.start or os.path.isabs(path):
        return path
    full = os.path.normpath(os.path.join(_working_directory, os.fsdecode(path)))
    return os.fsencode(full) if isinstance(path, bytes) else full


def _with_path(real: Callable[..., Any], function: Callable[..., Any]) -> Callable[..., Any]:
    in_place = mistakes.guarded(function, mistakes.probe_of(real, ""))
    default: Any = "." if real.__name__ in ("listdir", "scandir", "listxattr") else None

    def dispatch(path: Any = None, *arguments: Any, **keywords: Any) -> Any:
        path = default if path is None else path
        path = path if isinstance(path, int) else os.fspath(path)
        if (full := simulated(path, keywords.get("dir_fd"))) is None:
            return mistakes.call(real, _real(path, keywords.get("dir_fd")), *arguments, **keywords)
        for ignored in ["dir_fd", "follow_symlinks", "effective_ids"]:
            keywords.pop(ignored, None)
        try:
            return in_place(Place(full, path), *arguments, **keywords)
        except OSError as error:
            if function is _access:
                return False
            raise failure(error.errno or 0, path) from None

    return dispatch


def _with_two_paths(real: Callable[..., Any], function: Callable[[Place, Place], None]) -> Callable[..., Any]:
    in_places = mistakes.guarded(function, mistakes.probe_of(real, "", ""))

    def dispatch(src: Any, dst: Any, **keywords: Any) -> None:
        source, target = simulated(src, keywords.get("src_dir_fd")), simulated(dst, keywords.get("dst_dir_fd"))
        if source is None and target is None:
            mistakes.call(real, _real(src), _real(dst), **keywords)
            return
        try:
            if source is None or target is None:
                raise failure(errno.EXDEV)
            place = Place(source, src)
            if function is _link:
                # Unlike rename, it finds its source before it looks at the other path.
                place.existing()
            in_places(place, Place(target, dst))
        except OSError as error:
            raise failure(error.errno or 0, os.fspath(src), os.fspath(dst)) from None

    return dispatch


def _open(place: Place, flags: int, mode: int = 0o777) -> int:
    if flags & os.O_TMPFILE == os.O_TMPFILE:
        raise failure(errno.EOPNOTSUPP)
    if flags & os.O_CREAT and flags & os.O_EXCL:
        place.require_free()
    if flags & os.O_CREAT and place.inode is None:
        place.inode = disk.create(place.directory, place.name, stat.S_IFREG | mode & ~_umask)
    if flags & os.O_DIRECTORY:
        place.existing_directory()
    if flags & (os.O_ACCMODE | os.O_CREAT):
        place.existing_file()
    if flags & os.O_TRUNC:
        disk.resize(place.existing_file(), 0)
    return descriptors.add(OpenFile(place.existing(), place.path, flags))


def _access(place: Place, mode: int) -> bool:
    """The process is root."""
    return bool(place.existing().mode & 0o111 or not mode & os.X_OK)


def _mkdir(place: Place, mode: int = 0o777) -> None:
    place.require_free()
    disk.create(place.directory, place.name, stat.S_IFDIR | mode & ~_umask)


def _rmdir(place: Place) -> None:
    if place.last_name() == ".":
        place.existing()
        raise failure(errno.EINVAL)
    if place.existing_directory().entries:
        raise failure(errno.ENOTEMPTY)
    if place.directory is disk.root:
        raise failure(errno.EBUSY)
    disk.remove(place.directory, place.name)


def _unlink(place: Place) -> None:
    place.existing_file()
    disk.remove(place.directory, place.name)


def _rename(source: Place, target: Place) -> None:
    if {source.last_name(), target.last_name()} & {".", ".."}:
        raise failure(errno.EBUSY)
    if os.fsdecode(target.given).endswith("/"):
        source.existing_directory()
    if source.existing() is target.inode:
        return
    if source.directory is disk.root:
        raise failure(errno.EBUSY)
    if target.path.startswith(source.path + "/"):
        raise failure(errno.EINVAL)
    if source.path.startswith(target.path + "/"):
        raise failure(errno.ENOTEMPTY)
    if target.inode and not source.existing().is_directory():
        target.existing_file()
    elif target.inode and target.existing_directory().entries:
        raise failure(errno.ENOTEMPTY)
    disk.rename(source.directory, source.name, target.directory, target.name)


def _link(source: Place, target: Place) -> None:
    inode = source.existing()
    target.require_free()
    if inode.is_directory():
        raise failure(errno.EPERM)
    disk.link(target.directory, target.name, inode)


def _readlink(place: Place) -> None:
    place.existing()
    raise failure(errno.EINVAL)


def _utime(place: Place, times: tuple[float, float] | None = None, *, ns: tuple[int, int] | None = None) -> None:
    place.existing().modified = ns[1] if ns else int(times[1] * 1e9) if times else clock.wall_ns()


def _statvfs(place: Place) -> os.statvfs_result:
    place.existing()
    free, inodes = disk.free_blocks(), 1 << 20
    return os.statvfs_result((BLOCK, BLOCK, disk.total_blocks(), free, free, inodes, inodes, inodes, 0, 255))


def _listdir(place: Place) -> list[Any]:
    # As on ext4, the order is that of a hash.
    names = sorted(place.existing_directory().entries, key=hash)
    return [os.fsencode(name) for name in names] if isinstance(place.given, bytes) else list(names)


class _Entry:
    """Stands in for `os.DirEntry`."""

    def __init__(self, place: Place, name: Any) -> None:
        self.name, self._inode = name, place.existing().entries[os.fsdecode(name)]
        self.path = name if isinstance(place.given, int) else os.path.join(place.given, name)

    def __fspath__(self) -> Any:
        return self.path

    def inode(self) -> int:
        return self._inode.number

    def is_dir(self, *, follow_symlinks: bool = True) -> bool:
        return self._inode.is_directory()

    def is_file(self, *, follow_symlinks: bool = True) -> bool:
        return not self._inode.is_directory()

    def is_symlink(self) -> bool:
        return False

    is_junction = is_symlink

    def stat(self, *, follow_symlinks: bool = True) -> os.stat_result:
        return self._inode.stat()


class _Scan(Iterator[_Entry]):
    def __init__(self, place: Place) -> None:
        self._entries = iter([_Entry(place, name) for name in _listdir(place)])

    def __next__(self) -> _Entry:
        return next(self._entries)

    def __enter__(self) -> "_Scan":
        return self

    def close(self, *_: object) -> None:
        self._entries = iter([])

    __exit__ = close


def _chdir(path: Any) -> None:
    global _working_directory
    if not stat.S_ISDIR(os.stat(path).st_mode):
        raise failure(errno.ENOTDIR, path)
    _working_directory = os.path.abspath(os.fsdecode(path))


def _set_umask(mask: int, /) -> int:
    global _umask
    previous, _umask = _umask, mask & 0o777
    return previous


def _install_open() -> None:
    """The standard library has `open` in Python too. Its raw file calls `os`; the layers above can stay those in C."""
    python_io, real_open = importlib.import_module("_pyio"), io.open
    layers = ["BufferedReader", "BufferedWriter", "BufferedRandom", "TextIOWrapper"]
    assign(python_io, **{name: getattr(io, name) for name in layers})

    def open_file(file: Any, *arguments: Any, **keywords: Any) -> Any:
        if not keywords.get("opener") and simulated(file) is None and file not in descriptors.table:
            return mistakes.call(real_open, _real(file), *arguments, **keywords)
        opened = python_io.open(file, *arguments, **keywords)
        file_objects[opened.fileno()] = opened
        return opened

    replace(builtins, open=open_file)
    replace(io, open=open_file, FileIO=python_io.FileIO)


def find_code_folders() -> None:
    global _code_folders, _has_code_in_data_folder
    folders = [os.path.abspath(folder) + "/" for folder in [*sys.path, sys.prefix]]
    _code_folders = tuple(path for path in folders if path.startswith(disk.FOLDER) and path != disk.FOLDER + "/")
    _has_code_in_data_folder = disk.FOLDER + "/" in folders


def boot() -> None:
    if not _has_code_in_data_folder:
        # Servers put their working directory on `sys.path`, so each import looks there.
        assign(sys.modules["_frozen_importlib_external"], _os=os)
    replace(os, umask=_set_umask)
    replace(os, chdir=_chdir, getcwd=lambda: _working_directory, getcwdb=lambda: os.fsencode(_working_directory))


def install() -> None:
    functions: dict[str, Callable[..., Any]] = {
        "open": _open,
        "stat": lambda place: place.existing().stat(),
        "lstat": lambda place: place.existing().stat(),
        "access": _access,
        "listdir": _listdir,
        "scandir": _Scan,
        "mkdir": _mkdir,
        "rmdir": _rmdir,
        "remove": _unlink,
        "unlink": _unlink,
        "readlink": _readlink,
        "truncate": lambda place, length: disk.resize(place.existing_file(), length),
        "chmod": lambda place, mode: disk.set_mode(place.existing(), mode),
        "utime": _utime,
        "statvfs": _statvfs,
        "listxattr": lambda place: [],
    }
    replace(os, **{name: _with_path(getattr(os, name), function) for name, function in functions.items()})
    for name, function in [("rename", _rename), ("replace", _rename), ("link", _link)]:
        replace(os, **{name: _with_two_paths(getattr(os, name), function)})
    _install_open()
