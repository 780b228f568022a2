//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"strings"
	"syscall"
)

// place is where a path leads.
type place struct {
	directory *inode
	name      string
	inode     *inode // nil if the directory has no such name.
	// The path ends with a slash.
	wantsDirectory bool
}

// isEntry is false for "/", "." and "..", which cannot be removed or renamed.
func (p place) isEntry() bool { return p.inode == nil || p.directory.entries[p.name] != nil }

const (
	atWorkingDirectory = -100
	atNoFollow         = 0x100
	atRemoveDirectory  = 0x200
	atFollow           = 0x400
	atEmptyPath        = 0x1000

	nameMax, pathMax, symlinksMax = 255, 4095, 40
)

// resolve follows symbolic links on the way, and one at the end only if follows holds.
func (k *Kernel) resolve(start *inode, path string, follows bool) (place, error) {
	if path == "" {
		return place{}, syscall.ENOENT
	} else if pathMax < len(path) {
		return place{}, syscall.ENAMETOOLONG
	}
	p, symlinks := place{inode: start}, 0
	for path != "" {
		if path[0] == '/' {
			p, path = place{directory: k.root, inode: k.root}, strings.TrimLeft(path, "/")
			continue
		}
		name, rest, hasSlash := strings.Cut(path, "/")
		path = strings.TrimLeft(rest, "/")
		switch {
		case p.inode == nil:
			return p, syscall.ENOENT
		case !p.inode.isDirectory():
			return p, syscall.ENOTDIR
		case nameMax < len(name):
			return p, syscall.ENAMETOOLONG
		}
		p = place{p.inode, name, p.inode.child(name), hasSlash}
		if p.inode == nil || p.inode.kind() != syscall.S_IFLNK || !follows && !hasSlash {
			continue
		}
		if symlinks++; symlinksMax < symlinks {
			return p, syscall.ELOOP
		} else if p.inode.size == 0 {
			return p, syscall.ENOENT
		}
		if hasSlash {
			path = "/" + path
		}
		p, path = place{inode: p.directory}, p.inode.text()+path
	}
	if p.wantsDirectory && p.inode != nil && !p.inode.isDirectory() {
		return p, syscall.ENOTDIR
	}
	return p, nil
}

func (n *inode) child(name string) *inode {
	switch name {
	case ".":
		return n
	case "..":
		return n.parent
	}
	return n.entries[name]
}

func (k *Kernel) find(start *inode, path string, follows bool) (*inode, error) {
	return existing(k.resolve(start, path, follows))
}

func existing(p place, err error) (*inode, error) {
	if err == nil && p.inode == nil {
		return nil, syscall.ENOENT
	}
	return p.inode, err
}

// resolveAt takes the descriptor of a directory from an argument, and the path from the next one.
func (k *Kernel) resolveAt(a *arguments, i int, follows bool) (place, error) {
	start, path := k.workingDirectory, a.text(i+1)
	if a.int(i) != atWorkingDirectory && path != "" && !strings.HasPrefix(path, "/") {
		d, err := k.descriptor(a.int(i))
		if err != nil {
			return place{}, err
		}
		f, ok := d.file.(*openFile)
		if !ok {
			return place{}, syscall.ENOTDIR
		}
		start = f.inode
	}
	return k.resolve(start, path, follows)
}

// findAt is like resolveAt for a file that exists. With atEmptyPath, an empty path stands for the descriptor itself.
func (k *Kernel) findAt(a *arguments, i, flags int) (*inode, error) {
	if flags&atEmptyPath == 0 || !a.isNil(i+1) && a.text(i+1) != "" {
		return existing(k.resolveAt(a, i, flags&atNoFollow == 0))
	} else if a.int(i) == atWorkingDirectory {
		return k.workingDirectory, nil
	}
	d, err := k.descriptor(a.int(i))
	if err != nil {
		return nil, err
	}
	f, ok := d.file.(*openFile)
	if !ok {
		k.Unsupported(fmt.Sprintf("the system call %d on a pipe, a socket or a device", a.number))
	}
	return f.inode, nil
}

func (k *Kernel) chdir(a arguments) (int, error) {
	n, err := k.find(k.workingDirectory, a.text(0), true)
	if err != nil {
		return 0, err
	}
	return 0, k.enter(n)
}

func (k *Kernel) fchdir(f *openFile, _ arguments) (int, error) { return 0, k.enter(f.inode) }

func (k *Kernel) enter(n *inode) error {
	if !n.isDirectory() {
		return syscall.ENOTDIR
	}
	k.workingDirectory = n
	return nil
}

func (k *Kernel) getcwd(a arguments) (int, error) {
	path := ""
	for n := k.workingDirectory; n != k.root; n = n.parent {
		if n.names == 0 {
			return 0, syscall.ENOENT
		}
		for name, sibling := range n.parent.entries {
			if sibling == n {
				path = "/" + name + path
			}
		}
	}
	if path = "/" + strings.TrimPrefix(path, "/") + "\x00"; a.values[1] < uintptr(len(path)) {
		return 0, syscall.ERANGE
	}
	return copy(a.bytesAt(a.values[0], uintptr(len(path)), stores), path), nil
}
