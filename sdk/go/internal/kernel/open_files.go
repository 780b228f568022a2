//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"slices"
	"syscall"
	"unsafe"
)

// openFile is a regular file or a directory.
type openFile struct {
	*inode
	kernel      *Kernel
	description *description
	// In a directory, it counts the names in listing.
	offset  int64
	listing []string
}

// onFile is for a call whose first argument must be such a file. For other descriptors it has the error otherwise; nil
// stands for a call that Linux would carry out.
func onFile(h func(*Kernel, *openFile, arguments) (int, error), otherwise error) handler {
	return func(k *Kernel, a arguments) (int, error) {
		d, err := k.descriptor(a.int(0))
		if err != nil {
			return 0, err
		} else if f, ok := d.file.(*openFile); ok {
			return h(k, f, a)
		} else if otherwise == nil {
			k.Unsupported(fmt.Sprintf("the system call %d on a pipe, a socket or a device", a.number))
		}
		return 0, otherwise
	}
}

func (f *openFile) read(buffer []byte, peeks bool) (int, error) {
	count, err := f.readFrom(buffer, f.offset)
	if !peeks {
		f.offset += int64(count)
	}
	return count, err
}

func (f *openFile) readFrom(buffer []byte, offset int64) (int, error) {
	if f.isDirectory() {
		return 0, syscall.EISDIR
	}
	f.kernel.collectStoresOf(f.inode)
	return f.readAt(buffer, offset), nil
}

func (f *openFile) write(data []byte) (int, error) {
	f.awaitWriter()
	f.offset = f.description.offset(writing)
	offset := f.offset
	count, err := f.kernel.writeFile(f.inode, data, offset)
	f.offset += int64(count)
	return f.syncIfAsked(offset, count, err)
}

func (f *openFile) syncIfAsked(offset int64, count int, err error) (int, error) {
	// O_SYNC includes the bit of O_DSYNC.
	switch flags := f.description.flags & syscall.O_SYNC; {
	case count == 0 || flags&syscall.O_DSYNC == 0:
	case flags == syscall.O_SYNC:
		err = f.kernel.sync(f.inode, f.number)
	default:
		err = f.kernel.syncData(f.inode, offset, int64(count))
	}
	if err != nil {
		return 0, err
	}
	return count, nil
}

func (f *openFile) close() {
	f.unlock(lockOwner{f, false}, wholeFile)
	f.unlock(lockOwner{f, true}, wholeFile)
	f.uses--
	f.kernel.freeIfUnused(f.inode)
}

// isSeekable is false for stdout and stderr, which are like pipes.
func (d *description) isSeekable() bool {
	target, isDevice := d.file.(device)
	return d.readiness == nil && !(isDevice && target.isStream)
}

func (d *description) checkTransferAt(side side, b buffer, offset int64) error {
	if offset < 0 {
		return syscall.EINVAL
	} else if !d.isSeekable() {
		return syscall.ESPIPE
	}
	return d.checkTransfer(side, b, offset)
}

func (k *Kernel) pread(d *description, b buffer, a arguments) (int, error) {
	if err := d.checkTransferAt(reading, b, a.long(3)); err != nil {
		return 0, err
	} else if f, ok := d.file.(*openFile); ok {
		return b.afterRead(f.readFrom(b.bytes, a.long(3)))
	}
	return k.read(d, b, a)
}

func (k *Kernel) pwrite(d *description, b buffer, a arguments) (int, error) {
	offset := a.long(3)
	f, isFile := d.file.(*openFile)
	if err := d.checkTransferAt(writing, b, offset); err != nil {
		return 0, err
	} else if !isFile {
		return k.write(d, b, a)
	} else if b.isBad {
		return 0, syscall.EFAULT
	}
	if f.awaitWriter(); d.flags&syscall.O_APPEND != 0 {
		offset = f.size
	}
	count, err := k.writeFile(f.inode, b.bytes, offset)
	return f.syncIfAsked(offset, count, err)
}

const seekData, seekHole = 3, 4

func (k *Kernel) lseek(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err != nil {
		return 0, err
	} else if !d.isSeekable() {
		return 0, syscall.ESPIPE
	}
	f, isFile := d.file.(*openFile)
	if !isFile {
		return 0, nil
	}
	var offset int64
	if whence := a.int(2); whence == seekData || whence == seekHole {
		k.collectStoresOf(f.inode)
		offset, err = f.seekExtent(a.long(1), whence == seekData)
	} else {
		offset, err = f.position(a.long(1), whence)
	}
	if err == nil {
		f.offset = offset
	}
	return int(offset), err
}

func (f *openFile) position(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekStart:
	case io.SeekCurrent:
		offset += f.offset
	case io.SeekEnd:
		offset += f.size
	default:
		return 0, syscall.EINVAL
	}
	if offset < 0 {
		return 0, syscall.EINVAL
	}
	return offset, nil
}

func (k *Kernel) ftruncate(f *openFile, a arguments) (int, error) {
	if !f.description.isWritable() {
		return 0, syscall.EINVAL
	}
	return 0, k.resizeFile(f.inode, a.long(1))
}

func (k *Kernel) fallocate(f *openFile, a arguments) (int, error) {
	const keepsSize = 1
	mode, end := a.int(1), a.long(2)+a.long(3)
	switch {
	case a.long(2) < 0 || a.long(3) <= 0:
		return 0, syscall.EINVAL
	case !f.description.isWritable():
		return 0, syscall.EBADF
	case mode&^keepsSize != 0:
		k.Unsupported(fmt.Sprintf("fallocate with the mode %d", mode))
	case end < 0 || fileSizeMax < end:
		return 0, syscall.EFBIG
	}
	if err := k.reserveSpace(f.inode, span{a.long(2) / blockSize, blocksFor(end)}); err != nil || mode == keepsSize || end <= f.size {
		return 0, err
	}
	return 0, k.resizeFile(f.inode, end)
}

// syncFileRange makes nothing durable.
func (k *Kernel) syncFileRange(_ *openFile, a arguments) (int, error) {
	const allFlags = 7
	if a.long(1) < 0 || a.long(2) < 0 || a.int(3)&^allFlags != 0 {
		return 0, syscall.EINVAL
	}
	return 0, nil
}

func (k *Kernel) fsync(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err != nil {
		return 0, err
	}
	f, ok := d.file.(*openFile)
	if !ok {
		return 0, syscall.EINVAL
	} else if d.flags&openPath != 0 {
		return 0, syscall.EBADF
	} else if a.number == syscall.SYS_FDATASYNC {
		return 0, k.syncData(f.inode, 0, 0)
	}
	return 0, k.sync(f.inode, f.number)
}

func (k *Kernel) syncAll(arguments) (int, error) { return 0, k.sync(k.root, 0) }

func (k *Kernel) syncfs(a arguments) (int, error) {
	if _, err := k.descriptor(a.int(0)); err != nil {
		return 0, err
	}
	return k.syncAll(a)
}

func (k *Kernel) getdents(f *openFile, a arguments) (int, error) {
	const headerSize = int(unsafe.Offsetof(syscall.Dirent{}.Name))
	if !f.isDirectory() {
		return 0, syscall.ENOTDIR
	} else if f.names == 0 {
		return 0, syscall.ENOENT
	} else if f.offset == 0 {
		f.listing = append([]string{".", ".."}, k.namesIn(f.inode)...)
	}
	room, count := int(uint32(a.int(2))), 0
	for ; f.offset < int64(len(f.listing)); f.offset++ {
		name := f.listing[f.offset]
		child, length := f.child(name), (headerSize+len(name)+8)&^7
		if child == nil {
			continue
		} else if room < count+length && count == 0 {
			return 0, syscall.EINVAL
		} else if room < count+length {
			break
		}
		entry := a.bytesAt(a.values[1]+uintptr(count), uintptr(length), stores)
		clear(entry)
		binary.NativeEndian.PutUint64(entry, child.number)
		binary.NativeEndian.PutUint64(entry[8:], uint64(f.offset+1))
		binary.NativeEndian.PutUint16(entry[16:], uint16(length))
		entry[18] = byte(child.kind() >> 12)
		copy(entry[headerSize:], name)
		count += length
	}
	return count, nil
}

// namesIn orders them as ext4 does: by a hash that differs from disk to disk.
func (k *Kernel) namesIn(directory *inode) []string {
	hash := func(name string) uint64 {
		h := fnv.New64a()
		h.Write([]byte(name + "/" + Name(k.id)))
		return h.Sum64() * 0x9e3779b97f4a7c15
	}
	return slices.SortedFunc(maps.Keys(directory.entries), func(a, b string) int {
		return cmp.Or(cmp.Compare(hash(a), hash(b)), cmp.Compare(a, b))
	})
}
