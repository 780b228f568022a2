package main

import (
	"log"
	"maps"
	"net"
	"os"
	"sync"
)

func init() {
	maps.Copy(probes, map[string]func(*probe){
		"lock-race": lockRace, "channel-race": channelRace, "lock-order": lockOrder, "send-under-lock": sendUnderLock,
		"no-unlock":   func(p *probe) { p.exchange(func() { mutex.Lock() }) },
		"no-receiver": func(p *probe) { p.exchange(func() { channel <- 1 }) },
		"spin":        spin, "ping-pong": pingPong, "recursion": recursion,
		"panic":  func(*probe) { pointer.numbers[1]++ },
		"unlock": func(*probe) { mutex.Unlock() },
		"fatal":  func(*probe) { log.Fatal("giving up") },
		"file":   func(*probe) { os.WriteFile("state.txt", nil, 0o644) },
		"folder": func(*probe) { os.Mkdir("state", 0o755) },
		"socket": func(*probe) { net.Listen("tcp", "127.0.0.1:0") },
	})
}

func lockRace(p *probe) {
	p.exchange(func() {
		mutex.Lock()
		seen := number
		mutex.Unlock()
		mutex.Lock()
		defer mutex.Unlock()
		if number++; number != seen+1 {
			panic("an update is lost")
		}
	})
}

func channelRace(p *probe) {
	p.exchange(func() {
		results := make(chan int, 2)
		go func() { results <- 1 }()
		go func() { results <- 2 }()
		if <-results != 1 {
			panic("the second is first")
		}
	})
}

func lockOrder(p *probe) {
	first, second := new(sync.Mutex), new(sync.Mutex)
	p.exchange(func() {
		a, b := first, second
		first, second = b, a
		a.Lock()
		b.Lock()
		b.Unlock()
		a.Unlock()
	})
}

func sendUnderLock(*probe) {
	mutex.Lock()
	go func() {
		mutex.Lock()
		<-channel
	}()
	channel <- 1
}

func spin(p *probe) {
	for p.ID == 2 {
	}
}

func pingPong(p *probe) {
	go func() {
		for range channel {
		}
	}()
	for p.ID == 2 {
		channel <- 1
	}
}

func recursion(p *probe) { recursion(p) }
