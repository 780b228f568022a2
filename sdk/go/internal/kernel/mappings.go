//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"slices"
	"syscall"
)

// memory is what the program has mapped. The mappings are real, at addresses that repeat.
type memory struct {
	mappings    []mapping // Those of files.
	mappedBytes uintptr
}

type mapping struct {
	span
	inode *inode
	// The address that the start of the file would have.
	origin   int64
	isShared bool
	// mprotect may allow writing.
	mayWrite bool
	isWriter bool
}

// Neither Go nor Linux puts anything near this address.
const firstMapping = 0x2080 << 32

// The largest size of a page, on any machine.
const pageSizeMax = 64 << 10

// nextAddress leaves a gap after each mapping.
func (k *Kernel) nextAddress(length uintptr) uintptr {
	address := firstMapping + k.mappedBytes
	k.mappedBytes += (length + 2*pageSizeMax) &^ (pageSizeMax - 1)
	return address
}

func spanOf(address, length uintptr) span {
	page := uintptr(syscall.Getpagesize())
	return span{int64(address), int64(address + (length+page-1)&^(page-1))}
}

func resultOf(value uintptr, errno syscall.Errno) (int, error) {
	if errno != 0 {
		return 0, errno
	}
	return int(value), nil
}

func (k *Kernel) mmap(a arguments) (int, error) {
	const fixedNoReplace = 0x100000
	length, protection, flags := a.values[1], a.values[2], a.values[3]
	if flags&(syscall.MAP_FIXED|fixedNoReplace) != 0 {
		k.Unsupported("mmap with MAP_FIXED")
	}
	// Without the other flags, the result does not depend on the memory of the machine.
	flags = flags&(syscall.MAP_SHARED|syscall.MAP_PRIVATE|syscall.MAP_ANON) | syscall.MAP_NORESERVE
	if flags&syscall.MAP_ANON != 0 {
		return resultOf(realSystemCall(syscall.SYS_MMAP, k.nextAddress(length), length, protection, flags, ^uintptr(0), 0))
	}
	d, err := k.descriptor(a.int(4))
	if err != nil {
		return 0, err
	}
	f, ok := d.file.(*openFile)
	if _, isDevice := d.file.(device); isDevice {
		k.Unsupported("mmap of a device")
	} else if !ok || f.isDirectory() {
		return 0, syscall.ENODEV
	}
	m := mapping{inode: f.inode, isShared: flags&syscall.MAP_SHARED != 0}
	m.mayWrite, m.isWriter = !m.isShared || d.isWritable(), m.isShared && protection&syscall.PROT_WRITE != 0
	if !d.isReadable() || m.isWriter && !m.mayWrite {
		return 0, syscall.EACCES
	}
	if f.mirror == nil {
		f.mirror = newMirror(&f.content)
	}
	address, errno := realSystemCall(syscall.SYS_MMAP, k.nextAddress(length), length, protection, flags, f.mirror.descriptor, a.values[5])
	if errno == 0 {
		m.span, m.origin = spanOf(address, length), int64(address-a.values[5])
		k.addMapping(m)
	}
	return resultOf(address, errno)
}

func (k *Kernel) addMapping(m mapping) {
	k.mappings = append(k.mappings, m)
	m.inode.uses++
	if m.inode.mirror.mappings++; m.isWriter {
		m.inode.mirror.writers++
	}
}

// forgetMappings keeps the parts that are outside of the span.
func (k *Kernel) forgetMappings(unmapped span) {
	for {
		i := slices.IndexFunc(k.mappings, func(m mapping) bool { return m.overlaps(unmapped) })
		if i < 0 {
			return
		}
		m, n := k.mappings[i], k.mappings[i].inode
		k.mappings = slices.Delete(k.mappings, i, i+1)
		for _, m.span = range m.without(unmapped) {
			k.addMapping(m)
		}
		if m.isWriter {
			k.collectStoresOf(n)
			n.mirror.writers--
		}
		if n.mirror.mappings--; n.mirror.mappings == 0 {
			n.mirror.release()
			n.mirror = nil
		}
		n.uses--
		k.freeIfUnused(n)
	}
}

func (k *Kernel) munmap(a arguments) (int, error) {
	_, err := resultOf(realSystemCall(syscall.SYS_MUNMAP, a.values[0], a.values[1], 0, 0, 0, 0))
	if err == nil {
		k.forgetMappings(spanOf(a.values[0], a.values[1]))
	}
	return 0, err
}

func (k *Kernel) mremap(a arguments) (int, error) {
	const mayMove, toAddress = 1, 2
	if a.values[3] != mayMove {
		k.Unsupported("mremap with other flags than MREMAP_MAYMOVE")
	}
	old, length := spanOf(a.values[0], a.values[1]), a.values[2]
	address, errno := realSystemCall(syscall.SYS_MREMAP, a.values[0], a.values[1], length, mayMove|toAddress, k.nextAddress(length), 0)
	if i := slices.IndexFunc(k.mappings, func(m mapping) bool { return m.overlaps(old) }); errno == 0 && i >= 0 {
		moved := k.mappings[i]
		moved.span, moved.origin = spanOf(address, length), moved.origin+int64(address)-old.start
		k.addMapping(moved)
		k.forgetMappings(old)
	}
	return resultOf(address, errno)
}

func (k *Kernel) mprotect(a arguments) (int, error) {
	for i := range k.mappings {
		m := &k.mappings[i]
		if !m.overlaps(spanOf(a.values[0], a.values[1])) || a.int(2)&syscall.PROT_WRITE == 0 {
			continue
		} else if !m.mayWrite {
			return 0, syscall.EACCES
		} else if m.isShared && !m.isWriter {
			m.isWriter = true
			m.inode.mirror.writers++
		}
	}
	return resultOf(realSystemCall(syscall.SYS_MPROTECT, a.values[0], a.values[1], a.values[2], 0, 0, 0))
}

// madvise passes on the one advice that changes what the program reads.
func (k *Kernel) madvise(a arguments) (int, error) {
	if a.int(2) == syscall.MADV_REMOVE {
		k.Unsupported("madvise with MADV_REMOVE")
	} else if a.int(2) != syscall.MADV_DONTNEED {
		return 0, checkMapped(a.values[0], a.values[1])
	}
	return resultOf(realSystemCall(syscall.SYS_MADVISE, a.values[0], a.values[1], a.values[2], 0, 0, 0))
}

// checkMapped has the errors for an address that is not aligned or not mapped. This real call has no other effect.
func checkMapped(address, length uintptr) error {
	_, err := resultOf(realSystemCall(syscall.SYS_MSYNC, address, length, syscall.MS_ASYNC, 0, 0, 0))
	return err
}

func (k *Kernel) mlock(a arguments) (int, error) {
	inPage := a.values[0] % uintptr(syscall.Getpagesize())
	return 0, checkMapped(a.values[0]-inPage, a.values[1]+inPage)
}

func (k *Kernel) msync(a arguments) (int, error) {
	const both = syscall.MS_SYNC | syscall.MS_ASYNC
	if a.int(2)&^(both|syscall.MS_INVALIDATE) != 0 || a.int(2)&both == both {
		return 0, syscall.EINVAL
	} else if err := checkMapped(a.values[0], a.values[1]); err != nil {
		return 0, err
	}
	asked := spanOf(a.values[0], a.values[1])
	for _, m := range slices.Clone(k.mappings) {
		if start, end := max(m.start, asked.start), min(m.end, asked.end); a.int(2)&syscall.MS_SYNC != 0 && m.isShared && start < end {
			if err := k.syncData(m.inode, start-m.origin, end-start); err != nil {
				return 0, err
			}
		}
	}
	return 0, nil
}
