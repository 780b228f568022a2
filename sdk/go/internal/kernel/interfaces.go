//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"encoding/binary"
	"net/netip"
	"syscall"
)

// networkInterface is what net.Interfaces asks for, through a socket of netlink.
type networkInterface struct {
	name   string
	kind   uint16
	flags  uint32
	mtu    uint32
	mac    [6]byte
	prefix netip.Prefix
}

func (k *Kernel) interfaces() []networkInterface {
	const isUp = syscall.IFF_UP | syscall.IFF_RUNNING
	ip := IP(k.id).As4()
	return []networkInterface{
		{"lo", syscall.ARPHRD_LOOPBACK, isUp | syscall.IFF_LOOPBACK, 65536, [6]byte{}, netip.PrefixFrom(loopback, 8)},
		{
			"eth0", syscall.ARPHRD_ETHER, isUp | syscall.IFF_BROADCAST, 1500,
			[6]byte{2, 0, ip[0], ip[1], ip[2], ip[3]}, netip.PrefixFrom(IP(k.id), subnet.Bits()),
		},
	}
}

func (k *Kernel) answerNetlink(s *socket, request []byte) error {
	var header syscall.NlMsghdr
	if copy(bytesOf(&header), request) < syscall.SizeofNlMsghdr {
		return syscall.EINVAL
	}
	var answer []byte
	add := func(kind uint16, body []byte) {
		length := uint32(syscall.SizeofNlMsghdr + len(body))
		answer = append(answer, bytesOf(&syscall.NlMsghdr{Len: length, Type: kind, Flags: syscall.NLM_F_MULTI, Seq: header.Seq})...)
		answer = append(answer, body...)
	}
	for i, each := range k.interfaces() {
		switch header.Type {
		case syscall.RTM_GETLINK:
			body := bytesOf(&syscall.IfInfomsg{Type: each.kind, Index: int32(i + 1), Flags: each.flags})
			body = appendAttribute(body, syscall.IFLA_IFNAME, []byte(each.name+"\x00"))
			body = appendAttribute(body, syscall.IFLA_MTU, bytesOf(&each.mtu))
			add(syscall.RTM_NEWLINK, appendAttribute(body, syscall.IFLA_ADDRESS, each.mac[:]))
		case syscall.RTM_GETADDR:
			body := bytesOf(&syscall.IfAddrmsg{Family: syscall.AF_INET, Prefixlen: uint8(each.prefix.Bits()), Index: uint32(i + 1)})
			body = appendAttribute(body, syscall.IFA_ADDRESS, each.prefix.Addr().AsSlice())
			add(syscall.RTM_NEWADDR, appendAttribute(body, syscall.IFA_LOCAL, each.prefix.Addr().AsSlice()))
		default:
			return syscall.EOPNOTSUPP
		}
	}
	add(syscall.NLMSG_DONE, make([]byte, 4))
	s.enqueue(address{}, answer)
	return nil
}

func appendAttribute(b []byte, kind uint16, value []byte) []byte {
	b = binary.NativeEndian.AppendUint16(b, uint16(syscall.SizeofRtAttr+len(value)))
	b = append(binary.NativeEndian.AppendUint16(b, kind), value...)
	return append(b, make([]byte, -len(value)&3)...)
}
