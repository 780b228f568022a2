//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"encoding/binary"
	"syscall"
	"time"
	"unsafe"
)

// option is one that the program has set. Most only tune what the simulator decides, and are just read back.
type option struct{ level, name, value int }

const optionReusePort, optionUserTimeout = 15, 18

// The value that stands for SO_LINGER with a time of 0.
const lingerResets = -1

var defaultOptions = []option{
	{syscall.SOL_SOCKET, syscall.SO_RCVBUF, 212992},
	{syscall.SOL_SOCKET, syscall.SO_SNDBUF, 212992},
	{syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, 7200},
	{syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL, 75},
	{syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT, 9},
	{syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, 1448},
	{syscall.IPPROTO_IP, syscall.IP_TTL, 64},
}

func findOption(options []option, level, name int) *option {
	for i, o := range options {
		if o.level == level && o.name == name {
			return &options[i]
		}
	}
	return nil
}

func (s *socket) option(level, name int) int {
	if o := findOption(s.options, level, name); o != nil {
		return o.value
	} else if o := findOption(defaultOptions, level, name); o != nil {
		return o.value
	}
	return 0
}

func (k *Kernel) setsockopt(s *socket, _ *description, a arguments) (int, error) {
	var padded [8]byte
	copy(padded[:], a.bytes(3))
	o := option{a.int(1), a.int(2), int(int32(binary.NativeEndian.Uint32(padded[:])))}
	switch isOfSocket := o.level == syscall.SOL_SOCKET; {
	case o.level == syscall.IPPROTO_IP && o.name == syscall.IP_ADD_MEMBERSHIP:
		k.Unsupported("multicast")
	case o.level == syscall.IPPROTO_IPV6:
		return 0, syscall.ENOPROTOOPT
	case isOfSocket && o.name == syscall.SO_LINGER && o.value != 0 && binary.NativeEndian.Uint32(padded[4:]) == 0:
		o.value = lingerResets
	case isOfSocket && (o.name == syscall.SO_RCVBUF || o.name == syscall.SO_SNDBUF):
		o.value *= 2 // Linux adds as much for its bookkeeping.
	}
	if earlier := findOption(s.options, o.level, o.name); earlier != nil {
		*earlier = o
	} else {
		s.options = append(s.options, o)
	}
	k.reconfigured = append(k.reconfigured, s)
	return 0, nil
}

func (k *Kernel) getsockopt(s *socket, _ *description, a arguments) (int, error) {
	level, name, length := a.int(1), a.int(2), at[uint32](&a, 4)
	value := s.option(level, name)
	if level == syscall.SOL_SOCKET {
		value = s.state(name, value)
	}
	// A struct, such as that of TCP_INFO, is all zeros.
	answer := unsafe.Slice(at[byte](&a, 3), *length)
	if clear(answer); len(answer) == 4 {
		binary.NativeEndian.PutUint32(answer, uint32(value))
	}
	return 0, nil
}

// state answers for the options that cannot be set.
func (s *socket) state(name, otherwise int) int {
	switch {
	case name == syscall.SO_TYPE:
		return s.kind
	case name == syscall.SO_DOMAIN:
		return s.family
	case name == syscall.SO_ACCEPTCONN && s.isListening:
		return 1
	case name == syscall.SO_ERROR:
		err := s.takeRefusal()
		if s.stream != nil {
			err = s.stream.takeFailure()
		}
		errno, _ := err.(syscall.Errno)
		return int(errno)
	}
	return otherwise
}

type timeouts struct{ keepAlive, user time.Duration }

// reportTimeouts comes at the end of a step, because Go sets these options one by one.
func (k *Kernel) reportTimeouts() {
	for _, s := range k.reconfigured {
		if s.stream == nil || s.stream.isGone {
			continue
		}
		current := timeouts{user: time.Duration(s.option(syscall.IPPROTO_TCP, optionUserTimeout)) * time.Millisecond}
		if s.option(syscall.SOL_SOCKET, syscall.SO_KEEPALIVE) != 0 {
			current.keepAlive = time.Duration(s.option(syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE)) * time.Second
		}
		if link, ok := s.stream.link.(*remoteLink); ok && link.timeouts != current {
			link.timeouts = current
			keepAlive, user := int(current.keepAlive.Microseconds()), int(current.user.Microseconds())
			k.output.add(link.call("set_timeouts").number("keep_alive", max(0, keepAlive)).number("user_timeout", max(0, user)))
		}
	}
	clear(k.reconfigured)
	k.reconfigured = k.reconfigured[:0]
}
