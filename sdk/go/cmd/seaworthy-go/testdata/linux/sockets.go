//go:build linux

package main

import (
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

func listeners(p *probe) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	address := listener.Addr().String()
	_, port, _ := net.SplitHostPort(address)
	p.see("in use", errorOf(net.Listen("tcp", address)))
	dialed := must(net.Dial("tcp4", "localhost:"+port))
	accepted := must(listener.Accept())
	p.see("addresses", accepted.RemoteAddr().String() == dialed.LocalAddr().String(), accepted.LocalAddr().String() == address)
	duplicate := must(net.FileConn(must(dialed.(*net.TCPConn).File())))
	p.see("a duplicate", dialed.Close(), must(duplicate.Write([]byte("x"))), must(accepted.Read(make([]byte, 9))))
	ended := make(chan error)
	go func() { ended <- errorOf(listener.Accept()) }()
	p.see("closed", listener.Close(), <-ended, errorOf(net.Dial("tcp", address)))
	listener = must(net.Listen("tcp", address))
	dialed = must(net.Dial("tcp", address))
	p.see("never accepted", listener.Close(), errorOf(dialed.Read(make([]byte, 1))))
	p.see("loopback", slices.ContainsFunc(must(must(net.InterfaceByName("lo")).Addrs()), func(a net.Addr) bool { return a.String() == "127.0.0.1/8" }))
}

func deadlines(p *probe) {
	listener := must(net.Listen("tcp", "127.0.0.1:0")).(*net.TCPListener)
	p.see("accept", listener.SetDeadline(time.Now().Add(time.Millisecond)), errorOf(listener.Accept()), listener.SetDeadline(time.Time{}))
	dialed, piece := must(net.Dial("tcp", listener.Addr().String())), make([]byte, 9)
	accepted := must(listener.Accept())
	must(accepted.Write([]byte("x")))
	p.see("in the past", dialed.SetDeadline(time.Unix(1, 0)), errorOf(dialed.Read(piece)), errorOf(dialed.Write(piece)))
	p.see("taken back", dialed.SetDeadline(time.Time{}), must(dialed.Read(piece)))
	ended := make(chan error)
	read := func() { ended <- errorOf(dialed.Read(piece)) }
	go read()
	p.see("while it waits", dialed.SetReadDeadline(time.Now().Add(time.Millisecond)), <-ended, dialed.SetDeadline(time.Time{}))
	p.see("a full window", dialed.SetWriteDeadline(time.Now().Add(time.Millisecond)), errorOf(dialed.Write(make([]byte, 64<<20))))
	go read()
	p.see("closed while it waits", dialed.Close(), <-ended, dialed.SetDeadline(time.Time{}))
}

func udp(p *probe) {
	first := must(net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	address, piece := first.LocalAddr().String(), make([]byte, 4)
	second := must(net.Dial("udp", address))
	p.see("send", must(second.Write([]byte("too long"))), must(second.Write(nil)), must(second.Write([]byte("again"))), errorOf(second.Write(make([]byte, 65508))))
	count, from, err := first.ReadFrom(piece)
	p.see("cut off", count, piece, from.String() == second.LocalAddr().String(), err)
	p.see("empty", must(first.Read(piece)))
	count, _, flags, _, err := first.ReadMsgUDP(piece, nil)
	p.see("a message", count, flags&syscall.MSG_TRUNC != 0, err)
	p.see("answer", must(first.WriteTo([]byte("ok"), from)), must(second.Read(piece)), errorOf(first.Write(piece)))
	p.see("in use", errorOf(net.ListenPacket("udp4", address)))
	p.see("closed", first.Close(), must(second.Write(piece)), errorOf(second.Read(piece)))
}

func unixSockets(p *probe) {
	defer syscall.Umask(syscall.Umask(0o022))
	write("file", "")
	p.see("no socket", errorOf(net.Dial("unix", "missing")), errorOf(net.Dial("unix", "file")), errorOf(net.Listen("unix", "file")))
	listener := must(net.Listen("unix", "socket")).(*net.UnixListener)
	p.seeStat("socket")
	dialed, piece := must(net.Dial("unix", "socket")), make([]byte, 9)
	accepted := must(listener.Accept())
	p.see("names", dialed.RemoteAddr(), dialed.LocalAddr(), accepted.LocalAddr(), accepted.RemoteAddr(), errorOf(os.Open("socket")))
	p.see("closed", must(accepted.Write([]byte("bye"))), accepted.Close(), must(io.ReadAll(dialed)), errorOf(dialed.Write(piece)))
	dialed = must(net.Dial("unix", "socket"))
	p.see("unread", must(dialed.Write(piece)), must(listener.Accept()).Close(), errorOf(dialed.Read(piece)), errorOf(dialed.Read(piece)))
	listener.SetUnlinkOnClose(false)
	p.see("left behind", listener.Close(), errorOf(net.Dial("unix", "socket")), errorOf(net.Listen("unix", "socket")))

	receiver := must(net.ListenPacket("unixgram", "datagrams"))
	p.see("datagrams", must(must(net.Dial("unixgram", "datagrams")).Write([]byte("hi"))), errorOf(net.Dial("unix", "datagrams")))
	count, from, err := receiver.ReadFrom(piece)
	p.see("received", count, from, err)
	pair := must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0))
	p.see("a pair", must(syscall.Write(pair[0], piece)), must(syscall.Read(pair[1], piece)))
}
