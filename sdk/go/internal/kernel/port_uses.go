//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"syscall"
	"time"
)

// A TCP connection keeps other sockets from binding its local address, also during TIME_WAIT. It does not if both sides
// have SO_REUSEADDR, or both have SO_REUSEPORT.

// portUser stands for all connections with the same local address and options.
type portUser struct {
	local                     address
	reusesAddress, reusesPort bool
}

type portUse struct {
	connections int
	waitsUntil  time.Time
}

const timeWait = 60 * time.Second

// inheritPorts takes the connections of earlier processes. Their options are unknown, so they allow any reuse.
func (k *Kernel) inheritPorts(ports []lingeringPort) {
	k.portUses = map[portUser]*portUse{}
	for _, p := range ports {
		user := portUser{local: address{ip: IP(k.id), port: p.Port}, reusesAddress: true, reusesPort: true}
		k.portUses[user] = &portUse{waitsUntil: time.Now().Add(time.Duration(p.Left) * time.Microsecond)}
	}
}

func (s *socket) portUser(local address) portUser {
	return portUser{local, s.option(syscall.SOL_SOCKET, syscall.SO_REUSEADDR) != 0, s.option(syscall.SOL_SOCKET, optionReusePort) != 0}
}

func (s *socket) holdPort() {
	if s.family != syscall.AF_INET {
		return
	}
	uses, user := s.kernel.portUses, s.portUser(s.local)
	if uses[user] == nil {
		uses[user] = new(portUse)
	}
	s.portUse = uses[user]
	s.portUse.connections++
}

// releasePort comes before the stream is closed. The side that ends a connection first, without a reset, has TIME_WAIT.
func (s *socket) releasePort(resets bool) {
	if s.portUse == nil {
		return
	}
	s.portUse.connections--
	if t := s.stream; t.isConnected && !t.isGone && !resets && t.inbox.Len() == 0 && (t.hasEndedFirst || !t.hasEnded) {
		s.portUse.waitsUntil = time.Now().Add(timeWait)
	}
}

// hasConnectionAt reports whether a connection keeps a socket from binding an address.
func (k *Kernel) hasConnectionAt(s *socket, local address) bool {
	wanted := s.portUser(local)
	for user, use := range k.portUses {
		isRival := user.local.port == local.port && (user.local.ip == local.ip || local.ip == anyIP)
		mayShare := user.reusesAddress && wanted.reusesAddress || user.reusesPort && wanted.reusesPort
		if s.isStream() && isRival && !mayShare && (use.connections > 0 || time.Now().Before(use.waitsUntil)) {
			return true
		}
	}
	return false
}
