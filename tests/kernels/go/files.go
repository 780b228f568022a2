//go:build linux

package main

import (
	"os"
	"path/filepath"
	"syscall"
)

var fileCalls = calls{
	"open":   func(a arguments) (any, error) { return syscall.Open(a.text(0), a.int(1), 0o666) },
	"close":  func(a arguments) (any, error) { return nil, syscall.Close(a.int(0)) },
	"dup":    func(a arguments) (any, error) { return syscall.Dup(a.int(0)) },
	"dup2":   func(a arguments) (any, error) { return nil, syscall.Dup3(a.int(0), a.int(1), 0) },
	"write":  func(a arguments) (any, error) { return syscall.Write(a.int(0), a.bytes(1)) },
	"pwrite": func(a arguments) (any, error) { return syscall.Pwrite(a.int(0), a.bytes(1), a.int64(2)) },
	"lseek":  func(a arguments) (any, error) { return syscall.Seek(a.int(0), a.int64(1), a.int(2)) },
	"read": func(a arguments) (any, error) {
		return filled(a.int(1), func(buffer []byte) (int, error) { return syscall.Read(a.int(0), buffer) })
	},
	"pread": func(a arguments) (any, error) {
		return filled(a.int(1), func(buffer []byte) (int, error) { return syscall.Pread(a.int(0), buffer, a.int64(2)) })
	},
	"read_to_end": readToEnd,
	"writev": func(a arguments) (any, error) {
		vector := words(arguments{stored(a.bytes(1)), len(a.bytes(1)), stored(a.bytes(2)), len(a.bytes(2))})
		return systemCall(syscall.SYS_WRITEV, a[0], vector, 2)
	},
	"sendfile": func(a arguments) (any, error) {
		offset := a.int64(2)
		return syscall.Sendfile(a.int(0), a.int(1), &offset, a.int(3))
	},
	"ftruncate": func(a arguments) (any, error) { return nil, syscall.Ftruncate(a.int(0), a.int64(1)) },
	"truncate":  func(a arguments) (any, error) { return nil, syscall.Truncate(a.text(0), a.int64(1)) },
	"fallocate": func(a arguments) (any, error) { return nil, syscall.Fallocate(a.int(0), 0, a.int64(1), a.int64(2)) },
	"fsync":     func(a arguments) (any, error) { return nil, syscall.Fsync(a.int(0)) },
	"fdatasync": func(a arguments) (any, error) { return nil, syscall.Fdatasync(a.int(0)) },

	"mkdir":    func(a arguments) (any, error) { return nil, syscall.Mkdir(a.text(0), 0o777) },
	"rmdir":    func(a arguments) (any, error) { return nil, syscall.Rmdir(a.text(0)) },
	"unlink":   func(a arguments) (any, error) { return nil, syscall.Unlink(a.text(0)) },
	"rename":   func(a arguments) (any, error) { return nil, syscall.Rename(a.text(0), a.text(1)) },
	"link":     func(a arguments) (any, error) { return nil, syscall.Link(a.text(0), a.text(1)) },
	"symlink":  func(a arguments) (any, error) { return nil, syscall.Symlink(a.text(0), a.text(1)) },
	"readlink": func(a arguments) (any, error) { return os.Readlink(a.text(0)) },
	"chdir":    func(a arguments) (any, error) { return nil, syscall.Chdir(a.text(0)) },
	"list":     list,
	"name_of_working_directory": func(arguments) (any, error) {
		path, err := syscall.Getwd()
		return filepath.Base(path), err
	},

	"stat":  func(a arguments) (any, error) { return field(syscall.Stat, a.text(0), a.text(1)) },
	"lstat": func(a arguments) (any, error) { return field(syscall.Lstat, a.text(0), a.text(1)) },
	"fstat": func(a arguments) (any, error) { return field(syscall.Fstat, a.int(0), a.text(1)) },
	"umask": func(a arguments) (any, error) { return syscall.Umask(a.int(0)), nil },
	"chmod": func(a arguments) (any, error) { return nil, syscall.Chmod(a.text(0), uint32(a.int(1))) },
	"utime": func(a arguments) (any, error) {
		return nil, syscall.UtimesNano(a.text(0), []syscall.Timespec{{Sec: a.int64(1)}, {Sec: a.int64(1)}})
	},
	"statfs": func(a arguments) (any, error) {
		var disk syscall.Statfs_t
		err := syscall.Statfs(a.text(0), &disk)
		return disk.Bavail, err
	},
	"setxattr": func(a arguments) (any, error) { return nil, syscall.Setxattr(a.text(0), a.text(1), a.bytes(2), 0) },
	"getxattr": func(a arguments) (any, error) {
		return filled(99, func(buffer []byte) (int, error) { return syscall.Getxattr(a.text(0), a.text(1), buffer) })
	},

	"flock": func(a arguments) (any, error) { return nil, syscall.Flock(a.int(0), a.int(1)) },
	"lock_range": func(a arguments) (any, error) {
		lock := syscall.Flock_t{Type: int16(a.int(2)), Start: a.int64(3), Len: a.int64(4)}
		err := syscall.FcntlFlock(uintptr(a.int(0)), a.int(1), &lock)
		return []int64{int64(lock.Type), lock.Start, lock.Len, int64(lock.Pid)}, err
	},
}

// filled returns what a call has put into a new buffer.
func filled(size int, call func([]byte) (int, error)) ([]byte, error) {
	buffer := make([]byte, size)
	count, err := call(buffer)
	return buffer[:max(0, count)], err
}

func readToEnd(a arguments) (any, error) {
	all, buffer := []byte{}, make([]byte, 64<<10)
	for {
		count, err := syscall.Read(a.int(0), buffer)
		if count <= 0 {
			return all, err
		}
		all = append(all, buffer[:count]...)
	}
}

func list(a arguments) (any, error) {
	entries, err := os.ReadDir(a.text(0))
	names := []string{}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, err
}

var kinds = map[uint32]string{
	syscall.S_IFREG: "file", syscall.S_IFDIR: "directory", syscall.S_IFLNK: "symlink", syscall.S_IFIFO: "pipe",
	syscall.S_IFSOCK: "socket",
}

func field[T any](stat func(T, *syscall.Stat_t) error, file T, name string) (any, error) {
	var s syscall.Stat_t
	err := stat(file, &s)
	return map[string]any{
		"kind": kinds[s.Mode&syscall.S_IFMT], "permissions": s.Mode & 0o777, "size": s.Size, "bytes": s.Blocks * 512,
		"links": s.Nlink, "inode": s.Ino, "modified": s.Mtim.Sec,
	}[name], err
}
