//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"syscall"
)

// The calls of this file read and change what stat shows. All files belong to root, and have one time.

func (n *inode) stat(s *syscall.Stat_t) {
	time := syscall.NsecToTimespec(n.modified)
	*s = syscall.Stat_t{
		Dev: 1, Ino: n.number, Mode: n.mode, Size: n.size, Blksize: blockSize, Blocks: n.usedBlocks * (blockSize / 512),
		Atim: time, Mtim: time, Ctim: time,
	}
	links := n.names
	if n.isDirectory() && links > 0 {
		s.Size, links = blockSize, 2
		for _, child := range n.entries {
			if child.isDirectory() {
				links++
			}
		}
	}
	set(&s.Nlink, links)
}

func (k *Kernel) fstatat(a arguments) (int, error) {
	if a.int(0) != atWorkingDirectory && a.int(3)&atEmptyPath != 0 && (a.isNil(1) || a.text(1) == "") {
		a.values[1] = a.values[2]
		return k.fstat(a)
	}
	n, err := k.findAt(&a, 0, a.int(3))
	if err == nil {
		n.stat(at[syscall.Stat_t](&a, 2, stores))
	}
	return 0, err
}

func (k *Kernel) faccessat(a arguments) (int, error) {
	const executes = 1
	n, err := existing(k.resolveAt(&a, 0, true))
	if err == nil && a.int(2)&executes != 0 && !n.isDirectory() && n.mode&0o111 == 0 {
		return 0, syscall.EACCES
	}
	return 0, err
}

func (k *Kernel) fchmodat(a arguments) (int, error) {
	n, err := existing(k.resolveAt(&a, 0, true))
	if err == nil {
		k.setMode(n, a.int(2))
	}
	return 0, err
}

func (k *Kernel) fchmod(f *openFile, a arguments) (int, error) {
	k.setMode(f.inode, a.int(1))
	return 0, nil
}

func (k *Kernel) fchownat(a arguments) (int, error) {
	_, err := k.findAt(&a, 0, a.int(4))
	return 0, err
}

func (k *Kernel) utimensat(a arguments) (int, error) {
	const now, omit = 1<<30 - 1, 1<<30 - 2
	times, flags := [2]syscall.Timespec{{Nsec: now}, {Nsec: now}}, a.int(3)
	if !a.isNil(2) {
		times = *at[[2]syscall.Timespec](&a, 2, loads)
	}
	if times[0].Nsec == omit && times[1].Nsec == omit {
		return 0, nil
	} else if a.isNil(1) && a.int(0) != atWorkingDirectory {
		flags |= atEmptyPath
	}
	n, err := k.findAt(&a, 0, flags)
	if err != nil {
		return 0, err
	}
	for _, t := range times {
		if t.Nsec != now && t.Nsec != omit && (t.Nsec < 0 || 1e9 <= t.Nsec) {
			return 0, syscall.EINVAL
		}
	}
	if times[1].Nsec == now {
		n.touch()
	} else if times[1].Nsec != omit {
		n.modified = times[1].Nano()
	}
	return 0, nil
}

// getxattr finds nothing, because no call sets an extended attribute.
func (k *Kernel) getxattr(a arguments) (_ int, err error) {
	if a.text(1) == "" {
		return 0, syscall.ERANGE
	} else if a.number == syscall.SYS_FGETXATTR {
		_, err = k.descriptor(a.int(0))
	} else {
		_, err = k.find(k.workingDirectory, a.text(0), a.number == syscall.SYS_GETXATTR)
	}
	return 0, cmp.Or(err, error(syscall.ENODATA))
}

func (k *Kernel) listxattr(a arguments) (int, error) {
	_, err := k.find(k.workingDirectory, a.text(0), true)
	return 0, err
}

func (k *Kernel) truncate(a arguments) (int, error) {
	switch n, err := k.find(k.workingDirectory, a.text(0), true); {
	case err != nil:
		return 0, err
	case n.isDirectory():
		return 0, syscall.EISDIR
	case n.kind() != syscall.S_IFREG:
		return 0, syscall.EINVAL
	default:
		return 0, k.resizeFile(n, a.long(1))
	}
}

func (k *Kernel) statfs(a arguments) (int, error) {
	_, err := k.find(k.workingDirectory, a.text(0), true)
	if err != nil {
		return 0, err
	}
	return k.fstatfs(nil, a)
}

func (k *Kernel) fstatfs(_ *openFile, a arguments) (int, error) {
	const ext4, inodes = 0xef53, 1 << 20
	free := uint64(min(k.freeBlocks(k.root), k.totalBlocks))
	*at[syscall.Statfs_t](&a, 1, stores) = syscall.Statfs_t{
		Type: ext4, Bsize: blockSize, Frsize: blockSize, Blocks: uint64(k.totalBlocks), Bfree: free, Bavail: free,
		Files: inodes, Ffree: inodes, Namelen: nameMax,
	}
	return 0, nil
}
