//go:build linux

package main

import (
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
	"unsafe"
)

func pipes(p *probe) {
	reader, writer, err := os.Pipe()
	check(err)
	p.see("a deadline", reader.SetReadDeadline(time.Now().Add(time.Millisecond)), errorOf(reader.Read(make([]byte, 1))), reader.SetReadDeadline(time.Time{}))
	p.see("no file", must(reader.Stat()).Mode(), errorOf(reader.Seek(0, 0)), writer.Sync(), errorOf(reader.WriteString("x")))
	go func() {
		must(writer.Write(make([]byte, 1<<20)))
		check(writer.Close())
	}()
	p.see("more than its buffer", len(must(io.ReadAll(reader))))

	reader, writer, err = os.Pipe()
	check(err)
	p.see("no reader", must(writer.WriteString("unread")), reader.Close(), errorOf(writer.WriteString("x")))

	var ends [2]int
	check(syscall.Pipe(ends[:]))
	go func() { must(syscall.Write(ends[1], []byte("late"))) }()
	p.see("blocking", must(syscall.Read(ends[0], make([]byte, 9))))
}

func signals(p *probe) {
	received := make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGTERM)
	p.see("notify", must(os.FindProcess(os.Getpid())).Signal(syscall.SIGTERM), <-received)
	signal.Stop(received)
	signal.Ignore(syscall.SIGHUP)
	p.see("ignore", signal.Ignored(syscall.SIGHUP), signal.Ignored(syscall.SIGTERM), syscall.Kill(os.Getpid(), syscall.SIGHUP))
	ignoring := [4]uintptr{1}
	_, _, errno := syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(syscall.SIGINT), uintptr(unsafe.Pointer(&ignoring)), 0, 8, 0, 0)
	p.see("ignore by a system call", errno == 0, syscall.Kill(os.Getpid(), syscall.SIGINT))
}
