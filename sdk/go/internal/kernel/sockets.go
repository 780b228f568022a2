//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"slices"
	"syscall"
)

// network has the sockets of the host.
type network struct {
	window int
	// The sockets that have taken a port or an abstract name.
	bound    []*socket
	nextPort int
	portUses map[portUser]*portUse
	// The connections to other hosts.
	streams    map[uint64]*socket
	nextStream uint64
	// The sockets whose options have changed in this step.
	reconfigured []*socket
}

// socket is one for TCP, UDP, a Unix socket or netlink.
type socket struct {
	kernel        *Kernel
	family, kind  int
	local, remote address
	file          *inode // That to which a Unix socket is bound.
	options       []option
	readiness     readiness

	isListening bool
	backlog     []*socket
	stream      *stream
	portUse     *portUse // Of a TCP connection.
	mailbox
}

func (s *socket) isStream() bool { return s.kind == syscall.SOCK_STREAM }

func (s *socket) isBound() bool { return s.local.port != 0 || s.local.path != "" }

func onSocket(h func(*Kernel, *socket, *description, arguments) (int, error)) handler {
	return func(k *Kernel, a arguments) (int, error) {
		d, err := k.descriptor(a.int(0))
		if err != nil {
			return 0, err
		}
		s, ok := d.file.(*socket)
		if !ok {
			return 0, syscall.ENOTSOCK
		}
		return h(k, s, d.description, a)
	}
}

const socketFlags = syscall.SOCK_NONBLOCK | syscall.SOCK_CLOEXEC

func (k *Kernel) socket(a arguments) (int, error) {
	family, kind, protocol := a.int(0), a.int(1)&^socketFlags, a.int(2)
	isUsual := kind == syscall.SOCK_STREAM || kind == syscall.SOCK_DGRAM
	switch {
	case family == syscall.AF_INET6:
		return 0, syscall.EAFNOSUPPORT
	case family == syscall.AF_INET && isUsual:
		// Go tries Multipath TCP first.
		if protocol != 0 && protocol != syscall.IPPROTO_TCP && protocol != syscall.IPPROTO_UDP {
			return 0, syscall.EPROTONOSUPPORT
		}
	case family == syscall.AF_UNIX && isUsual:
	case family == syscall.AF_NETLINK && protocol == syscall.NETLINK_ROUTE:
	default:
		k.Unsupported(fmt.Sprintf("a socket of the family %d and the type %d", family, kind))
	}
	return k.openSocket(k.newSocket(family, kind), a.int(1)), nil
}

func (k *Kernel) newSocket(family, kind int) *socket {
	s := &socket{kernel: k, family: family, kind: kind}
	if family == syscall.AF_INET {
		s.local.ip = anyIP
	}
	return s
}

func (k *Kernel) openSocket(s *socket, flags int) int {
	return k.open(s, &s.readiness, syscall.O_RDWR|flags&socketFlags)
}

func (k *Kernel) socketpair(a arguments) (int, error) {
	kind, ends := a.int(1)&^socketFlags, at[[2]int32](&a, 3, stores)
	first, second := k.newSocket(syscall.AF_UNIX, kind), k.newSocket(syscall.AF_UNIX, kind)
	switch {
	case a.int(0) != syscall.AF_UNIX:
		return 0, syscall.EOPNOTSUPP
	case kind == syscall.SOCK_STREAM:
		first.stream, second.stream = newLocalStreams(localUnix, k.window, &first.readiness, &second.readiness)
	case kind == syscall.SOCK_DGRAM:
		first.peer, second.peer = second, first
	default:
		k.Unsupported(fmt.Sprintf("a pair of sockets of the type %d", kind))
	}
	*ends = [2]int32{int32(k.openSocket(first, a.int(1))), int32(k.openSocket(second, a.int(1)))}
	return 0, nil
}

func (k *Kernel) bind(s *socket, _ *description, a arguments) (int, error) {
	local, err := a.addressAt(s.family, a.values[1], a.int(2))
	switch {
	case err != nil || s.family == syscall.AF_NETLINK:
		return 0, err
	case s.isBound():
		return 0, syscall.EINVAL
	case s.family == syscall.AF_UNIX:
		return 0, k.bindName(s, local)
	case local.ip.IsMulticast():
		k.Unsupported("multicast")
	case !k.isLocal(local.ip):
		return 0, syscall.EADDRNOTAVAIL
	}
	return 0, k.bindPort(s, local)
}

const firstEphemeralPort, ephemeralPorts = 32768, 28232

func (k *Kernel) bindPort(s *socket, local address) error {
	isRival := func(other *socket) bool {
		sharesIP := other.local.ip == local.ip || other.local.ip == anyIP || local.ip == anyIP
		return other.kind == s.kind && other.local.port == local.port && sharesIP
	}
	isInTheWay := func(other *socket) bool { return isRival(other) && !s.mayShare(other) }
	if local.port != 0 && (slices.ContainsFunc(k.bound, isInTheWay) || k.hasConnectionAt(s, local)) {
		return syscall.EADDRINUSE
	}
	for tries := 0; local.port == 0; tries++ {
		if tries == ephemeralPorts {
			return syscall.EADDRNOTAVAIL
		}
		k.nextPort = (k.nextPort + 1) % ephemeralPorts
		if local.port = firstEphemeralPort + k.nextPort; slices.ContainsFunc(k.bound, isRival) {
			local.port = 0
		}
	}
	s.local, k.bound = local, append(k.bound, s)
	return nil
}

func (s *socket) mayShare(other *socket) bool {
	both := func(name int) bool {
		return s.option(syscall.SOL_SOCKET, name) != 0 && other.option(syscall.SOL_SOCKET, name) != 0
	}
	return both(optionReusePort) || both(syscall.SO_REUSEADDR) && !other.isListening
}

func (k *Kernel) bindIfNeeded(s *socket) error {
	if s.isBound() || s.family != syscall.AF_INET {
		return nil
	}
	return k.bindPort(s, s.local)
}

func (k *Kernel) bindName(s *socket, local address) error {
	if local.path == "" {
		k.nextPort++
		local.path = fmt.Sprintf("\x00%05x", k.nextPort)
	}
	if local.isAbstract() {
		if _, err := k.socketNamed(local, s.kind); err == nil {
			return syscall.EADDRINUSE
		}
		s.local, k.bound = local, append(k.bound, s)
		return nil
	}
	p, err := k.resolve(k.workingDirectory, local.path, false)
	if err != nil {
		return err
	} else if p.inode != nil {
		return syscall.EADDRINUSE
	}
	if s.file, err = k.create(p, syscall.S_IFSOCK|k.permissions(0o777)); err == nil {
		s.local, s.file.socket = local, s
	}
	return err
}

func (k *Kernel) socketNamed(name address, kind int) (*socket, error) {
	if name.isAbstract() {
		if i := slices.IndexFunc(k.bound, func(s *socket) bool { return s.local == name && s.kind == kind }); i >= 0 {
			return k.bound[i], nil
		}
		return nil, syscall.ECONNREFUSED
	}
	switch n, err := k.find(k.workingDirectory, name.path, true); {
	case err != nil:
		return nil, err
	case n.socket == nil:
		return nil, syscall.ECONNREFUSED
	case n.socket.kind != kind:
		return nil, syscall.EPROTOTYPE
	default:
		return n.socket, nil
	}
}

// socketAt returns the socket that accepts what arrives at an address, or nil.
func (k *Kernel) socketAt(to address, accepts func(*socket) bool) (found *socket) {
	for _, s := range k.bound {
		if s.local.port != to.port || !accepts(s) {
			continue
		} else if s.local.ip == to.ip {
			return s
		} else if s.local.ip == anyIP && found == nil {
			found = s
		}
	}
	return found
}

// route completes the two addresses of a connection or a datagram.
func (k *Kernel) route(from, to address) (address, address) {
	if to.ip == anyIP {
		to.ip = loopback
	}
	if from.ip == anyIP && to.ip.IsLoopback() {
		from.ip = loopback
	} else if from.ip == anyIP {
		from.ip = IP(k.id)
	}
	return from, to
}

func (k *Kernel) getsockname(s *socket, _ *description, a arguments) (int, error) {
	return 0, a.giveAddress(s.local.encode(s.family), a.values[1], at[uint32](&a, 2, stores))
}

func (k *Kernel) getpeername(s *socket, _ *description, a arguments) (int, error) {
	if !s.isConnected() {
		return 0, syscall.ENOTCONN
	}
	return 0, a.giveAddress(s.remote.encode(s.family), a.values[1], at[uint32](&a, 2, stores))
}

func (s *socket) isConnected() bool {
	if s.isStream() {
		return s.stream != nil && s.stream.isConnected && (!s.stream.isGone || s.family == syscall.AF_UNIX)
	}
	return s.peer != nil || s.remote.ip.IsValid()
}

func (s *socket) read(buffer []byte, peeks bool) (int, error) {
	count, _, err := s.receive(buffer, peeks && s.isStream())
	return min(count, len(buffer)), err
}

func (s *socket) write(data []byte) (int, error) { return s.send(data, nil) }

func (*socket) stat(s *syscall.Stat_t) {
	*s = syscall.Stat_t{Mode: syscall.S_IFSOCK | 0o777, Nlink: 1, Blksize: blockSize}
}

func (s *socket) close() {
	k := s.kernel
	if i := slices.Index(k.bound, s); i >= 0 {
		k.bound = slices.Delete(k.bound, i, i+1)
	}
	if s.isClosed = true; s.file != nil {
		s.file.socket = nil
	}
	if s.isListening {
		k.stopListening(s)
	} else if s.stream != nil {
		resets := s.option(syscall.SOL_SOCKET, syscall.SO_LINGER) == lingerResets
		s.releasePort(resets)
		s.stream.close(resets)
	}
}
