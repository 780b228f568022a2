//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"encoding/binary"
	"net/netip"
	"strconv"
	"strings"
	"syscall"
)

// Operator is the number of the operator's host. Nodes are below it, and client K is K above it.
const Operator = 100

// Name returns the name of a host.
func Name(host int) string {
	if host < Operator {
		return "n" + strconv.Itoa(host)
	} else if host == Operator {
		return "operator"
	}
	return "c" + strconv.Itoa(host-Operator)
}

// IP returns the address of a host.
func IP(host int) netip.Addr {
	if host < Operator {
		return netip.AddrFrom4([4]byte{10, 0, 0, byte(host)})
	}
	client := host - Operator
	return netip.AddrFrom4([4]byte{10, 0, byte(1 + client>>8), byte(client)})
}

var (
	subnet   = netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 0, 0, 0}), 16)
	loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	anyIP    = netip.IPv4Unspecified()
)

// hostAt returns the host that has an address.
func (k *Kernel) hostAt(ip netip.Addr) (int, error) {
	if !subnet.Contains(ip) {
		return 0, syscall.ENETUNREACH
	}
	if b := ip.As4(); b[2] == 1 {
		return Operator + int(b[3]), nil
	}
	for _, node := range k.nodes {
		if IP(node) == ip {
			return node, nil
		}
	}
	return 0, syscall.EHOSTUNREACH
}

func (k *Kernel) isLocal(ip netip.Addr) bool { return ip.IsLoopback() || ip == anyIP || ip == IP(k.id) }

// address is that of a socket. Only an Internet address has a valid ip.
type address struct {
	ip   netip.Addr
	port int
	// Of a Unix socket. An abstract name begins with a zero.
	path string
}

func (a address) isAbstract() bool { return strings.HasPrefix(a.path, "\x00") }

func decodeAddress(family int, raw []byte) (address, error) {
	switch {
	case len(raw) < 2:
		return address{}, syscall.EINVAL
	case int(binary.NativeEndian.Uint16(raw)) != family:
		return address{}, syscall.EAFNOSUPPORT
	case family == syscall.AF_NETLINK:
		return address{}, nil
	case family == syscall.AF_UNIX:
		a := address{path: string(raw[2:])}
		if !a.isAbstract() {
			a.path, _, _ = strings.Cut(a.path, "\x00")
		}
		return a, nil
	case len(raw) < syscall.SizeofSockaddrInet4:
		return address{}, syscall.EINVAL
	}
	return address{ip: netip.AddrFrom4([4]byte(raw[4:])), port: int(binary.BigEndian.Uint16(raw[2:]))}, nil
}

// addressAt takes the address and the length of a sockaddr.
func (a *arguments) addressAt(family int, raw uintptr, length int) (address, error) {
	const storageSize = 128
	if length < 0 || storageSize < length {
		return address{}, syscall.EINVAL
	}
	return decodeAddress(family, a.bytesAt(raw, uintptr(length), loads))
}

// giveAddress writes as much of a sockaddr as fits into the length, and sets that to the full one.
func (a *arguments) giveAddress(raw []byte, target uintptr, length *uint32) error {
	if int32(*length) < 0 {
		return syscall.EINVAL
	}
	copy(a.bytesAt(target, uintptr(min(int(*length), len(raw))), stores), raw)
	*length = uint32(len(raw))
	return nil
}

func (a address) encode(family int) []byte {
	raw := binary.NativeEndian.AppendUint16(make([]byte, 0, syscall.SizeofSockaddrAny), uint16(family))
	switch {
	case family == syscall.AF_INET:
		ip := a.ip.As4()
		return append(binary.BigEndian.AppendUint16(raw, uint16(a.port)), ip[:]...)[:syscall.SizeofSockaddrInet4]
	case family == syscall.AF_NETLINK:
		return raw[:syscall.SizeofSockaddrNetlink]
	case a.path == "" || a.isAbstract():
		return append(raw, a.path...)
	}
	return append(append(raw, a.path...), 0)
}
