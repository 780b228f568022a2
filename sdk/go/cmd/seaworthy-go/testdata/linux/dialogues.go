//go:build linux

package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"time"
)

// A dialogue has a program for each end of a connection. They wait for each other only through it.
type dialogue struct {
	name         string
	dial, accept func(*probe, *net.TCPConn)
}

var dialogues = []dialogue{
	{"half closed", sendAndShutDown, answerAfterEnd},
	{"bulk", sendBulk, echo},
	{"closed", writeUntilFailure, func(p *probe, c *net.TCPConn) { p.see("close", c.Close()) }},
	{"unread", sendAndRead, readOneByte},
	{"no linger", sendAndRead, resetAfterReading},
}

func dialDialogues(address string) map[string][]string {
	seen := map[string][]string{}
	for _, d := range dialogues {
		var p probe
		d.dial(&p, must(net.Dial("tcp", address)).(*net.TCPConn))
		seen[d.name+", the client"] = p.seen
	}
	return seen
}

func acceptDialogues(listener net.Listener) map[string][]string {
	seen := map[string][]string{}
	for _, d := range dialogues {
		var p probe
		d.accept(&p, must(listener.Accept()).(*net.TCPConn))
		seen[d.name+", the server"] = p.seen
	}
	return seen
}

func sendAndShutDown(p *probe, c *net.TCPConn) {
	parts := net.Buffers{[]byte("two "), []byte("parts")}
	p.see("send", must(parts.WriteTo(c)), c.CloseWrite(), errorOf(c.Write([]byte("x"))))
	p.see("the answer", must(io.ReadAll(c)), c.Close())
}

func answerAfterEnd(p *probe, c *net.TCPConn) {
	p.see("the request", must(io.ReadAll(c)), errorOf(c.Read(make([]byte, 1))), must(c.Write([]byte("answer"))), c.Close())
}

func sendBulk(p *probe, c *net.TCPConn) {
	go func() {
		must(c.Write(bytes.Repeat([]byte("0123456"), 100_000)))
		check(c.CloseWrite())
	}()
	p.see("the echo", fmt.Sprintf("%x", sha256.Sum256(must(io.ReadAll(c)))), c.Close())
}

func echo(p *probe, c *net.TCPConn) { p.see("copy", must(io.Copy(c, c)), c.Close()) }

func writeUntilFailure(p *probe, c *net.TCPConn) {
	piece := make([]byte, 1)
	p.see("the first write", errorOf(c.Read(piece)), errorOf(c.Write(piece)))
	var err error
	for ; err == nil; _, err = c.Write(piece) {
		time.Sleep(time.Millisecond)
	}
	p.see("a later one", err, errorOf(c.Read(piece)))
}

func sendAndRead(p *probe, c *net.TCPConn) {
	piece := []byte("ab")
	p.see("reset", must(c.Write(piece)), errorOf(c.Read(piece)), errorOf(c.Read(piece)), errorOf(c.Write(piece)), c.CloseWrite())
}

func readOneByte(p *probe, c *net.TCPConn) { p.see("close", must(c.Read(make([]byte, 1))), c.Close()) }

func resetAfterReading(p *probe, c *net.TCPConn) {
	p.see("close", must(io.ReadFull(c, make([]byte, 2))), c.SetLinger(0), c.Close())
}
