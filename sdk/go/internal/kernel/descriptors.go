//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"slices"
	"syscall"
)

// file is what a descriptor reads and writes. A method returns EAGAIN instead of waiting.
type file interface {
	// If peeks holds, a later read gets the same bytes, except for a datagram.
	read(buffer []byte, peeks bool) (int, error)
	write(data []byte) (int, error)
	stat(*syscall.Stat_t)
	close()
}

// description is an opened file, which duplicated descriptors share.
type description struct {
	file
	flags      int
	references int
	readiness  *readiness // nil if the file never returns EAGAIN.
}

type descriptor struct {
	*description
	closesOnExec bool
	polled       polledDescriptor
}

const descriptorsMax = 1 << 20

// addDescriptor returns the lowest free number from first on.
func (k *Kernel) addDescriptor(d *description, first int, closesOnExec bool) int {
	number := first
	for number < len(k.descriptors) && k.descriptors[number] != nil {
		number++
	}
	k.checkResource(syscall.RLIMIT_NOFILE, "RLIMIT_NOFILE", int64(number)+1)
	if missing := number + 1 - len(k.descriptors); missing > 0 {
		k.descriptors = append(k.descriptors, make([]*descriptor, missing)...)
	}
	d.references++
	k.descriptors[number] = &descriptor{description: d, closesOnExec: closesOnExec}
	return number
}

// open takes the flags of open(2), whose values those of pipes and sockets share.
func (k *Kernel) open(f file, r *readiness, flags int) int {
	const creationFlags = syscall.O_CLOEXEC | syscall.O_CREAT | syscall.O_EXCL | syscall.O_TRUNC | syscall.O_NOCTTY
	return k.addDescriptor(&description{file: f, flags: flags &^ creationFlags, readiness: r}, 0, flags&syscall.O_CLOEXEC != 0)
}

func (k *Kernel) descriptor(number int) (*descriptor, error) {
	if number < 0 || len(k.descriptors) <= number || k.descriptors[number] == nil {
		return nil, syscall.EBADF
	}
	return k.descriptors[number], nil
}

// A descriptor with this flag only names a file.
const openPath = 0x200000

func (d *description) isReadable() bool {
	return d.flags&syscall.O_ACCMODE != syscall.O_WRONLY && d.flags&openPath == 0
}

func (d *description) isWritable() bool { return d.flags&syscall.O_ACCMODE != syscall.O_RDONLY }

// waitsAfter waits if a call on a blocking descriptor is to be tried again.
func (d *description) waitsAfter(err error, side side) bool {
	if err != syscall.EAGAIN || d.flags&syscall.O_NONBLOCK != 0 {
		return false
	} else if s, ok := d.file.(*socket); ok && s.timeout(side) > 0 {
		return d.readiness[side].waitAtMost(s.timeout(side))
	}
	d.readiness[side].wait()
	return true
}

// checkTransfer comes before a read or a write at an offset.
func (d *description) checkTransfer(side side, b buffer, offset int64) error {
	_, isFile := d.file.(*openFile)
	switch {
	case side == reading && !d.isReadable() || side == writing && !d.isWritable():
		return syscall.EBADF
	case isFile && d.flags&syscall.O_DIRECT != 0 && b.length > 0 && (b.isUnaligned || offset%sectorSize != 0):
		return syscall.EINVAL
	}
	return nil
}

// offset returns where the next read or write of a file begins.
func (d *description) offset(side side) int64 {
	if f, ok := d.file.(*openFile); !ok {
		return 0
	} else if side == writing && d.flags&syscall.O_APPEND != 0 {
		return f.size
	} else {
		return f.offset
	}
}

func (k *Kernel) read(d *description, b buffer, _ arguments) (int, error) {
	if err := d.checkTransfer(reading, b, d.offset(reading)); err != nil {
		return 0, err
	}
	for {
		if count, err := d.read(b.bytes, b.isBad); !d.waitsAfter(err, reading) {
			return b.afterRead(count, err)
		}
	}
}

func (k *Kernel) write(d *description, b buffer, _ arguments) (int, error) {
	if err := d.checkTransfer(writing, b, d.offset(writing)); err != nil {
		return 0, err
	} else if target, ok := d.file.(device); ok && target.sink == nil {
		return int(b.length), nil
	}
	return d.writeAll(b, true, d.write)
}

// writeAll goes on until all is written, unless the call must not wait.
func (d *description) writeAll(b buffer, mayWait bool, write func([]byte) (int, error)) (total int, err error) {
	if b.isBad {
		return 0, syscall.EFAULT
	}
	if s, ok := d.file.(*socket); ok && (!mayWait || d.flags&syscall.O_NONBLOCK != 0) {
		b.bytes = s.shorten(b.bytes)
	}
	for {
		count, err := write(b.bytes[total:])
		if total += count; err == nil && total < len(b.bytes) && d.readiness != nil {
			err = syscall.EAGAIN
		}
		if mayWait && d.waitsAfter(err, writing) {
			continue
		} else if total > 0 {
			return total, nil
		}
		return 0, err
	}
}

func (k *Kernel) close(a arguments) (int, error) { return 0, k.closeDescriptor(a.int(0)) }

func (k *Kernel) closeDescriptor(number int) error {
	d, err := k.descriptor(number)
	if err != nil {
		return err
	}
	k.descriptors[number] = nil
	if f, ok := d.file.(*openFile); ok {
		f.unlock(ownerProcess, wholeFile)
	}
	if d.references--; d.references == 0 {
		d.close()
	}
	return nil
}

func (k *Kernel) dup(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err != nil {
		return 0, err
	}
	return k.addDescriptor(d.description, 0, false), nil
}

func (k *Kernel) dup2(a arguments) (int, error) {
	if _, err := k.descriptor(a.int(0)); err == nil && a.int(0) == a.int(1) {
		return a.int(1), nil
	}
	a.values[2] = 0
	return k.dup3(a)
}

func (k *Kernel) dup3(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err != nil || a.int(1) < 0 || descriptorsMax <= a.int(1) {
		return 0, syscall.EBADF
	} else if a.int(0) == a.int(1) {
		return 0, syscall.EINVAL
	}
	_ = k.closeDescriptor(a.int(1)) // It need not be open.
	return k.addDescriptor(d.description, a.int(1), a.int(2)&syscall.O_CLOEXEC != 0), nil
}

func (k *Kernel) fcntl(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err != nil {
		return 0, err
	}
	switch command := a.int(1); {
	case command == syscall.F_DUPFD || command == syscall.F_DUPFD_CLOEXEC:
		if a.int(2) < 0 || descriptorsMax <= a.int(2) {
			return 0, syscall.EINVAL
		}
		return k.addDescriptor(d.description, a.int(2), command == syscall.F_DUPFD_CLOEXEC), nil
	case command == syscall.F_GETFD && d.closesOnExec:
		return syscall.FD_CLOEXEC, nil
	case command == syscall.F_GETFD:
	case command == syscall.F_SETFD:
		d.closesOnExec = a.int(2)&syscall.FD_CLOEXEC != 0
	case command == syscall.F_GETFL:
		return d.flags, nil
	case command == syscall.F_SETFL:
		const changeable = syscall.O_APPEND | syscall.O_NONBLOCK | syscall.O_DIRECT | syscall.O_NOATIME
		d.flags = d.flags&^changeable | a.int(2)&changeable
	case command == getOwnLock: // etcd tries this on stdin, and takes flock after an error.
		return onFile((*Kernel).lockRange, syscall.EINVAL)(k, a)
	case slices.Contains(lockCommands, command):
		return onFile((*Kernel).lockRange, nil)(k, a)
	case command == syscall.F_SETPIPE_SZ: // The package net tries this before a splice.
		return 0, syscall.EPERM
	default:
		k.Unsupported(fmt.Sprintf("the command %d of fcntl", command))
	}
	return 0, nil
}

func (k *Kernel) fstat(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err == nil {
		d.stat(at[syscall.Stat_t](&a, 1, stores))
	}
	return 0, err
}

// ioctl answers only whether a descriptor is a terminal.
func (k *Kernel) ioctl(a arguments) (int, error) {
	if _, err := k.descriptor(a.int(0)); err != nil {
		return 0, err
	}
	const getAttributes2 = 0x802c542a
	if request := uint32(a.int(1)); request != getAttributes2 && (request < syscall.TCGETS || syscall.TIOCSWINSZ < request || request == syscall.TIOCOUTQ) {
		k.Unsupported(fmt.Sprintf("the ioctl %#x", request))
	}
	return 0, syscall.ENOTTY
}
