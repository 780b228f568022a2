//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"slices"
	"syscall"
	"unsafe"
)

// file is what a descriptor reads and writes. A method returns EAGAIN instead of waiting.
type file interface {
	read(buffer []byte) (int, error)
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

func (d *description) isReadable() bool { return d.flags&syscall.O_ACCMODE != syscall.O_WRONLY }

func (d *description) isWritable() bool { return d.flags&syscall.O_ACCMODE != syscall.O_RDONLY }

// waitsAfter waits if a call on a blocking descriptor is to be tried again.
func (d *description) waitsAfter(err error, side side) bool {
	if err != syscall.EAGAIN || d.flags&syscall.O_NONBLOCK != 0 {
		return false
	}
	d.readiness[side].wait()
	return true
}

func (k *Kernel) read(a arguments) (int, error) { return k.readInto(a.int(0), a.bytes(1)) }

func (k *Kernel) readv(a arguments) (int, error) {
	parts := unsafe.Slice(at[syscall.Iovec](&a, 1), a.int(2))
	buffer := gather(parts)
	count, err := k.readInto(a.int(0), buffer)
	scatter(parts, buffer[:count])
	return count, err
}

func (k *Kernel) readInto(number int, buffer []byte) (int, error) {
	d, err := k.descriptor(number)
	if err != nil || !d.isReadable() {
		return 0, syscall.EBADF
	}
	for {
		if count, err := d.read(buffer); !d.waitsAfter(err, reading) {
			return count, err
		}
	}
}

func (k *Kernel) write(a arguments) (int, error) {
	// A log would take a large share of the stalls.
	if a.int(0) > syscall.Stderr {
		schedulingPoint(a.number)
	}
	return k.writeFrom(a.int(0), a.bytes(1))
}

func (k *Kernel) writev(a arguments) (int, error) {
	return k.writeFrom(a.int(0), gather(unsafe.Slice(at[syscall.Iovec](&a, 1), a.int(2))))
}

func (k *Kernel) writeFrom(number int, data []byte) (total int, err error) {
	k.output.awaitRoom()
	d, err := k.descriptor(number)
	if err != nil || !d.isWritable() {
		return 0, syscall.EBADF
	}
	for {
		count, err := d.write(data[total:])
		if total += count; err == nil && total < len(data) && d.readiness != nil {
			err = syscall.EAGAIN
		}
		if d.waitsAfter(err, writing) {
			continue
		} else if total > 0 {
			return total, nil
		}
		return 0, err
	}
}

func gather(parts []syscall.Iovec) (all []byte) {
	for _, part := range parts {
		all = append(all, unsafe.Slice(part.Base, part.Len)...)
	}
	return all
}

func scatter(parts []syscall.Iovec, data []byte) {
	for _, part := range parts {
		data = data[copy(unsafe.Slice(part.Base, part.Len), data):]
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
	case slices.Contains(lockCommands, command):
		return onFile((*Kernel).lockRange)(k, a)
	default:
		return 0, syscall.EINVAL
	}
	return 0, nil
}

func (k *Kernel) fstat(a arguments) (int, error) {
	d, err := k.descriptor(a.int(0))
	if err == nil {
		d.stat(at[syscall.Stat_t](&a, 1))
	}
	return 0, err
}

// ioctl mostly asks whether a descriptor is a terminal.
func (k *Kernel) ioctl(a arguments) (int, error) {
	if _, err := k.descriptor(a.int(0)); err != nil {
		return 0, err
	}
	return 0, syscall.ENOTTY
}
