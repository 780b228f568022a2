//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"syscall"
	"unsafe"
)

// buffer is the memory of a read or a write. It may point into the stack, so it must never be stored in the heap.
type buffer struct {
	// The program's own bytes, or a copy of those of vector.
	bytes  []byte
	vector []syscall.Iovec
	// Linux notices a bad address only when it has something to copy. bytes is then one byte of the kernel.
	isBad  bool
	length uintptr
	// A part does not suit O_DIRECT.
	isUnaligned bool
}

const sectorSize, partsMax = 512, 1024

// check adds a part.
func (b *buffer) check(k *Kernel, address, length uintptr, kind access) {
	const addressMax = 1 << 47
	switch {
	case b.isBad || isAccessible(address, length, kind):
	case addressMax < length || b.length == 0 && !isAccessible(address, 1, kind):
		b.isBad = true
	default:
		k.Unsupported("a buffer that is partly outside of the memory of the process")
	}
	b.length += length
	b.isUnaligned = b.isUnaligned || length > 0 && (address|length)%sectorSize != 0
}

// buffer takes the address from an argument, and the length from the next one.
func (k *Kernel) buffer(a *arguments, i int, kind access) (b buffer) {
	if b.check(k, a.values[i], a.values[i+1], kind); b.isBad {
		b.bytes = make([]byte, 1)
	} else if b.length > 0 {
		b.bytes = unsafe.Slice((*byte)(a.follow(a.values[i])), b.length)
	}
	return b
}

// vector takes the address and the length of a list of syscall.Iovec.
func (k *Kernel) vector(a *arguments, address, count uintptr, kind access) (b buffer, err error) {
	if partsMax < count {
		return b, syscall.EINVAL
	}
	list := a.bytesAt(address, count*unsafe.Sizeof(syscall.Iovec{}), loads)
	parts := unsafe.Slice((*syscall.Iovec)(unsafe.Pointer(unsafe.SliceData(list))), count)
	for i := range parts {
		if int64(parts[i].Len) < 0 {
			return b, syscall.EINVAL
		}
		b.check(k, addressIn(a, &parts[i].Base), uintptr(parts[i].Len), kind)
	}
	if b.isBad {
		b.bytes = make([]byte, 1)
		return b, nil
	}
	for i := range parts {
		if parts[i].Len > 0 {
			b.bytes = append(b.bytes, unsafe.Slice(parts[i].Base, parts[i].Len)...)
		}
	}
	b.vector = parts
	return b, nil
}

// afterRead gives the program what has been read into bytes.
func (b buffer) afterRead(count int, err error) (int, error) {
	if b.isBad && count > 0 {
		return 0, syscall.EFAULT
	}
	data := b.bytes[:min(count, len(b.bytes))]
	for i := range b.vector {
		if part := &b.vector[i]; part.Len > 0 {
			data = data[copy(unsafe.Slice(part.Base, part.Len), data):]
		}
	}
	return count, err
}

// A transfer is a read or a write.
type transfer func(k *Kernel, d *description, b buffer, a arguments) (int, error)

// withBuffer is for a call whose arguments begin with a descriptor, and the address and length of a buffer or a vector.
func withBuffer(kind access, t transfer) handler {
	return func(k *Kernel, a arguments) (int, error) {
		d, err := k.descriptor(a.int(0))
		if err != nil {
			return 0, err
		}
		var b buffer
		switch a.number {
		case syscall.SYS_READV, syscall.SYS_WRITEV, syscall.SYS_PREADV, syscall.SYS_PWRITEV:
			b, err = k.vector(&a, a.values[1], uintptr(a.int(2)), kind)
		default:
			b = k.buffer(&a, 1, kind)
		}
		if err != nil {
			return 0, err
		}
		return t(k, d.description, b, a)
	}
}
