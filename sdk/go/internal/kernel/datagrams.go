//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"net/netip"
	"syscall"
)

// mailbox is the state of a socket for datagrams.
type mailbox struct {
	datagrams   []datagram
	queuedBytes int
	// That to which a Unix socket is connected.
	peer     *socket
	isClosed bool
	// A datagram has found no socket, and no call has reported that yet.
	wasRefused bool
}

type datagram struct {
	from address
	data []byte
}

const udpBytesMax = 65507

var subnetBroadcast = netip.AddrFrom4([4]byte{10, 0, 255, 255})

// choosePeer accepts any address, because programs connect to a public one to learn their own.
func (k *Kernel) choosePeer(s *socket, to address) (err error) {
	if s.family == syscall.AF_INET {
		s.local, s.remote = k.route(s.local, to)
	} else if s.peer, err = k.socketNamed(to, s.kind); err == nil {
		s.remote = to
	}
	return err
}

func (s *socket) onRefused() {
	s.wasRefused = true
	s.readiness.signalBoth()
}

func (s *socket) takeRefusal() error {
	if !s.wasRefused {
		return nil
	}
	s.wasRefused = false
	return syscall.ECONNREFUSED
}

func (k *Kernel) sendUDP(s *socket, data []byte, to address) error {
	switch err := s.takeRefusal(); {
	case err != nil:
		return err
	case !to.ip.IsValid():
		return syscall.EDESTADDRREQ
	case udpBytesMax < len(data):
		return syscall.EMSGSIZE
	case to.port == 0:
		return syscall.EINVAL
	case to.ip.IsMulticast() || to.ip == subnetBroadcast || to.ip.As4() == [4]byte{255, 255, 255, 255}:
		k.Unsupported("multicast or broadcast")
	}
	if err := k.bindIfNeeded(s); err != nil {
		return err
	}
	from, to := k.route(s.local, to)
	if k.isLocal(to.ip) {
		if !k.deliverDatagram(from, to, data) && s.isConnected() {
			s.onRefused()
		}
	} else if from.ip.IsLoopback() {
		return syscall.EINVAL
	} else if host, err := k.hostAt(to.ip); err == nil {
		k.output.add(k.output.call("datagram").number("to", host).number("port", to.port).number("from_port", from.port).data(data))
	}
	return nil
}

func (k *Kernel) onDatagram(e *event) {
	from, to := address{ip: IP(e.From), port: e.FromPort}, address{ip: IP(k.id), port: e.Port}
	if !k.deliverDatagram(from, to, e.Data) && k.faults.refusedDatagram {
		k.output.add(k.output.call("refuse_datagram").number("to", e.From).number("port", e.FromPort).number("from_port", e.Port))
	}
}

func (k *Kernel) onDatagramRefused(e *event) {
	isSender := func(s *socket) bool { return !s.isStream() && s.remote == address{ip: IP(e.To), port: e.ToPort} }
	if s := k.socketAt(address{ip: IP(k.id), port: e.Port}, isSender); s != nil {
		s.onRefused()
	}
}

// deliverDatagram reports whether a socket is there. It drops the datagram if the buffer of that socket is full.
func (k *Kernel) deliverDatagram(from, to address, data []byte) bool {
	s := k.socketAt(to, func(s *socket) bool { return !s.isStream() && (!s.isConnected() || s.remote == from) })
	if s != nil && s.queuedBytes < s.option(syscall.SOL_SOCKET, syscall.SO_RCVBUF) {
		s.enqueue(from, data)
	}
	return s != nil
}

// sendToUnix never waits for the receiver.
func (k *Kernel) sendToUnix(s *socket, data []byte, to *address) (err error) {
	receiver := s.peer
	if to != nil {
		receiver, err = k.socketNamed(*to, s.kind)
	}
	switch {
	case err != nil:
		return err
	case receiver == nil:
		return syscall.ENOTCONN
	case receiver.isClosed:
		return syscall.ECONNREFUSED
	}
	receiver.enqueue(s.local, data)
	return nil
}

func (s *socket) enqueue(from address, data []byte) {
	s.datagrams = append(s.datagrams, datagram{from, bytes.Clone(data)})
	s.queuedBytes += len(data)
	s.readiness[reading].signal()
}

// receiveDatagram returns its whole length, which may be more than the buffer has taken.
func (s *socket) receiveDatagram(buffer []byte, peeks bool) (int, address, error) {
	if err := s.takeRefusal(); err != nil {
		return 0, address{}, err
	} else if len(s.datagrams) == 0 {
		return 0, address{}, syscall.EAGAIN
	}
	first := s.datagrams[0]
	if copy(buffer, first.data); !peeks {
		s.datagrams, s.queuedBytes = s.datagrams[1:], s.queuedBytes-len(first.data)
	}
	return len(first.data), first.from, nil
}
