//go:build go1.27

package server

import (
	"io"
	"syscall"
	"unsafe"
)

// pipe is stdin or stdout. Its calls bypass the Go scheduler, which would wake up another thread whenever one of them
// blocks. No other goroutine has work between two steps.
type pipe uintptr

const stdin pipe = 0

// takeStdout returns the pipe to the simulator. Until giveBack, all other code prints to stderr, also code in C.
func takeStdout() (pipe, error) {
	descriptor, err := syscall.Dup(syscall.Stdout)
	if err != nil {
		return 0, err
	}
	syscall.CloseOnExec(descriptor)
	return pipe(descriptor), redirectStdout(syscall.Stderr)
}

func (p pipe) giveBack() {
	_ = redirectStdout(int(p))
	_ = syscall.Close(int(p))
}

// Read implements io.Reader.
func (p pipe) Read(buffer []byte) (int, error) {
	count, err := p.call(syscall.SYS_READ, buffer)
	if count == 0 && err == nil && len(buffer) > 0 {
		return 0, io.EOF
	}
	return count, err
}

func (p pipe) writeAll(text []byte) error {
	for len(text) > 0 {
		count, err := p.call(syscall.SYS_WRITE, text)
		if err != nil {
			return err
		}
		text = text[count:]
	}
	return nil
}

func (p pipe) call(number uintptr, buffer []byte) (int, error) {
	for {
		count, _, errno := syscall.RawSyscall(number, uintptr(p), uintptr(unsafe.Pointer(unsafe.SliceData(buffer))), uintptr(len(buffer)))
		if errno == 0 {
			return int(count), nil
		} else if errno != syscall.EINTR {
			return 0, errno
		}
	}
}
