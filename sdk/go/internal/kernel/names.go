//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import "syscall"

// The calls of this file make, move and remove names. Where several errors apply, they choose as Linux does.

const openTemporary = 0x400000

func (k *Kernel) openat(a arguments) (int, error) {
	flags := a.int(2)
	if flags&openPath != 0 {
		flags &= openPath | syscall.O_CLOEXEC | syscall.O_DIRECTORY | syscall.O_NOFOLLOW
	}
	creates, writes := flags&syscall.O_CREAT != 0, flags&syscall.O_ACCMODE != syscall.O_RDONLY
	isExclusive := creates && flags&syscall.O_EXCL != 0
	p, err := k.resolveAt(&a, 0, flags&syscall.O_NOFOLLOW == 0 && !isExclusive)
	n := p.inode
	switch {
	case err != nil:
	case flags&openTemporary != 0:
		k.Unsupported("a file without a name (O_TMPFILE)")
	case creates && p.wantsDirectory:
		err = syscall.EISDIR
	case isExclusive || creates && n == nil:
		n, err = k.create(p, syscall.S_IFREG|k.permissions(a.int(3)))
	case n == nil:
		err = syscall.ENOENT
	case flags&syscall.O_DIRECTORY != 0 && !n.isDirectory():
		err = syscall.ENOTDIR
	case flags&openPath != 0:
	case n.kind() == syscall.S_IFLNK:
		err = syscall.ELOOP
	case n.kind() == syscall.S_IFSOCK:
		err = syscall.ENXIO
	case n.device != nil:
		return k.open(n.device, nil, flags), nil
	case n.isDirectory() && (writes || creates || flags&syscall.O_TRUNC != 0):
		err = syscall.EISDIR
	case flags&syscall.O_TRUNC != 0:
		err = k.resizeFile(n, 0)
	}
	if err != nil {
		return 0, err
	}
	n.uses++
	f := &openFile{kernel: k, inode: n}
	number := k.open(f, nil, flags)
	f.description = k.descriptors[number].description
	return number, nil
}

func (k *Kernel) permissions(mode int) uint32 { return uint32(mode) & 0o7777 &^ k.umask }

func (k *Kernel) mkdirat(a arguments) (int, error) {
	p, err := k.resolveAt(&a, 0, false)
	if err == nil {
		_, err = k.create(p, syscall.S_IFDIR|k.permissions(a.int(2)))
	}
	return 0, err
}

func (k *Kernel) symlinkat(a arguments) (int, error) {
	target := a.text(0)
	p, err := k.resolveAt(&a, 1, false)
	if err != nil {
		return 0, err
	} else if target == "" {
		return 0, syscall.ENOENT
	}
	n, err := k.create(p, syscall.S_IFLNK|0o777)
	if err == nil {
		_, err = k.writeFile(n, []byte(target), 0)
	}
	return 0, err
}

func (k *Kernel) readlinkat(a arguments) (int, error) {
	if a.int(3) <= 0 {
		return 0, syscall.EINVAL
	}
	n, err := existing(k.resolveAt(&a, 0, false))
	if err != nil {
		return 0, err
	} else if n.kind() != syscall.S_IFLNK {
		return 0, syscall.EINVAL
	}
	return n.readAt(a.bytesAt(a.values[2], uintptr(min(n.size, int64(a.int(3)))), stores), 0), nil
}

func (k *Kernel) linkat(a arguments) (int, error) {
	flags := a.int(4)
	if flags&^(atFollow|atEmptyPath) != 0 {
		return 0, syscall.EINVAL
	} else if flags&atFollow == 0 {
		flags |= atNoFollow
	}
	n, err := k.findAt(&a, 0, flags)
	if err != nil {
		return 0, err
	}
	switch to, err := k.resolveAt(&a, 2, false); {
	case err != nil:
		return 0, err
	case to.inode != nil:
		return 0, syscall.EEXIST
	case to.wantsDirectory || to.directory.names == 0 || n.names == 0:
		return 0, syscall.ENOENT
	case n.isVolatile != to.directory.isVolatile:
		return 0, syscall.EXDEV
	case n.isDirectory():
		return 0, syscall.EPERM
	default:
		k.link(to, n)
		return 0, nil
	}
}

func (k *Kernel) unlinkat(a arguments) (int, error) {
	p, err := k.resolveAt(&a, 0, false)
	switch wantsDirectory := a.int(2)&atRemoveDirectory != 0; {
	case err != nil:
		return 0, err
	case p.inode == nil:
		return 0, syscall.ENOENT
	case !wantsDirectory && p.inode.isDirectory():
		return 0, syscall.EISDIR
	case wantsDirectory && !p.inode.isDirectory():
		return 0, syscall.ENOTDIR
	case p.name == ".":
		return 0, syscall.EINVAL
	case len(p.inode.entries) > 0:
		return 0, syscall.ENOTEMPTY
	case !p.isEntry():
		return 0, syscall.EBUSY
	}
	k.remove(p)
	return 0, nil
}

func (k *Kernel) renameat(a arguments) (int, error) {
	a.values[4] = 0
	return k.renameat2(a)
}

func (k *Kernel) renameat2(a arguments) (int, error) {
	const noReplace, exchange, whiteout = 1, 2, 4
	from, err := k.resolveAt(&a, 0, false)
	if err != nil {
		return 0, err
	}
	to, err := k.resolveAt(&a, 2, false)
	switch {
	case err != nil:
		return 0, err
	case a.int(4) == exchange || a.int(4)&^noReplace == whiteout:
		k.Unsupported("a rename with RENAME_EXCHANGE or RENAME_WHITEOUT")
	case a.int(4)&^noReplace != 0:
		return 0, syscall.EINVAL
	case !from.isEntry() || !to.isEntry():
		return 0, syscall.EBUSY
	case from.inode == nil || to.directory.names == 0:
		return 0, syscall.ENOENT
	case from.inode.isVolatile != to.directory.isVolatile:
		return 0, syscall.EXDEV
	case to.inode != nil && a.int(4) == noReplace:
		return 0, syscall.EEXIST
	case from.inode == to.inode:
		return 0, nil
	}
	if err = checkMove(from, to); err == nil {
		k.rename(from, to)
	}
	return 0, err
}

func checkMove(from, to place) error {
	switch isDirectory := from.inode.isDirectory(); {
	case to.wantsDirectory && !isDirectory:
		return syscall.ENOTDIR
	case from.inode.contains(to.directory):
		return syscall.EINVAL
	case to.inode == nil:
		return nil
	case to.inode.contains(from.directory):
		return syscall.ENOTEMPTY
	case isDirectory && !to.inode.isDirectory():
		return syscall.ENOTDIR
	case !isDirectory && to.inode.isDirectory():
		return syscall.EISDIR
	case len(to.inode.entries) > 0:
		return syscall.ENOTEMPTY
	}
	return nil
}

func (n *inode) contains(directory *inode) bool {
	for directory != n && directory != directory.parent {
		directory = directory.parent
	}
	return directory == n
}
