//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import "syscall"

// The calls of this file send and receive on any kind of socket.

func (s *socket) send(data []byte, to *address) (int, error) {
	var err error
	switch k := s.kernel; {
	case s.stream != nil:
		return s.stream.send(data, s.sendRoom())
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

// sendRoom returns how many bytes a stream may send now, if the program has set a buffer below the window. Those of TCP
// also fill the buffer of the peer.
func (s *socket) sendRoom() int {
	const peerBuffer = 128 << 10
	o := findOption(s.options, syscall.SOL_SOCKET, syscall.SO_SNDBUF)
	if o == nil {
		return s.stream.room
	}
	size := o.value
	if s.family == syscall.AF_INET {
		size += peerBuffer
	}
	return max(0, s.stream.room-max(0, s.kernel.window-size))
}

// shorten returns the part of the data that one send takes if it must not wait.
func (s *socket) shorten(data []byte) []byte {
	const sendBuffer = 32 << 10
	if !s.kernel.faults.shortWrite || s.family != syscall.AF_INET || !s.isStream() || !s.isConnected() ||
		min(len(data), s.sendRoom()) <= sendBuffer {
		return data
	}
	// The sender may wait for the poller before it goes on.
	s.readiness[writing].signal()
	return data[:sendBuffer]
}

func (s *socket) receive(buffer []byte, peeks bool) (count int, from address, err error) {
	if !s.isStream() {
		return s.receiveDatagram(buffer, peeks)
	} else if s.stream == nil {
		return 0, from, syscall.ENOTCONN
	}
	count, err = s.stream.receive(buffer, peeks)
	return count, s.remote, err
}

func (k *Kernel) checkMessageFlags(flags int) {
	if flags&(syscall.MSG_OOB|syscall.MSG_ERRQUEUE|syscall.MSG_FASTOPEN) != 0 {
		k.Unsupported("MSG_OOB, MSG_ERRQUEUE or MSG_FASTOPEN")
	}
}

// sendWaiting takes the address and the length of a sockaddr, or 0.
func (s *socket) sendWaiting(d *description, b buffer, flags int, a *arguments, name uintptr, nameLength int) (int, error) {
	if s.kernel.checkMessageFlags(flags); flags&syscall.MSG_MORE != 0 && s.family == syscall.AF_INET && !s.isStream() {
		s.kernel.Unsupported("a datagram in parts (MSG_MORE)")
	}
	var to *address
	if name != 0 && nameLength != 0 {
		if decoded, err := a.addressAt(s.family, name, nameLength); !s.isStream() && err != nil {
			return 0, err
		} else if !s.isStream() {
			to = &decoded
		}
	}
	return d.writeAll(b, flags&syscall.MSG_DONTWAIT == 0, func(data []byte) (int, error) { return s.send(data, to) })
}

// receiveWaiting returns the whole length of a datagram, and the sockaddr of its sender.
func (s *socket) receiveWaiting(d *description, b buffer, flags int) (total int, sender []byte, err error) {
	peeks, fills := flags&syscall.MSG_PEEK != 0 || b.isBad && s.isStream(), flags&syscall.MSG_WAITALL != 0 && s.isStream() && !b.isBad
	if s.kernel.checkMessageFlags(flags); peeks && fills {
		s.kernel.Unsupported("MSG_PEEK with MSG_WAITALL")
	}
	for {
		count, from, err := s.receive(b.bytes[total:], peeks)
		if total += count; fills && count > 0 && total < len(b.bytes) {
			continue
		} else if flags&syscall.MSG_DONTWAIT == 0 && d.waitsAfter(err, reading) {
			continue
		} else if err != nil && total == 0 {
			return 0, nil, err
		}
		if !s.isStream() && (s.family != syscall.AF_UNIX || from.path != "") {
			sender = from.encode(s.family)
		}
		total, err = b.afterRead(total, nil)
		return total, sender, err
	}
}

func (k *Kernel) sendto(s *socket, d *description, a arguments) (int, error) {
	return s.sendWaiting(d, k.buffer(&a, 1, loads), a.int(3), &a, a.values[4], a.int(5))
}

func (k *Kernel) recvfrom(s *socket, d *description, a arguments) (int, error) {
	b := k.buffer(&a, 1, stores)
	count, sender, err := s.receiveWaiting(d, b, a.int(3))
	if err == nil && !a.isNil(4) {
		err = a.giveAddress(sender, a.values[4], at[uint32](&a, 5, stores))
	}
	if a.int(3)&syscall.MSG_TRUNC == 0 {
		count = min(count, len(b.bytes))
	}
	return count, err
}

func (k *Kernel) vectorOf(message *syscall.Msghdr, a *arguments, kind access) (buffer, error) {
	if partsMax < message.Iovlen {
		return buffer{}, syscall.EMSGSIZE
	}
	return k.vector(a, addressIn(a, &message.Iov), uintptr(message.Iovlen), kind)
}

func (k *Kernel) sendmsg(s *socket, d *description, a arguments) (int, error) {
	message := at[syscall.Msghdr](&a, 1, loads)
	b, err := k.vectorOf(message, &a, loads)
	if err != nil {
		return 0, err
	}
	if control := a.bytesAt(addressIn(&a, &message.Control), uintptr(message.Controllen), loads); len(control) > 0 && s.family == syscall.AF_UNIX {
		k.Unsupported("a control message on a Unix socket")
	}
	return s.sendWaiting(d, b, a.int(2), &a, addressIn(&a, &message.Name), int(int32(message.Namelen)))
}

func (k *Kernel) recvmsg(s *socket, d *description, a arguments) (int, error) {
	message := at[syscall.Msghdr](&a, 1, stores)
	b, err := k.vectorOf(message, &a, stores)
	if err != nil {
		return 0, err
	}
	count, sender, err := s.receiveWaiting(d, b, a.int(2))
	if name := addressIn(&a, &message.Name); err == nil && name != 0 {
		err = a.giveAddress(sender, name, &message.Namelen)
	}
	if err != nil {
		return 0, err
	} else if message.Controllen > 0 && s.wantsControlMessages() {
		k.Unsupported("a control message that a socket option asks for")
	}
	if message.Controllen, message.Flags = 0, int32(a.int(2)&syscall.MSG_CMSG_CLOEXEC); len(b.bytes) < count {
		if message.Flags |= syscall.MSG_TRUNC; a.int(2)&syscall.MSG_TRUNC == 0 {
			count = len(b.bytes)
		}
	}
	return count, nil
}
