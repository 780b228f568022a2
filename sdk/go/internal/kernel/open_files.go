//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"encoding/binary"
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

// onFile is for a call whose first argument must be such a file.
func onFile(h func(*Kernel, *openFile, arguments) (int, error)) handler {
	return func(k *Kernel, a arguments) (int, error) {
		d, err := k.descriptor(a.int(0))
		if err != nil {
			return 0, err
		}
		f, ok := d.file.(*openFile)
		if !ok {
			return 0, syscall.ESPIPE
		}
		return h(k, f, a)
	}
}

func (f *openFile) read(buffer []byte) (int, error) {
	count, err := f.readFrom(buffer, f.offset)
	f.offset += int64(count)
	return count, err
}

func (f *openFile) readFrom(buffer []byte, offset int64) (int, error) {
	switch {
	case offset < 0:
		return 0, syscall.EINVAL
	case !f.description.isReadable():
		return 0, syscall.EBADF
	case f.isDirectory():
		return 0, syscall.EISDIR
	}
	f.kernel.collectStoresOf(f.inode)
	return f.readAt(buffer, offset), nil
}

func (f *openFile) write(data []byte) (int, error) {
	if f.description.flags&syscall.O_APPEND != 0 {
		f.offset = f.size
	}
	count, err := f.kernel.writeFile(f.inode, data, f.offset)
	f.offset += int64(count)
	return f.syncIfAsked(count, err)
}

func (f *openFile) writeTo(data []byte, offset int64) (int, error) {
	switch f.kernel.output.awaitRoom(); {
	case offset < 0:
		return 0, syscall.EINVAL
	case !f.description.isWritable():
		return 0, syscall.EBADF
	case f.description.flags&syscall.O_APPEND != 0:
		offset = f.size
	}
	return f.syncIfAsked(f.kernel.writeFile(f.inode, data, offset))
}

func (f *openFile) syncIfAsked(count int, err error) (int, error) {
	if count > 0 && f.description.flags&syscall.O_DSYNC != 0 {
		if err := f.kernel.sync(f.inode, f.number); err != nil {
			return 0, err
		}
	}
	return count, err
}

func (f *openFile) close() {
	f.unlock(lockOwner{f, false}, wholeFile)
	f.unlock(lockOwner{f, true}, wholeFile)
	f.uses--
	f.kernel.freeIfUnused(f.inode)
}

func (k *Kernel) pread(f *openFile, a arguments) (int, error) {
	return f.readFrom(a.bytes(1), a.long(3))
}

func (k *Kernel) pwrite(f *openFile, a arguments) (int, error) {
	return f.writeTo(a.bytes(1), a.long(3))
}

func (k *Kernel) preadv(f *openFile, a arguments) (int, error) {
	parts := unsafe.Slice(at[syscall.Iovec](&a, 1), a.int(2))
	buffer := gather(parts)
	count, err := f.readFrom(buffer, a.long(3))
	scatter(parts, buffer[:count])
	return count, err
}

func (k *Kernel) pwritev(f *openFile, a arguments) (int, error) {
	return f.writeTo(gather(unsafe.Slice(at[syscall.Iovec](&a, 1), a.int(2))), a.long(3))
}

func (k *Kernel) lseek(f *openFile, a arguments) (int, error) {
	offset, err := f.position(a.long(1), a.int(2))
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
	case mode&^keepsSize != 0:
		return 0, syscall.EOPNOTSUPP
	case !f.description.isWritable():
		return 0, syscall.EBADF
	case end < 0 || fileSizeMax < end:
		return 0, syscall.EFBIG
	}
	if err := k.reserveSpace(f.inode, end); err != nil || mode == keepsSize || end <= f.size {
		return 0, err
	}
	return 0, k.resizeFile(f.inode, end)
}

func (k *Kernel) fsync(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err != nil {
		return 0, err
	}
	f, ok := d.file.(*openFile)
	if !ok {
		return 0, syscall.EINVAL
	}
	return 0, k.sync(f.inode, f.number)
}

func (k *Kernel) syncAll(arguments) (int, error) { return 0, k.sync(k.root, 0) }

func (k *Kernel) getdents(f *openFile, a arguments) (int, error) {
	const headerSize = int(unsafe.Offsetof(syscall.Dirent{}.Name))
	if !f.isDirectory() {
		return 0, syscall.ENOTDIR
	} else if f.names == 0 {
		return 0, syscall.ENOENT
	} else if f.offset == 0 {
		f.listing = append([]string{".", ".."}, k.namesIn(f.inode)...)
	}
	buffer, count := a.bytes(1), 0
	for ; f.offset < int64(len(f.listing)); f.offset++ {
		name := f.listing[f.offset]
		child, length := f.child(name), (headerSize+len(name)+8)&^7
		if child == nil {
			continue
		} else if len(buffer) < count+length && count == 0 {
			return 0, syscall.EINVAL
		} else if len(buffer) < count+length {
			break
		}
		entry := buffer[count : count+length]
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
