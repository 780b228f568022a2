//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"runtime/debug"
	"sync/atomic"
	"unsafe"
)

// arguments are those of a system call. Some are addresses, which only the package unsafe can follow. An address stays
// a number until it is known to be valid: Go crashes if it finds an invalid pointer on a stack.
type arguments struct {
	number uintptr
	values [6]uintptr
	// Where the stack was at the call. It moves when it grows, and Go corrects only what it knows to be a pointer.
	stackLow, stackHigh uintptr
}

// badAddress is the cause of a panic that ends a system call with EFAULT.
type badAddress struct{}

// access is what the kernel does with memory of the program.
type access bool

const loads, stores access = false, true

func (a *arguments) int(i int) int { return int(int32(a.values[i])) }

func (a *arguments) long(i int) int64 { return int64(a.values[i]) }

func (a *arguments) isNil(i int) bool { return a.values[i] == 0 }

// pointerTo reinterprets an address. With unsafe.Add(nil, address), the compiler would assume that it is not nil.
func pointerTo(address uintptr) unsafe.Pointer { return *(*unsafe.Pointer)(unsafe.Pointer(&address)) }

// The smallest size of a page. Linux never maps the first page.
const pageSizeMin = 4096

// isAccessible touches each page, without a change.
func isAccessible(address, length uintptr, kind access) (result bool) {
	end := address + length
	if length == 0 {
		return true
	} else if address < pageSizeMin || end < address {
		return false
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { _ = recover() }()
	for address &^= 3; address < end; address = (address + pageSizeMin) &^ (pageSizeMin - 1) {
		if word := (*uint32)(pointerTo(address)); kind == stores {
			atomic.AddUint32(word, 0)
		} else {
			atomic.LoadUint32(word)
		}
	}
	return true
}

// bytesAt panics with badAddress. Its result may point into the stack, so it must never be stored in the heap.
func (a *arguments) bytesAt(address, length uintptr, kind access) []byte {
	if length == 0 {
		return nil
	} else if !isAccessible(address, length, kind) {
		panic(badAddress{})
	}
	return unsafe.Slice((*byte)(a.follow(address)), length)
}

// follow takes a valid address.
func (a *arguments) follow(address uintptr) unsafe.Pointer {
	if a.stackLow <= address && address < a.stackHigh {
		address += stackTop() - a.stackHigh
	}
	return pointerTo(address)
}

// bytes returns the buffer whose length is the next argument.
func (a *arguments) bytes(i int, kind access) []byte {
	return a.bytesAt(a.values[i], a.values[i+1], kind)
}

// text reads no further than a path can be long.
func (a *arguments) text(i int) string {
	var length uintptr
	for length <= pathMax {
		page := a.bytesAt(a.values[i]+length, pageSizeMin-(a.values[i]+length)%pageSizeMin, loads)
		for _, c := range page {
			if c == 0 {
				return string(a.bytesAt(a.values[i], length, loads))
			}
			length++
		}
	}
	return string(a.bytesAt(a.values[i], length, loads))
}

// at returns the struct or number to which an argument points. It panics with badAddress, also for nil.
func at[T any](a *arguments, i int, kind access) *T {
	var value T
	return (*T)(unsafe.Pointer(&a.bytesAt(a.values[i], unsafe.Sizeof(value), kind)[0]))
}

// addressIn reads a pointer of the program as a number. One into the stack counts from where that was at the call.
func addressIn[T any](a *arguments, field **T) uintptr {
	top := stackTop()
	address := *(*uintptr)(unsafe.Pointer(field))
	if top-(a.stackHigh-a.stackLow) <= address && address < top {
		address += a.stackHigh - top
	}
	return address
}

func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// set assigns to a field whose type depends on the processor.
func set[T int32 | int64 | uint32 | uint64](field *T, value int) { *field = T(value) }
