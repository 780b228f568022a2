//go:build linux

package main

import (
	"encoding/binary"
	"net/netip"
	"syscall"
)

var socketCalls = calls{
	"socket":   func(a arguments) (any, error) { return syscall.Socket(a.int(0), a.int(1), 0) },
	"bind":     func(a arguments) (any, error) { return nil, syscall.Bind(a.int(0), address(a.text(1))) },
	"connect":  func(a arguments) (any, error) { return nil, syscall.Connect(a.int(0), address(a.text(1))) },
	"listen":   func(a arguments) (any, error) { return nil, syscall.Listen(a.int(0), 16) },
	"shutdown": func(a arguments) (any, error) { return nil, syscall.Shutdown(a.int(0), a.int(1)) },
	"accept": func(a arguments) (any, error) {
		accepted, _, err := syscall.Accept(a.int(0))
		return accepted, err
	},
	"getsockname": func(a arguments) (any, error) { return addressText(syscall.Getsockname(a.int(0))) },
	"getpeername": func(a arguments) (any, error) { return addressText(syscall.Getpeername(a.int(0))) },

	"send": func(a arguments) (any, error) { return syscall.SendmsgN(a.int(0), a.bytes(1), nil, nil, a.int(2)) },
	"sendto": func(a arguments) (any, error) {
		return len(a.bytes(1)), syscall.Sendto(a.int(0), a.bytes(1), 0, address(a.text(2)))
	},
	"recv": func(a arguments) (any, error) {
		data, _, err := receive(a)
		return data, err
	},
	"recvfrom": func(a arguments) (any, error) {
		data, from, err := receive(a)
		sender, err := addressText(from, err)
		return []any{data, sender}, err
	},
	"recvmsg": func(a arguments) (any, error) {
		buffer := make([]byte, a.int(1))
		count, _, flags, _, err := syscall.Recvmsg(a.int(0), buffer, nil, 0)
		return []any{buffer[:max(0, count)], flags}, err
	},

	"getsockopt": func(a arguments) (any, error) { return syscall.GetsockoptInt(a.int(0), a.int(1), a.int(2)) },
	"setsockopt": func(a arguments) (any, error) {
		var value []byte
		for i := 3; i < len(a); i++ {
			value = binary.NativeEndian.AppendUint32(value, uint32(a.int(i)))
		}
		return nil, syscall.SetsockoptString(a.int(0), a.int(1), a.int(2), string(value))
	},
	"set_nonblocking": func(a arguments) (any, error) { return nil, syscall.SetNonblock(a.int(0), true) },

	"socketpair": func(a arguments) (any, error) {
		ends, err := syscall.Socketpair(syscall.AF_UNIX, a.int(0), 0)
		return []any{ends[0], ends[1]}, err
	},
	"pipe": func(arguments) (any, error) {
		var ends [2]int
		err := syscall.Pipe(ends[:])
		return []any{ends[0], ends[1]}, err
	},
	"poll": func(a arguments) (any, error) {
		// The descriptor, the wanted events and those that have come share one word.
		request := words(arguments{a.int(0) | a.int(1)<<32})
		_, err := systemCall(syscall.SYS_PPOLL, request, 1, words(arguments{a.int(2) / 1000, a.int(2) % 1000 * 1e6}))
		return binary.NativeEndian.Uint16(memory(request+6, 2)), err
	},
	"epoll": func(a arguments) (any, error) {
		poller := must(syscall.EpollCreate1(0))
		return poller, syscall.EpollCtl(poller, syscall.EPOLL_CTL_ADD, a.int(0), &syscall.EpollEvent{Events: uint32(a.int(1))})
	},
	"epoll_wait": func(a arguments) (any, error) {
		var events [1]syscall.EpollEvent
		_, err := syscall.EpollWait(a.int(0), events[:], a.int(1))
		return events[0].Events, err
	},
}

func receive(a arguments) ([]byte, syscall.Sockaddr, error) {
	buffer := make([]byte, a.int(1))
	count, from, err := syscall.Recvfrom(a.int(0), buffer, a.int(2))
	return buffer[:max(0, count)], from, err
}

// address takes an IP address with a port, or a path.
func address(text string) syscall.Sockaddr {
	if parsed, err := netip.ParseAddrPort(text); err == nil {
		return &syscall.SockaddrInet4{Addr: parsed.Addr().As4(), Port: int(parsed.Port())}
	}
	return &syscall.SockaddrUnix{Name: text}
}

func addressText(address syscall.Sockaddr, err error) (string, error) {
	switch address := address.(type) {
	case *syscall.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(address.Addr), uint16(address.Port)).String(), err
	case *syscall.SockaddrUnix:
		// Go shows a socket without a name as "@".
		if address.Name != "@" {
			return address.Name, err
		}
	}
	return "", err
}
