//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"syscall"
	"unsafe"
)

// The calls of this file send and receive on any kind of socket.

func (s *socket) send(data []byte, to *address) (int, error) {
	var err error
	switch k := s.kernel; {
	case s.stream != nil:
		return s.stream.send(data)
	case s.isStream():
		err = syscall.EPIPE
	case s.family == syscall.AF_NETLINK:
		err = k.answerNetlink(s, data)
	case s.family == syscall.AF_UNIX:
		err = k.sendToUnix(s, data, to)
	case to == nil:
		err = k.sendUDP(s, data, s.remote)
	default:
		err = k.sendUDP(s, data, *to)
	}
	if err != nil {
		return 0, err
	}
	return len(data), nil
}

func (s *socket) receive(buffer []byte, flags int) (count int, from address, err error) {
	peeks := flags&syscall.MSG_PEEK != 0
	if !s.isStream() {
		return s.receiveDatagram(buffer, peeks)
	} else if s.stream == nil {
		return 0, from, syscall.ENOTCONN
	}
	count, err = s.stream.receive(buffer, peeks)
	return count, s.remote, err
}

func (s *socket) sendWaiting(d *description, data, rawAddress []byte, flags int) (int, error) {
	var to *address
	if len(rawAddress) > 0 && !s.isStream() {
		decoded, err := decodeAddress(s.family, rawAddress)
		if err != nil {
			return 0, err
		}
		to = &decoded
	}
	for {
		if count, err := s.send(data, to); flags&syscall.MSG_DONTWAIT != 0 || !d.waitsAfter(err, writing) {
			return count, err
		}
	}
}

// receiveWaiting returns the whole length of a datagram.
func (s *socket) receiveWaiting(d *description, buffer []byte, flags int, sender *byte, senderLength *uint32) (int, error) {
	for {
		count, from, err := s.receive(buffer, flags)
		if flags&syscall.MSG_DONTWAIT == 0 && d.waitsAfter(err, reading) {
			continue
		}
		if isAnonymous := s.isStream() || s.family == syscall.AF_UNIX && from.path == ""; isAnonymous && sender != nil {
			*senderLength = 0
		} else if err == nil {
			from.encode(s.family, sender, senderLength)
		}
		return count, err
	}
}

func (k *Kernel) sendto(s *socket, d *description, a arguments) (int, error) {
	return s.sendWaiting(d, a.bytes(1), a.bytes(4), a.int(3))
}

func (k *Kernel) recvfrom(s *socket, d *description, a arguments) (int, error) {
	count, err := s.receiveWaiting(d, a.bytes(1), a.int(3), at[byte](&a, 4), at[uint32](&a, 5))
	if a.int(3)&syscall.MSG_TRUNC == 0 {
		count = min(count, len(a.bytes(1)))
	}
	return count, err
}

func (k *Kernel) sendmsg(s *socket, d *description, a arguments) (int, error) {
	message := at[syscall.Msghdr](&a, 1)
	if s.family == syscall.AF_UNIX && message.Controllen > 0 {
		k.Unsupported("a control message on a Unix socket")
	}
	data := gather(unsafe.Slice(message.Iov, message.Iovlen))
	return s.sendWaiting(d, data, unsafe.Slice(message.Name, message.Namelen), a.int(2))
}

func (k *Kernel) recvmsg(s *socket, d *description, a arguments) (int, error) {
	message := at[syscall.Msghdr](&a, 1)
	parts := unsafe.Slice(message.Iov, message.Iovlen)
	buffer := gather(parts)
	count, err := s.receiveWaiting(d, buffer, a.int(2), message.Name, &message.Namelen)
	if err != nil {
		return 0, err
	}
	if message.Controllen, message.Flags = 0, int32(a.int(2)&syscall.MSG_CMSG_CLOEXEC); len(buffer) < count {
		message.Flags, count = message.Flags|syscall.MSG_TRUNC, len(buffer)
	}
	scatter(parts, buffer[:count])
	return count, nil
}
