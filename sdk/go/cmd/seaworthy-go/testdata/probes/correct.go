package main

import (
	"bytes"
	"context"
	cryptorand "crypto/rand"
	"encoding/gob"
	"flag"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"log"
	oldrand "math/rand"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

func init() {
	probes["repeats"], probes["variables"], probes["crash"], probes["work"] = repeats, variables, crash, work
}

// repeats writes a checksum of all that differs between two runs of ordinary Go.
func repeats(p *probe) {
	var sum uint32
	see := func(values ...any) { sum = crc32.Update(sum, crc32.IEEETable, fmt.Append(nil, values...)) }
	three := make([]byte, 3)
	oldrand.Read(three)
	see(three, oldrand.Int(), rand.Int(), cryptorand.Text(), maphash.String(maphash.MakeSeed(), "a"), time.Now())
	var concurrent sync.Map
	onStack := map[int]bool{}
	for i := range 30 {
		onStack[i] = true
		concurrent.Store(i, i)
	}
	for key := range onStack {
		see(key)
	}
	for key := range concurrent.Range {
		see(key)
	}
	var encoded bytes.Buffer
	values := []any{struct{ A int }{1}, struct{ B int }{2}}
	see(gob.NewEncoder(&encoded).Encode(values[p.ID%2]), encoded.Bytes())

	var group sync.WaitGroup
	condition, turn := sync.NewCond(new(sync.Mutex)), 0
	ended, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	for i := range 300 { // More than the run queue of the ordinary scheduler holds.
		group.Add(1)
		go func() {
			defer group.Done()
			runtime.Gosched()
			select {
			case <-ended.Done():
				see(i)
			case <-time.After(time.Millisecond):
				see(-i)
			}
			condition.L.Lock()
			defer condition.L.Unlock()
			for turn++; turn < 300; {
				condition.Wait()
			}
			condition.Broadcast()
			see(i)
		}()
	}
	group.Wait()
	p.Write("sum", sum)
}

type box struct{ numbers []int }

var (
	number      = 7
	pointer     = &box{[]int{7}}
	boxed   any = box{[]int{7}}
	table       = map[int]int{0: 7}
	option      = flag.Int("option", 7, "")
	channel     = make(chan int)
	mutex   sync.Mutex
	group   sync.WaitGroup
)

func variables(p *probe) {
	id := int(p.ID)
	all := []*int{&number, &pointer.numbers[0], &boxed.(box).numbers[0], option}
	for _, variable := range all {
		*variable += id
	}
	table[0] += id
	log.SetPrefix(log.Prefix() + "n")
	for range 2 {
		group.Add(1)
		go func() {
			defer group.Done()
			mutex.Lock()
			defer mutex.Unlock()
			all = append(all, &[]int{<-channel}[0])
		}()
		p.After(10*time.Millisecond, func() { channel <- table[0] })
	}
	group.Wait()
	for i, variable := range all {
		if *variable != 7+id || log.Prefix() != "n" {
			log.Panicf("variable %d is %d", i, *variable)
		}
	}
	fmt.Println("all variables are its own")
}

// crash fails if the goroutines of earlier starts and runs are still there, or have run their deferred calls.
func crash(*probe) {
	if runtime.NumGoroutine() > 16*3*11+10 {
		panic("goroutines leak")
	}
	for range 10 {
		go func() {
			defer panic("a deferred call runs")
			<-channel
		}()
	}
}

// work is busy, but ends.
func work(*probe) {
	var isDone atomic.Bool
	time.AfterFunc(10*time.Millisecond, func() { isDone.Store(true) })
	for !isDone.Load() {
	}
	for i := 0; i < 50_000; i++ {
		mutex.Lock()
		number++
		mutex.Unlock()
	}
	fmt.Println("the work is done")
}
