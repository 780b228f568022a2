//go:build ignore

// Two goroutines read and write a counter under separate locks.
package main

import (
	"fmt"
	"sync"
)

var (
	lock    sync.Mutex
	counter int
)

func add(done *sync.WaitGroup) {
	defer done.Done()
	lock.Lock()
	seen := counter
	lock.Unlock()
	lock.Lock()
	counter = seen + 1
	lock.Unlock()
}

func main() {
	var done sync.WaitGroup
	done.Add(2)
	go add(&done)
	go add(&done)
	done.Wait()
	fmt.Println(map[bool]string{true: "right", false: "lost"}[counter == 2])
}
