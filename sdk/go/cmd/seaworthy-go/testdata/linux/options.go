//go:build linux

package main

import (
	"os"
	"syscall"
	"time"
)

// The programs of this file use flags and options that change what a call does.

func resourceLimits(p *probe) {
	var before, after syscall.Rlimit
	const files = syscall.RLIMIT_NOFILE
	check(syscall.Getrlimit(files, &before))
	p.see("lower", syscall.Setrlimit(files, &syscall.Rlimit{Cur: 900, Max: before.Max}), syscall.Getrlimit(files, &after), after.Cur)
	p.see("wrong", syscall.Setrlimit(files, &syscall.Rlimit{Cur: 2, Max: 1}), syscall.Getrlimit(99, &after), syscall.Setrlimit(files, &syscall.Rlimit{Max: 1 << 40}))
	p.see("raise", syscall.Setrlimit(files, &syscall.Rlimit{Cur: before.Max, Max: before.Max}))
}

func clocks(p *probe) {
	monotonic := new(syscall.Timespec)
	p.see("monotonic", call(syscall.SYS_CLOCK_GETTIME, 1, keep(monotonic)), monotonic.Sec < time.Now().Unix()/2, call(syscall.SYS_CLOCK_GETTIME, 99, keep(monotonic)))
	p.see("a wrong sleep", syscall.Nanosleep(&syscall.Timespec{Nsec: 2e9}, nil))
	began := time.Now()
	p.see("a large write takes time", os.WriteFile("large", make([]byte, 8<<20), 0o600), time.Since(began) > 0)
}

func holes(p *probe) {
	const seekData, seekHole = 3, 4
	file := must(syscall.Open("a", syscall.O_RDWR|syscall.O_CREAT, 0o600))
	must(syscall.Pwrite(file, []byte("x"), 1<<20))
	check(syscall.Ftruncate(file, 4<<20))
	p.see("seek", must(syscall.Seek(file, 0, seekData)), must(syscall.Seek(file, 7, seekHole)), errorOf(syscall.Seek(file, 3<<20, seekData)),
		must(syscall.Seek(file, 1<<20, seekHole)) > 1<<20, errorOf(syscall.Seek(file, 4<<20, seekHole)))
	var status syscall.Stat_t
	p.see("preallocate far away", syscall.Fallocate(file, 0, 1<<40, 4096), syscall.Fstat(file, &status), status.Size, status.Blocks < 1<<12)
}

func fileFlags(p *probe) {
	const pathOnly = 0x200000
	write("a", "text")
	check(os.Symlink("a", "link"))
	named := must(syscall.Open("link", pathOnly|syscall.O_NOFOLLOW, 0))
	p.see("only a path", errorOf(syscall.Read(named, make([]byte, 1))), syscall.Fsync(named))
	p.see("no descriptor", syscall.SyncFileRange(999, 0, 0, 7), syscall.Fchown(999, -1, -1), call(syscall.SYS_READAHEAD, 999))
	null := must(os.Open(os.DevNull))
	p.see("a device", errorOf(null.Seek(5, 0)), errorOf(null.ReadAt(make([]byte, 1), 5)), syscall.Ftruncate(int(null.Fd()), 0))
	p.see("attributes of no file", errorOf(syscall.Getxattr("missing", "user.a", nil)), errorOf(syscall.Listxattr("missing", nil)))
}

// connection returns a listener, and a client that it has not accepted yet.
func connection() (listener, client int) {
	listener, client = tcpSocket(), tcpSocket()
	check(syscall.Bind(listener, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	check(syscall.Listen(listener, 1))
	check(syscall.Connect(client, must(syscall.Getsockname(listener))))
	return listener, client
}

func tcpSocket() int { return must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)) }

func timeWait(p *probe) {
	for _, serverClosesFirst := range []bool{true, false} {
		listener, first := connection()
		second, _, err := syscall.Accept(listener)
		check(err)
		address := must(syscall.Getsockname(listener))
		p.see("while it is open", syscall.Close(listener), syscall.Bind(tcpSocket(), address))
		if serverClosesFirst {
			first, second = second, first
		}
		check(syscall.Close(first))
		must(syscall.Read(second, make([]byte, 1)))
		check(syscall.Close(second))
		if serverClosesFirst {
			p.see("afterwards", syscall.Bind(tcpSocket(), address))
			continue
		}
		// Linux frees the port only when the last packet has arrived.
		for syscall.Bind(tcpSocket(), address) != nil {
			time.Sleep(10 * time.Millisecond)
		}
	}
}

func socketOptions(p *probe) {
	const level = syscall.SOL_SOCKET
	pair, piece := must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)), make([]byte, 2)
	must(syscall.Write(pair[1], []byte("a")))
	go func() { must(syscall.Write(pair[1], []byte("b"))) }()
	count, _, err := syscall.Recvfrom(pair[0], piece, syscall.MSG_WAITALL)
	p.see("wait for all", count, err, piece)
	p.see("a timeout", syscall.SetsockoptTimeval(pair[0], level, syscall.SO_RCVTIMEO, &syscall.Timeval{Usec: 1000}), errorOf(syscall.Read(pair[0], piece)))
	p.see("the peer", int(must(syscall.GetsockoptUcred(pair[0], level, syscall.SO_PEERCRED)).Pid) == os.Getpid())
	p.see("no option", syscall.SetsockoptInt(pair[0], level, 9999, 1), syscall.SetsockoptInt(pair[0], syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1))
	check(syscall.SetsockoptInt(pair[1], level, syscall.SO_SNDBUF, 4096))
	check(syscall.SetNonblock(pair[1], true))
	p.see("a small buffer", must(syscall.Write(pair[1], make([]byte, 200_000))) < 20_000, errorOf(syscall.Write(pair[1], piece)))

	pair = must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0))
	go func() {
		for buffer := make([]byte, 4096); must(syscall.Read(pair[0], buffer)) > 0; {
		}
	}()
	p.see("a blocking send takes all", must(syscall.SendmsgN(pair[1], make([]byte, 1<<20), nil, nil, 0)), syscall.Close(pair[1]))
}
