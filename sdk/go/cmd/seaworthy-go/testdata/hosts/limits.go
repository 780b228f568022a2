//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"seaworthy/go/server"
)

// onFirstNode saves the time of the other nodes.
func onFirstNode(start func(*server.Host)) func(*server.Host) {
	return func(h *server.Host) {
		if h.ID == 1 {
			start(h)
			h.Note("it is done")
		}
	}
}

func init() {
	for name, start := range map[string]func(*server.Host){
		"locks": lockOften, "counts": countFar, "goroutines": startMany, "garbage": makeGarbage, "deep": recurseDeeply,
		"polls": pollLong, "flood": flood, "much-data": fillMemory, "holes": leaveHoles, "direct": writeDirectly,
		"spin": func(*server.Host) {
			for {
			}
		},
		"endless-count": func(*server.Host) {
			for i := 0; i >= 0; i = 1 {
			}
		},
		"punch":     func(*server.Host) { _ = syscall.Fallocate(int(must(os.Create("/data/a")).Fd()), 3, 0, 4096) },
		"temporary": func(*server.Host) { _, _ = syscall.Open("/data", 0x410000|syscall.O_RDWR, 0o600) },
		"sendfile":  func(*server.Host) { _, _ = syscall.Sendfile(1, int(must(os.Create("/data/a")).Fd()), nil, 1) },
		"few-files": func(*server.Host) {
			must(0, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 3, Max: 3}))
			_, _ = os.Open("/data")
		},
	} {
		starts[name] = onFirstNode(start)
	}
}

func lockOften(*server.Host) {
	var mutex sync.Mutex
	for range 600_000 {
		mutex.Lock()
		mutex.Unlock()
	}
}

func countFar(*server.Host) {
	for i := 0; i < 300_000_000; i++ {
	}
}

func startMany(*server.Host) {
	for i := 0; i < 100_000; i++ {
		go func() {}()
	}
}

var garbage []byte

func makeGarbage(*server.Host) {
	for i := 0; i < 36_000; i++ {
		garbage = make([]byte, 64<<10)
	}
}

func recurse(depth int) byte {
	var frame [1024]byte
	if depth > 0 {
		frame[depth%len(frame)] = recurse(depth - 1)
	}
	return frame[0]
}

func recurseDeeply(*server.Host) { recurse(70_000) }

// pollLong needs between 1 and 2 million scheduling points.
func pollLong(h *server.Host) {
	var isOver atomic.Bool
	longSleeps, shortSleeps := 100*h.Settings.ElectionTimeoutMin/50, 50*100*time.Microsecond
	time.AfterFunc(longSleeps+shortSleeps, func() { isOver.Store(true) })
	for !isOver.Load() {
	}
}

func flood(*server.Host) {
	for {
		fmt.Println("again")
	}
}

func fillMemory(*server.Host) {
	for file := must(os.Create("/dev/shm/a")); ; {
		must(file.Write(bytes.Repeat([]byte("x"), 1<<20)))
	}
}

func leaveHoles(*server.Host) {
	file := must(os.Create("/data/a"))
	must(0, file.Truncate(1<<40))
	must(0, syscall.Fallocate(int(file.Fd()), 0, 1<<39, 16<<20))
	must(file.WriteAt([]byte("x"), 1<<38))
	must(0, file.Sync())
}

func writeDirectly(h *server.Host) {
	file := must(os.OpenFile("/data/a", os.O_RDWR|os.O_CREATE|syscall.O_DIRECT, 0o600))
	page := must(syscall.Mmap(-1, 0, 4096, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE))
	for _, part := range [][]byte{page[:3], page[1:513], page} {
		_, err := file.Write(part)
		h.Note(len(part), " bytes: ", err)
	}
}
