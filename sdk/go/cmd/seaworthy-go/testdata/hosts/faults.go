//go:build linux

package main

import (
	"io"
	"log"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"seaworthy/go/server"
)

// Programs for host faults and declarations. With the argument "mistake", some of them have one.

var hasMistake = slices.Contains(os.Args, "mistake")

func init() {
	starts["send"] = connected(receiveAll, sendAll)
	starts["keep-alive"] = connected(func(net.Conn) { select {} }, noticeDeadPeer)
	starts["lease"] = connected(serveUnderLease, sendLate)
	starts["deadline"] = connected(readWithDeadline, sendLate)
	starts["clocks"], starts["join"], starts["ranges"] = readClocks, join, syncRanges
}

// connected runs two functions on nodes 1 and 2, with a connection between them.
func connected(first, second func(net.Conn)) func(*server.Host) {
	return func(h *server.Host) {
		switch h.ID {
		case 1:
			first(must(must(net.Listen("tcp", ":80")).Accept()))
		case 2:
			time.Sleep(10 * time.Millisecond)
			second(must(net.Dial("tcp", "n1:80")))
		}
	}
}

const messageBytes = 100_000

func receiveAll(c net.Conn) {
	if count := len(must(io.ReadAll(c))); count != messageBytes {
		log.Fatal("the message has ", count, " bytes")
	}
}

// sendAll waits for the poller after each part. The mistake ignores the count.
func sendAll(c net.Conn) {
	rest := make([]byte, messageBytes)
	must(0, must(c.(*net.TCPConn).SyscallConn()).Write(func(descriptor uintptr) bool {
		rest = rest[must(syscall.Write(int(descriptor), rest)):]
		return len(rest) == 0 || hasMistake
	}))
	log.Print("it is sent: ", c.Close())
}

// The mistake sets only the idle time, and leaves the interval and the count to Linux.
func noticeDeadPeer(c net.Conn) {
	config := net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 3}
	if hasMistake {
		config.Interval, config.Count = 75*time.Second, 9
	}
	must(0, c.(*net.TCPConn).SetKeepAliveConfig(config))
	began := time.Now()
	defer time.AfterFunc(20*time.Second, func() { log.Fatal("the dead peer is not noticed") }).Stop()
	_, err := c.Read(make([]byte, 1))
	log.Print(err, " after ", time.Since(began).Round(time.Second))
}

func sendLate(c net.Conn) {
	time.Sleep(150 * time.Millisecond)
	must(c.Write([]byte{1}))
}

// The mistake leaves the end of its lease to a timer.
func serveUnderLease(c net.Conn) {
	const lease = 120 * time.Millisecond
	var isRevoked atomic.Bool
	began := time.Now()
	time.AfterFunc(lease, func() { isRevoked.Store(true) })
	must(c.Read(make([]byte, 1)))
	if isRevoked.Load() || !hasMistake && time.Since(began) >= lease {
		log.Print("it refuses")
	} else {
		log.Fatal("it serves after its lease")
	}
}

func readWithDeadline(c net.Conn) {
	must(0, c.SetReadDeadline(time.Now().Add(120*time.Millisecond)))
	if _, err := c.Read(make([]byte, 1)); err == nil {
		log.Fatal("the data has come before the timer")
	}
}

func readClocks(h *server.Host) {
	read := func(clock uintptr) time.Duration {
		var now syscall.Timespec
		syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clock, uintptr(unsafe.Pointer(&now)), 0)
		return time.Duration(now.Nano())
	}
	const realTime, monotonic = 0, 1
	began, ahead := time.Now(), read(realTime)-read(monotonic)
	h.Note("it starts at ", began.Format(time.TimeOnly))
	time.Sleep(150 * time.Millisecond)
	h.Note("monotonic ", time.Since(began), ", wall ", time.Since(began.Round(0)), ", moved by ", read(realTime)-read(monotonic)-ahead)
}

// join exits until node 1 listens.
func join(h *server.Host) {
	if h.ID == 1 {
		time.Sleep(50 * time.Millisecond)
		must(net.Listen("tcp", ":80"))
	} else if _, err := net.Dial("tcp", "n1:80"); err != nil {
		log.Fatal("it cannot join")
	}
	h.Note("has joined")
}

// syncRanges changes all pages of a file, and makes two of them durable. A later start checks those.
func syncRanges(h *server.Host) {
	const page, pages = 4096, 5
	if data, err := os.ReadFile("/data/pages"); err == nil {
		if data[page] == 0 || data[3*page] == 0 {
			log.Fatal("a synced page is lost")
		} else if hasMistake && data[0]+data[2*page]+data[4*page] != 3 {
			log.Fatal("another page is lost")
		}
		return
	}
	file := must(os.OpenFile("/data/pages", os.O_RDWR|os.O_CREATE|syscall.O_DSYNC, 0o644))
	must(file.Write(make([]byte, pages*page)))
	must(0, file.Sync())
	mapPages := func(first, count int) []byte {
		return must(syscall.Mmap(int(file.Fd()), int64(first*page), count*page, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	}
	head, tail := mapPages(0, 1), mapPages(2, 3)
	head[0], tail[0], tail[page], tail[2*page] = 1, 1, 1, 1
	must(file.WriteAt([]byte{1}, page))
	syscall.Syscall(syscall.SYS_MSYNC, uintptr(unsafe.Pointer(&tail[page])), page, syscall.MS_SYNC)
}
