//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"math"
	"slices"
	"syscall"
	"time"
	"unicode/utf8"
)

// disk is the kernel's copy of the files. The methods of this file change it, and tell the simulator.
type disk struct {
	root, workingDirectory *inode
	nextFile, nextVolatile uint64
	totalBlocks            int64
	usage
	isFull                bool
	isBlank, isInstalling bool

	nextSync uint64
	// The result of each sync that has ended, until its goroutine takes it.
	syncResults map[uint64]error
	synced      condition
}

// inode is a file of any kind.
type inode struct {
	number uint64
	// A volatile file is in memory, as on tmpfs: the simulator does not know it.
	isVolatile bool
	mode       uint32
	modified   int64
	// It keeps its space while it has names, descriptions or mappings.
	names, uses int
	content

	entries map[string]*inode // Of a directory.
	parent  *inode            // The same.
	device  file
	socket  *socket // That which is bound to it.
	mirror  *mirror // Once it has been mapped.

	locks    []lock
	unlocked condition
	// A large write takes several steps. unlocked is signaled at its end.
	isBeingWritten bool
}

func (n *inode) kind() uint32 { return n.mode & syscall.S_IFMT }

func (n *inode) isDirectory() bool { return n.kind() == syscall.S_IFDIR }

func (n *inode) touch() { n.modified = time.Now().UnixNano() }

func newInode(number uint64, mode uint32) *inode {
	n := &inode{number: number, mode: mode}
	if n.touch(); n.isDirectory() {
		n.entries, n.parent = map[string]*inode{}, n
	}
	return n
}

const rootNumber = 1

func (k *Kernel) mount(state *hostState) {
	k.disk = disk{
		nextFile: state.NextFile, nextVolatile: 1 << 32, totalBlocks: state.DiskSize / blockSize,
		isFull: state.IsFull, isBlank: state.IsBlank, syncResults: map[uint64]error{},
	}
	inodes := map[uint64]*inode{rootNumber: newInode(rootNumber, syscall.S_IFDIR|0o755)}
	for _, stored := range state.Files {
		n := newInode(stored.File, stored.fullMode())
		for _, extent := range stored.Extents {
			n.writeAt(extent.Data, extent.Offset, math.MaxInt64)
		}
		n.size, inodes[stored.File] = stored.Size, n
		k.account(n, usage{})
	}
	for _, stored := range state.Files {
		for name, number := range stored.Entries {
			inodes[stored.File].attach(name, inodes[number])
		}
	}
	k.root, k.workingDirectory = inodes[rootNumber], inodes[rootNumber]
	// Only nodes have a disk.
	k.root.names, k.root.isVolatile = 1, Operator <= k.id
}

// The protocol has no kind for a Unix socket, so that is a file whose mode says so.
func (f *storedFile) fullMode() uint32 {
	switch {
	case f.Kind == "directory":
		return syscall.S_IFDIR | f.Mode
	case f.Kind == "symlink":
		return syscall.S_IFLNK | f.Mode
	case f.Mode&syscall.S_IFMT == 0:
		return syscall.S_IFREG | f.Mode
	}
	return f.Mode
}

func (n *inode) storedMode() (kind string, mode int) {
	switch mode = int(n.mode &^ syscall.S_IFMT); n.kind() {
	case syscall.S_IFDIR:
		return "directory", mode
	case syscall.S_IFLNK:
		return "symlink", mode
	case syscall.S_IFREG:
		return "file", mode
	}
	return "file", int(n.mode)
}

func (n *inode) attach(name string, child *inode) {
	n.entries[name] = child
	if child.names++; child.isDirectory() {
		child.parent = n
	}
}

// record adds a call about a file, unless that is volatile.
func (k *Kernel) record(n *inode, call object) {
	if !n.isVolatile {
		k.output.add(call)
	}
}

func (k *Kernel) callAt(kind string, p place) object {
	if !utf8.ValidString(p.name) {
		k.Unsupported("a file name that is not UTF-8")
	}
	p.directory.touch()
	return k.output.call(kind).id("directory", p.directory.number).text("name", p.name)
}

func (k *Kernel) createVolatile(p place, mode uint32) *inode {
	n := newInode(k.nextVolatile, mode)
	k.nextVolatile++
	n.isVolatile = true
	p.directory.attach(p.name, n)
	return n
}

func (k *Kernel) create(p place, mode uint32) (*inode, error) {
	switch {
	case p.inode != nil:
		return nil, syscall.EEXIST
	case p.directory.names == 0:
		return nil, syscall.ENOENT
	case p.directory.isVolatile:
		return k.createVolatile(p, mode), nil
	case mode&syscall.S_IFMT != syscall.S_IFREG && k.freeBlocks(p.directory) == 0:
		return nil, syscall.ENOSPC
	}
	n := newInode(k.nextFile, mode)
	k.nextFile++
	p.directory.attach(p.name, n)
	kind, storedMode := n.storedMode()
	k.record(n, k.callAt("create", p).id("file", n.number).text("kind", kind).number("mode", storedMode))
	return n, nil
}

func (k *Kernel) link(p place, n *inode) {
	p.directory.attach(p.name, n)
	k.record(n, k.callAt("link", p).id("file", n.number))
}

func (k *Kernel) remove(p place) {
	k.record(p.inode, k.callAt("remove", p))
	k.detach(p)
}

func (k *Kernel) rename(from, to place) {
	k.callAt("rename", to) // It checks the name, and sets the time.
	k.record(from.inode, k.callAt("rename", from).id("to_directory", to.directory.number).text("to_name", to.name))
	if to.inode != nil {
		k.detach(to)
	}
	to.directory.attach(to.name, from.inode)
	k.detach(from)
}

func (k *Kernel) detach(p place) {
	delete(p.directory.entries, p.name)
	p.inode.names--
	k.freeIfUnused(p.inode)
}

func (k *Kernel) freeIfUnused(n *inode) {
	if n.names == 0 && n.uses == 0 {
		before := n.usage()
		n.content = content{}
		k.account(n, before)
	}
}

// account comes after a change of the content of a file.
func (k *Kernel) account(n *inode, before usage) {
	now := n.usage()
	if k.dataBytes += now.dataBytes - before.dataBytes; !n.isVolatile {
		k.usedBlocks += now.usedBlocks - before.usedBlocks
	}
}

func (k *Kernel) freeBlocks(n *inode) int64 {
	if n.isVolatile {
		return memoryBytes / blockSize
	} else if k.isFull && !k.isInstalling {
		return 0
	}
	return max(0, k.totalBlocks-k.usedBlocks)
}

// The largest file of ext4.
const fileSizeMax = 1 << 44

func (n *inode) awaitWriter() {
	for n.isBeingWritten {
		n.unlocked.wait()
	}
}

func (k *Kernel) writeFile(n *inode, data []byte, offset int64) (int, error) {
	if len(data) == 0 {
		return 0, nil
	} else if fileSizeMax-int64(len(data)) < offset {
		return 0, syscall.EFBIG
	}
	k.checkResource(syscall.RLIMIT_FSIZE, "RLIMIT_FSIZE", offset+int64(len(data)))
	total := 0
	for part := range slices.Chunk(data, bytesPerStep) {
		if total > 0 {
			n.isBeingWritten = true
			time.Sleep(time.Microsecond)
			k.output.awaitRoom()
			n.isBeingWritten = false
			n.unlocked.signal()
		}
		count := k.store(n, part, offset+int64(total), k.freeBlocks(n))
		n.mirror.writeAt(part[:count], offset+int64(total))
		if total += count; count < len(part) {
			break
		}
	}
	if total == 0 {
		return 0, syscall.ENOSPC
	}
	n.touch()
	return total, nil
}

func (k *Kernel) store(n *inode, data []byte, offset, freeBlocks int64) int {
	before, knownSize := n.usage(), n.size
	count := n.writeAt(data, offset, freeBlocks)
	k.account(n, before)
	k.checkData()
	// The simulator needs no blocks that stay zero.
	start := offset
	recordUpTo := func(end int64) {
		if start < end {
			k.record(n, k.output.call("write").id("file", n.number).number("offset", int(start)).data(data[start-offset:end-offset]))
			knownSize = max(knownSize, end)
		}
	}
	for position, piece := range pieces(data[:count], offset) {
		if n.staysZero(position, piece) {
			recordUpTo(position)
			start = position + blockSize
		}
	}
	if recordUpTo(offset + int64(count)); knownSize < n.size {
		k.recordSize(n, n.size)
	}
	return count
}

func (k *Kernel) recordSize(n *inode, size int64) {
	k.record(n, k.output.call("resize").id("file", n.number).number("size", int(size)))
}

func (k *Kernel) resizeFile(n *inode, size int64) error {
	if size < 0 {
		return syscall.EINVAL
	} else if fileSizeMax < size {
		return syscall.EFBIG
	}
	if n.size < size {
		k.checkResource(syscall.RLIMIT_FSIZE, "RLIMIT_FSIZE", size)
	}
	if n.touch(); size != n.size {
		k.recordSize(n, size)
	}
	before := n.usage()
	n.resize(size)
	n.mirror.resize(size)
	k.account(n, before)
	return nil
}

func (k *Kernel) reserveSpace(n *inode, blocks span) error {
	before := n.usage()
	if !n.reserve(blocks, k.freeBlocks(n)) {
		return syscall.ENOSPC
	}
	k.account(n, before)
	return nil
}

func (k *Kernel) setMode(n *inode, permissions int) {
	n.mode = n.kind() | uint32(permissions)&^syscall.S_IFMT
	_, mode := n.storedMode()
	k.record(n, k.output.call("set_mode").id("file", n.number).number("mode", mode))
}

// sync waits for the disk. The number 0 stands for all files.
func (k *Kernel) sync(n *inode, number uint64) error {
	return k.awaitSync(n, func() object { return k.output.call("sync").id("file", number) })
}

// syncData is for the calls that promise only data. The length 0 stands for all up to the end.
func (k *Kernel) syncData(n *inode, offset, length int64) error {
	return k.awaitSync(n, func() object {
		return k.output.call("sync_data").id("file", n.number).number("offset", int(offset)).number("length", int(length))
	})
}

func (k *Kernel) awaitSync(n *inode, call func() object) error {
	if n.isVolatile || k.isInstalling {
		return nil
	}
	k.collectStores()
	k.nextSync++
	id := k.nextSync
	k.output.add(call().id("id", id))
	for {
		k.synced.wait()
		if err, hasEnded := k.syncResults[id]; hasEnded {
			delete(k.syncResults, id)
			return err
		}
	}
}

func (k *Kernel) onSynced(id uint64, hasFailed bool) {
	if k.syncResults[id] = nil; hasFailed {
		k.syncResults[id] = syscall.EIO
	}
	k.synced.signal()
}
