//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"fmt"
	"math"
	"syscall"
	"unsafe"

	"seaworthy/go/internal/server"
)

// mirror is a copy of a mapped file in real, anonymous memory. The mappings of the program are real mappings of it, so
// they agree with each other and fault as on Linux. The methods do nothing for nil.
type mirror struct {
	descriptor uintptr
	// The kernel's own mapping, which saves a real system call for each write.
	view []byte
	size int64
	// The numbers of the program's mappings: all, and those through which it can change the file.
	mappings, writers int
}

func must(result uintptr, errno syscall.Errno) uintptr {
	if errno != 0 {
		server.Host.Exceed(fmt.Sprintf("memory for a mapped file: %v (raise ulimit -v and -n)", errno))
	}
	return result
}

// It is a variable, so that it cannot move with the stack.
var mirrorName = [...]byte{'m', 0}

func newMirror(c *content) *mirror {
	m := &mirror{descriptor: must(realSystemCall(sysMemfdCreate, uintptr(unsafe.Pointer(&mirrorName)), 0, 0, 0, 0, 0))}
	m.resize(c.size)
	for index, block := range c.blocks {
		if block != &zeroBlock {
			copy(m.view[index*blockSize:c.size], block[:])
		}
	}
	return m
}

func (m *mirror) resize(size int64) {
	if m == nil {
		return
	}
	must(realSystemCall(syscall.SYS_FTRUNCATE, m.descriptor, uintptr(size), 0, 0, 0, 0))
	if m.size = size; int64(len(m.view)) < size {
		m.unmapView()
		length := uintptr(size + min(size, 1<<30))
		address := must(realSystemCall(syscall.SYS_MMAP, 0, length, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED, m.descriptor, 0))
		m.view = unsafe.Slice((*byte)(pointerTo(address)), length)
	}
}

func (m *mirror) writeAt(data []byte, offset int64) {
	if m == nil || len(data) == 0 {
		return
	}
	if end := offset + int64(len(data)); m.size < end {
		m.resize(end)
	}
	copy(m.view[offset:], data)
}

func (m *mirror) unmapView() {
	if m.view != nil {
		must(realSystemCall(syscall.SYS_MUNMAP, uintptr(unsafe.Pointer(&m.view[0])), uintptr(len(m.view)), 0, 0, 0, 0))
	}
}

func (m *mirror) release() {
	m.unmapView()
	must(realSystemCall(syscall.SYS_CLOSE, m.descriptor, 0, 0, 0, 0, 0))
}

// nextData returns the first bytes from an offset on that may not be zeros.
func (m *mirror) nextData(offset int64) (data span, isFound bool) {
	start, errno := realSystemCall(syscall.SYS_LSEEK, m.descriptor, uintptr(offset), seekData, 0, 0, 0)
	if errno != 0 {
		return span{}, false
	}
	return span{int64(start), int64(must(realSystemCall(syscall.SYS_LSEEK, m.descriptor, start, seekHole, 0, 0, 0)))}, true
}

// collectStores turns what the program has stored through its mappings into writes. It must come before each sync and
// at the end of each step, since such stores survive a kill.
func (k *Kernel) collectStores() {
	for _, m := range k.mappings {
		if m.isWriter {
			k.collectStoresOf(m.inode)
		}
	}
}

func (k *Kernel) collectStoresOf(n *inode) {
	m := n.mirror
	if m == nil || m.writers == 0 {
		return
	}
	for data, isFound := m.nextData(0); isFound; data, isFound = m.nextData(data.end) {
		for position, piece := range pieces(m.view[data.start:data.end], data.start) {
			known := n.blocks[position/blockSize]
			if known == nil {
				known = &zeroBlock
			}
			if bytes.Equal(piece, known[:len(piece)]) {
				continue
			}
			first, end := 0, len(piece)
			for piece[first] == known[first] {
				first++
			}
			for piece[end-1] == known[end-1] {
				end--
			}
			k.store(n, piece[first:end], position+int64(first), math.MaxInt64)
		}
	}
}
