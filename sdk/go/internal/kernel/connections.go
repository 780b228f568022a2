//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"slices"
	"syscall"
)

func isListening(s *socket) bool { return s.isListening }

// isPublic reports whether other hosts can connect to a port.
func (k *Kernel) isPublic(port int) bool {
	return port != 0 && k.socketAt(address{ip: IP(k.id), port: port}, isListening) != nil
}

func (k *Kernel) listen(s *socket, _ *description, _ arguments) (int, error) {
	if !s.isStream() {
		return 0, syscall.EOPNOTSUPP
	} else if err := k.bindIfNeeded(s); err != nil {
		return 0, err
	} else if s.stream != nil || !s.isBound() {
		return 0, syscall.EINVAL
	}
	// Another socket may have been bound to the port at the same time.
	if rival := k.socketAt(s.local, isListening); s.family == syscall.AF_INET && rival != nil && rival != s && !s.mayShare(rival) {
		return 0, syscall.EADDRINUSE
	}
	wasPublic := k.isPublic(s.local.port)
	if s.isListening = true; !wasPublic && k.isPublic(s.local.port) {
		k.output.add(k.output.call("listen").number("port", s.local.port))
	}
	return 0, nil
}

// stopListening gets a socket that is no longer bound.
func (k *Kernel) stopListening(s *socket) {
	if s.family == syscall.AF_INET && !s.local.ip.IsLoopback() && !k.isPublic(s.local.port) {
		k.output.add(k.output.call("stop_listening").number("port", s.local.port))
	}
	for _, waiting := range s.backlog {
		waiting.stream.close(true)
	}
	s.isListening, s.backlog = false, nil
}

// arrive returns the socket of a new connection, which still needs its stream.
func (s *socket) arrive(local, remote address) *socket {
	accepted := s.kernel.newSocket(s.family, s.kind)
	accepted.local, accepted.remote, accepted.options = local, remote, slices.Clone(s.options)
	s.backlog = append(s.backlog, accepted)
	s.readiness[reading].signal()
	return accepted
}

func (k *Kernel) onAccepted(e *event) {
	local := address{ip: IP(k.id), port: e.Port}
	listener := k.socketAt(local, isListening)
	if listener == nil {
		k.output.add(k.output.call("reset").id("stream", e.Stream))
		return
	}
	s := listener.arrive(local, address{ip: IP(e.From), port: e.FromPort})
	k.addRemoteStream(s, e.Stream)
	s.stream.isConnected = true
}

func (k *Kernel) addRemoteStream(s *socket, id uint64) {
	s.stream = &stream{readiness: &s.readiness, link: &remoteLink{kernel: k, id: id, probes: defaultProbes}, room: k.window}
	k.streams[id], k.reconfigured = s, append(k.reconfigured, s)
}

func (k *Kernel) accept4(s *socket, d *description, a arguments) (int, error) {
	for len(s.backlog) == 0 {
		if !s.isListening {
			return 0, syscall.EINVAL
		} else if !d.waitsAfter(syscall.EAGAIN, reading) {
			return 0, syscall.EAGAIN
		}
	}
	accepted := s.backlog[0]
	s.backlog = slices.Delete(s.backlog, 0, 1)
	number := -1
	defer func() {
		if number < 0 { // A bad address loses the connection.
			accepted.close()
		}
	}()
	if !a.isNil(1) {
		if err := a.giveAddress(accepted.remote.encode(s.family), a.values[1], at[uint32](&a, 2, stores)); err != nil {
			return 0, err
		}
	}
	accepted.holdPort()
	number = k.openSocket(accepted, a.int(3))
	return number, nil
}

func (k *Kernel) connect(s *socket, d *description, a arguments) (int, error) {
	to, err := a.addressAt(s.family, a.values[1], a.int(2))
	if err == nil {
		err = k.bindIfNeeded(s)
	}
	switch {
	case err != nil:
		return 0, err
	case !s.isStream():
		return 0, k.choosePeer(s, to)
	case s.isListening || s.isConnected():
		return 0, syscall.EISCONN
	case s.stream != nil:
		return 0, syscall.EALREADY
	case s.family == syscall.AF_UNIX:
		listener, err := k.socketNamed(to, s.kind)
		if err != nil {
			return 0, err
		}
		return 0, k.connectLocally(s, listener, listener.local, localUnix)
	}
	if s.local, to = k.route(s.local, to); k.isLocal(to.ip) {
		return 0, k.connectLocally(s, k.socketAt(to, isListening), to, localTCP)
	}
	return 0, k.connectRemotely(s, d, to)
}

func (k *Kernel) connectLocally(s, listener *socket, to address, kind localKind) error {
	if listener == nil || !listener.isListening {
		return syscall.ECONNREFUSED
	}
	accepted := listener.arrive(to, s.local)
	s.remote = to
	s.holdPort()
	s.stream, accepted.stream = newLocalStreams(kind, k.window, &s.readiness, &accepted.readiness)
	return nil
}

func (k *Kernel) connectRemotely(s *socket, d *description, to address) error {
	host, err := k.hostAt(to.ip)
	if err != nil {
		return err
	} else if s.local.ip.IsLoopback() {
		return syscall.EINVAL
	}
	id := k.nextStream
	k.nextStream += 2
	k.addRemoteStream(s, id)
	s.remote = to
	s.holdPort()
	k.output.add(k.output.call("connect").id("stream", id).number("to", host).number("port", to.port).number("from_port", s.local.port))
	for !s.stream.isConnected && !s.stream.isGone {
		if !d.waitsAfter(syscall.EAGAIN, writing) {
			return syscall.EINPROGRESS
		}
	}
	return s.stream.takeFailure()
}

func (k *Kernel) shutdown(s *socket, _ *description, a arguments) (int, error) {
	how := a.int(1)
	if how < syscall.SHUT_RD || syscall.SHUT_RDWR < how {
		return 0, syscall.EINVAL
	} else if s.isListening || !s.isStream() && s.isConnected() {
		k.Unsupported("a shutdown of a listener or of a socket for datagrams")
	} else if !s.isStream() || !s.isConnected() {
		return 0, syscall.ENOTCONN
	}
	stream := s.stream
	if how != syscall.SHUT_RD && !stream.sendsNoMore && !stream.isGone {
		stream.sendsNoMore, stream.hasEndedFirst = true, !stream.hasEnded
		stream.link.shutdown()
	}
	stream.readsNoMore = stream.readsNoMore || how != syscall.SHUT_WR
	s.readiness.signalBoth()
	return 0, nil
}
