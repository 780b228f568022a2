//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import "unsafe"

// arguments are those of a system call. Some are addresses, which only the package unsafe can follow.
type arguments struct {
	number uintptr
	values [6]uintptr
	// Where the stack was at the call. It moves when it grows, and Go corrects only what it knows to be a pointer.
	stackLow, stackHigh uintptr
}

func (a *arguments) int(i int) int { return int(int32(a.values[i])) }

func (a *arguments) long(i int) int64 { return int64(a.values[i]) }

// pointer may point into the stack, so it must never be stored in the heap.
func (a *arguments) pointer(i int) unsafe.Pointer {
	address := a.values[i]
	if a.stackLow <= address && address < a.stackHigh {
		address += stackTop() - a.stackHigh
	}
	return unsafe.Add(nil, address)
}

// bytes returns the buffer whose length is the next argument.
func (a *arguments) bytes(i int) []byte { return unsafe.Slice((*byte)(a.pointer(i)), a.values[i+1]) }

func (a *arguments) text(i int) string {
	start, length := a.pointer(i), 0
	for start != nil && *(*byte)(unsafe.Add(start, length)) != 0 {
		length++
	}
	return string(unsafe.Slice((*byte)(start), length))
}

// at returns the struct or number to which an argument points, or nil.
func at[T any](a *arguments, i int) *T { return (*T)(a.pointer(i)) }

func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// set assigns to a field whose type depends on the processor.
func set[T int32 | int64 | uint32 | uint64](field *T, value int) { *field = T(value) }
