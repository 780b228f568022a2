//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// A probe lists what a program sees of Go's own library, whose network poller and signals a host replaces.
type probe struct{ seen []string }

func useLibrary() []string {
	var p probe
	for _, program := range []func(*probe){files, directories, pipes, signals, listeners, deadlines, copies, plainHTTP, secureHTTP} {
		program(&p)
	}
	return p.seen
}

// The ports and addresses differ, so an error of the network counts by its call and its cause.
func (p *probe) see(label string, values ...any) {
	for i, value := range values {
		var failure *net.OpError
		if err, ok := value.(error); ok && errors.As(err, &failure) {
			values[i] = fmt.Sprint(failure.Op, ": ", failure.Err)
		} else if bytes, ok := value.([]byte); ok {
			values[i] = fmt.Sprintf("%q", bytes)
		}
	}
	p.seen = append(p.seen, label+": "+strings.TrimSpace(fmt.Sprintln(values...)))
}

func errorOf[T any](_ T, err error) error { return err }

func write(name, text string) { check(os.WriteFile(name, []byte(text), 0o644)) }

func files(p *probe) {
	write("a", "text")
	reader := must(os.Open("a"))
	p.see("no deadline", reader.SetDeadline(time.Now()))
	p.see("copy", must(io.Copy(must(os.Create("b")), reader)), reader.Close(), reader.Close(), must(os.ReadFile("b")))
	p.see("one time", os.Chtimes("a", time.Time{}, time.Unix(1e9, 0)), must(os.Stat("a")).ModTime().Unix())
}

func directories(p *probe) {
	p.see("mkdir", os.MkdirAll("d/e/f", 0o777), os.MkdirAll("a/x", 0o777), os.Symlink("d/e", "link"), os.Remove("d"))
	write("d/file", "")
	check(filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		p.see("walk", path, entry.Type())
		return err
	}))
	d := must(os.Open("d"))
	names := append(must(d.Readdirnames(1)), must(d.Readdirnames(-1))...)
	p.see("in parts", slices.Sorted(slices.Values(names)), errorOf(d.Readdirnames(1)), must(d.Seek(0, 0)), len(must(d.ReadDir(-1))))
	root := must(os.OpenRoot("d"))
	p.see("a root", errorOf(root.Open("file")), errorOf(root.Open("../a")), errorOf(root.Create("e/new")))
	p.see("temporary", errorOf(os.CreateTemp("d", "t")), errorOf(os.MkdirTemp("d", "t")))
	p.see("a link", must(filepath.EvalSymlinks("link/f")), os.RemoveAll("link"), errorOf(os.Stat("d/e")))
	p.see("remove all", os.RemoveAll("d"), os.RemoveAll("d"), errorOf(os.Stat("d")))
}

func pipes(p *probe) {
	reader, writer, err := os.Pipe()
	check(err)
	p.see("a deadline", reader.SetReadDeadline(time.Now().Add(time.Millisecond)), errorOf(reader.Read(make([]byte, 1))), reader.SetReadDeadline(time.Time{}))
	go func() {
		must(writer.Write(make([]byte, 1<<20)))
		check(writer.Close())
	}()
	p.see("more than its buffer", len(must(io.ReadAll(reader))))
}

func signals(p *probe) {
	signal.Ignore(syscall.SIGHUP)
	p.see("ignore", signal.Ignored(syscall.SIGHUP), signal.Ignored(syscall.SIGTERM), must(os.FindProcess(os.Getpid())).Signal(syscall.SIGHUP))
}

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
	p.see("closed", listener.Close(), <-ended, errorOf(net.Listen("tcp", address)))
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

// copies has the ways in which the package net first tries writev and splice.
func copies(p *probe) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	dialed, accepted := must(net.Dial("tcp", listener.Addr().String())), must(listener.Accept())
	go func() {
		parts := net.Buffers{[]byte("two parts"), make([]byte, 700_000)}
		must(parts.WriteTo(dialed))
		check(dialed.(*net.TCPConn).CloseWrite())
	}()
	go func() {
		must(io.Copy(accepted, accepted))
		check(accepted.Close())
	}()
	echo := must(io.ReadAll(dialed))
	p.see("the echo", len(echo), echo[:10])
}
