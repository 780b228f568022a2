//go:build linux

package main

import (
	"crypto/sha256"
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
	"unique"
	"weak"

	"seaworthy/go/server"
)

// What libraries do when they are initialized.
var (
	startTime = time.Now()
	random    = rand.New(rand.NewSource(time.Now().UnixNano() + rand.Int63()))
	ticks     = make(chan time.Time)
	pool      = sync.Pool{New: func() any { return new([64 << 10]byte) }}
)

func init() {
	go func() {
		for tick := range time.Tick(100 * time.Millisecond) {
			ticks <- tick
		}
	}()
}

// repeats sleeps for a hash of all that differs between two ordinary runs. It makes enough garbage for some collections.
func repeats(h *server.Host) {
	seen, samples := sha256.New(), []metrics.Sample{}
	for _, description := range metrics.All() {
		samples = append(samples, metrics.Sample{Name: description.Name})
	}
	first := weak.Make(new([100]byte))
	for tick := range ticks {
		byAddress := map[*int]int{}
		for i := range 100 {
			byAddress[new(int)] = i
			runtime.SetFinalizer(new([40 << 10]byte), func(*[40 << 10]byte) { random.Int() })
		}
		for address, i := range byAddress {
			fmt.Fprint(seen, address, i)
		}
		var memory runtime.MemStats
		runtime.ReadMemStats(&memory)
		metrics.Read(samples)
		for _, sample := range samples {
			if sample.Value.Kind() != metrics.KindFloat64Histogram {
				fmt.Fprint(seen, sample)
			}
		}
		pooled, stacks := pool.Get(), make([]byte, 1<<16)
		fmt.Fprintf(seen, "%p", pooled)
		pool.Put(pooled)
		fmt.Fprint(seen, startTime, tick, random.Int(), os.Getpid(), runtime.NumCPU(), runtime.NumGoroutine(), memory,
			unique.Make(tick.String()), first.Value() == nil, debug.Stack(), stacks[:runtime.Stack(stacks, true)])
		fmt.Println("a line that is kept only in a trace:", seen.Sum(nil))
		h.Note("after ", memory.NumGC, " collections")
		// The fingerprint of a run has the times of its steps.
		time.Sleep(time.Duration(seen.Sum(nil)[0]) * time.Microsecond)
	}
}

// passManyPoints has one rare scheduling point, late in each step.
func passManyPoints(*server.Host) {
	var frequent, rare sync.Mutex
	for range ticks {
		for range 500 {
			frequent.Lock()
			frequent.Unlock()
		}
		before := time.Now()
		rare.Lock()
		if time.Since(before) > 0 {
			panic("the rare point has stalled")
		}
		rare.Unlock()
	}
}
