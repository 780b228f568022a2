// A goroutine stores ten ticks per second, and panics at the sixth.
package main

import "time"

func tick(ticks []int, number int) {
	twice := 2 * number
	ticks[number] = twice
}

func main() {
	go func() {
		ticks := make([]int, 6)
		for number := 1; ; number++ {
			time.Sleep(100 * time.Millisecond)
			tick(ticks, number)
		}
	}()
	select {}
}
