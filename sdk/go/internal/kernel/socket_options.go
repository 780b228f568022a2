//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"syscall"
	"time"
)

// option is one that the program has set. Most only tune what the simulator decides, and are just read back.
type option struct{ level, name, value int }

const optionReusePort, optionUserTimeout, optionPeekOffset = 15, 18, 42

// The value that stands for SO_LINGER with a time of 0. Otherwise its value is its time.
const lingerResets = -1

var defaultOptions = []option{
	{syscall.SOL_SOCKET, syscall.SO_RCVBUF, 212992},
	{syscall.SOL_SOCKET, syscall.SO_SNDBUF, 212992},
	{syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, 7200},
	{syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL, defaultProbes.seconds},
	{syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT, defaultProbes.count},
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

// timeout returns how long a blocking call may wait, or 0.
func (s *socket) timeout(side side) time.Duration {
	return time.Duration(s.option(syscall.SOL_SOCKET, [...]int{reading: syscall.SO_RCVTIMEO, writing: syscall.SO_SNDTIMEO}[side]))
}

func (s *socket) wantsControlMessages() bool {
	return slices.ContainsFunc(s.options, func(o option) bool {
		return o.value != 0 && (o.is(syscall.IPPROTO_IP, syscall.IP_PKTINFO, syscall.IP_RECVTTL, syscall.IP_RECVTOS) ||
			o.is(syscall.SOL_SOCKET, syscall.SO_PASSCRED, syscall.SO_TIMESTAMP, syscall.SO_TIMESTAMPNS))
	})
}

func (o option) is(level int, names ...int) bool {
	return o.level == level && slices.Contains(names, o.name)
}

// check refuses the options that Linux lacks, and those with which it would cut or join datagrams.
func (s *socket) check(o option) error {
	const nameMax = 127
	switch {
	case o.level != syscall.SOL_SOCKET && s.family == syscall.AF_UNIX:
		return syscall.EOPNOTSUPP
	case o.name <= 0 || nameMax < o.name || o.level == syscall.IPPROTO_IPV6 || o.level == syscall.IPPROTO_UDP,
		o.level == syscall.IPPROTO_TCP && !s.isStream():
		return syscall.ENOPROTOOPT
	}
	return nil
}

func (k *Kernel) setsockopt(s *socket, _ *description, a arguments) (int, error) {
	o := option{level: a.int(1), name: a.int(2)}
	isTimeout := o.is(syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, syscall.SO_SNDTIMEO)
	var raw [16]byte
	if err := s.check(o); err != nil {
		return 0, err
	} else if a.int(4) < 0 || a.int(4) < 4 && o.level != syscall.IPPROTO_IP || a.int(4) < len(raw) && isTimeout {
		return 0, syscall.EINVAL
	}
	copy(raw[:], a.bytesAt(a.values[3], uintptr(min(a.int(4), len(raw))), loads))
	switch o.value = int(int32(binary.NativeEndian.Uint32(raw[:]))); {
	case o.is(syscall.IPPROTO_IP, syscall.IP_ADD_MEMBERSHIP):
		k.Unsupported("multicast")
	case o.is(syscall.SOL_SOCKET, syscall.SO_ATTACH_FILTER, optionPeekOffset), o.is(syscall.SOL_SOCKET, syscall.SO_RCVLOWAT) && 1 < o.value:
		k.Unsupported(fmt.Sprintf("the socket option %d", o.name))
	case o.is(syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, syscall.TCP_KEEPINTVL) && (o.value < 1 || math.MaxInt16 < o.value),
		o.is(syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT) && (o.value < 1 || math.MaxInt8 < o.value):
		return 0, syscall.EINVAL
	case isTimeout:
		var timeout syscall.Timeval
		if copy(bytesOf(&timeout), raw[:]); timeout.Usec < 0 || 1e6 <= timeout.Usec {
			return 0, syscall.EDOM
		}
		o.value = int(timeout.Nano())
	case o.is(syscall.SOL_SOCKET, syscall.SO_LINGER) && o.value != 0:
		o.value = cmp.Or(int(binary.NativeEndian.Uint32(raw[4:])), lingerResets)
	case o.is(syscall.SOL_SOCKET, syscall.SO_RCVBUF): // Linux adds as much for its bookkeeping, and has a minimum.
		o.value = max(2*o.value, 2304)
	case o.is(syscall.SOL_SOCKET, syscall.SO_SNDBUF):
		o.value = max(2*o.value, 4608)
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
	o := option{a.int(1), a.int(2), s.option(a.int(1), a.int(2))}
	if err := s.check(o); err != nil {
		return 0, err
	}
	length := at[int32](&a, 4, stores)
	if *length < 0 {
		return 0, syscall.EINVAL
	}
	answer := s.encodeOption(o)
	*length = int32(copy(a.bytesAt(a.values[3], uintptr(min(int(*length), len(answer))), stores), answer))
	return 0, nil
}

func (s *socket) encodeOption(o option) []byte {
	switch {
	case o.is(syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, syscall.SO_SNDTIMEO):
		timeout := syscall.NsecToTimeval(int64(o.value))
		return bytesOf(&timeout)
	case o.is(syscall.SOL_SOCKET, syscall.SO_LINGER):
		return bytesOf(&syscall.Linger{Onoff: int32(min(1, uint(o.value))), Linger: int32(max(0, o.value))})
	case o.is(syscall.SOL_SOCKET, syscall.SO_PEERCRED):
		return bytesOf(&syscall.Ucred{Pid: int32(s.kernel.pid)})
	case o.is(syscall.IPPROTO_TCP, syscall.TCP_INFO): // Its statistics are zeros.
		return bytesOf(&syscall.TCPInfo{State: s.tcpState()})
	case o.level == syscall.SOL_SOCKET:
		o.value = s.state(o.name, o.value)
	}
	return binary.NativeEndian.AppendUint32(nil, uint32(o.value))
}

func (s *socket) tcpState() uint8 {
	const established, connecting, finishing, closed, closeWait, listening = 1, 2, 5, 7, 8, 10
	switch {
	case s.isListening:
		return listening
	case s.stream == nil || s.stream.isGone || s.stream.hasEnded && s.stream.sendsNoMore:
		return closed
	case !s.stream.isConnected:
		return connecting
	case s.stream.hasEnded:
		return closeWait
	case s.stream.sendsNoMore:
		return finishing
	}
	return established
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

// probes are those of keep-alive: the seconds between two, and how many may stay without an answer.
type probes struct{ seconds, count int }

var defaultProbes = probes{75, 9}

// reportTimeouts comes at the end of a step, because Go sets these options one by one.
func (k *Kernel) reportTimeouts() {
	for _, s := range k.reconfigured {
		if s.stream == nil || s.stream.isGone {
			continue
		}
		link, isRemote := s.stream.link.(*remoteLink)
		if !isRemote {
			continue
		}
		wanted := probes{s.option(syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL), s.option(syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT)}
		if k.faults.keepAliveProbes && link.probes != wanted {
			link.probes = wanted
			k.output.add(link.call("set_probes").number("interval", wanted.seconds*1e6).number("count", wanted.count))
		}
		current := timeouts{user: time.Duration(s.option(syscall.IPPROTO_TCP, optionUserTimeout)) * time.Millisecond}
		if s.option(syscall.SOL_SOCKET, syscall.SO_KEEPALIVE) != 0 {
			current.keepAlive = time.Duration(s.option(syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE)) * time.Second
		}
		if link.timeouts != current {
			link.timeouts = current
			keepAlive, user := int(current.keepAlive.Microseconds()), int(current.user.Microseconds())
			k.output.add(link.call("set_timeouts").number("keep_alive", max(0, keepAlive)).number("user_timeout", max(0, user)))
		}
	}
	clear(k.reconfigured)
	k.reconfigured = k.reconfigured[:0]
}
