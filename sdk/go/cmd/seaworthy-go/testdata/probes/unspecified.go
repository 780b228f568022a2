package main

import (
	"bytes"
	"context"
	"encoding/gob"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	_ "unsafe" // For go:linkname.
)

var letters = map[string]int{"a": 1, "b": 2, "c": 3}

// Each node must get the same text, which the order of a map spoils.
var orders = map[string]func() string{
	"range": func() (text string) {
		for key := range letters {
			text += key
		}
		return text
	},
	"large": func() string {
		numbers := map[int]bool{}
		for i := range 2000 {
			numbers[i] = true
		}
		return fmt.Sprint(slices.Collect(maps.Keys(numbers))[0])
	},
	"sync": func() (text string) {
		var concurrent sync.Map
		for key := range 3 {
			concurrent.Store(key, true)
		}
		for key := range concurrent.Range {
			text += fmt.Sprint(key)
		}
		return text
	},
	"library": func() string {
		var encoded bytes.Buffer
		gob.NewEncoder(&encoded).Encode(letters)
		return fmt.Sprintf("%x", &encoded)
	},
}

var (
	word       int32
	typed      atomic.Int64
	address    atomic.Pointer[int]
	anything   atomic.Value
	concurrent sync.Map
)

// Each reports whether no other goroutine has come between its two operations.
var checksThenActs = map[string]func() bool{
	"function": func() bool { old := atomic.LoadInt32(&word); return atomic.AddInt32(&word, 1) == old+1 },
	"method":   func() bool { return typed.Load()+1 == typed.Add(1) },
	"pointer":  func() bool { return address.CompareAndSwap(address.Load(), new(int)) },
	"value":    func() bool { return anything.CompareAndSwap(anything.Load(), new(int)) },
	"sync": func() bool {
		old, _ := concurrent.Load(0)
		last, _ := concurrent.Swap(0, new(int))
		return old == last
	},
	"context": func() bool {
		work, cancel := context.WithTimeout(context.Background(), time.Millisecond)
		defer cancel()
		return work.Err() == nil
	},
}

func init() {
	for name, order := range orders {
		probes["order-"+name] = func(p *probe) {
			for range letters { // Its order does not matter.
			}
			p.Fact("the order", order())
		}
	}
	probes["order-later"] = func(p *probe) {
		time.Sleep(100 * time.Millisecond)
		text := orders["range"]()
		for range 20 {
			time.Sleep(10 * time.Millisecond)
			orders["sync"]()
		}
		p.Fact("the order", text)
	}
	for name, isAlone := range checksThenActs {
		probes["preempt-"+name] = func(p *probe) {
			p.exchange(func() {
				if !isAlone() {
					panic("it was interrupted")
				}
			})
		}
	}
	probes["harmless"], probes["hand-off"], probes["mixed-race"] = harmless, handOff, mixedRace
}

//go:linkname fastrand runtime.fastrand
func fastrand() uint32

func harmless(*probe) {
	if _, err := net.ResolveTCPAddr("tcp", "127.0.0.1:80"); err != nil {
		panic(err)
	} else if fastrand() == fastrand() {
		panic("fastrand is not random")
	} else if time.Now().Year() != 2030 {
		panic(time.Now())
	}
}

// handOff waits for a mutex that it has locked itself, for longer than an election timeout.
func handOff(*probe) {
	for {
		mutex.Lock()
		time.AfterFunc(400*time.Millisecond, mutex.Unlock)
	}
}

// mixedRace has the mistake of lockRace, between atomics and ranges whose number depends on the order of a map.
func mixedRace(p *probe) {
	p.exchange(func() {
		if typed.Add(1)%3 != 0 {
			return
		}
		for key := range letters {
			if concurrent.Store(key, true); key == "a" {
				break
			}
			mutex.Lock()
			mutex.Unlock()
		}
		mutex.Lock()
		seen := number
		mutex.Unlock()
		atomic.AddInt32(&word, 1)
		mutex.Lock()
		defer mutex.Unlock()
		if number++; number != seen+1 {
			panic("an update is lost")
		}
	})
}
