//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"syscall"
	"time"
)

// clocks has what the clock of the bubble lacks. That is the monotonic one.
type clocks struct {
	wallOffset time.Duration
	// In the first step after a pause, the events may come before the timers that are due.
	holdsTimers bool
}

// readClocks comes before any goroutine runs in the step.
func (k *Kernel) readClocks() {
	if k.holdsTimers = false; k.id == 0 {
		k.wallOffset = time.Duration(k.input.Host.WallOffset) * time.Microsecond
	}
	for i := range k.input.Events {
		switch e := &k.input.Events[i]; e.Type {
		case "wall_clock":
			k.wallOffset = time.Duration(e.Offset) * time.Microsecond
		case "late_timers":
			k.holdsTimers = true
		}
	}
	setClocks(k.clocks)
}

// HoldsTimers implements server.Machine.
func (k *Kernel) HoldsTimers() bool { return k.holdsTimers }

func (k *Kernel) gettimeofday(a arguments) (int, error) {
	if !a.isNil(0) {
		*at[syscall.Timeval](&a, 0, stores) = syscall.NsecToTimeval(time.Now().UnixNano())
	}
	if !a.isNil(1) {
		*at[[2]int32](&a, 1, stores) = [2]int32{} // The time zone.
	}
	return 0, nil
}

// The machine has booted 41 minutes before the clock of a run begins.
var bootTime = time.Unix(1_913_050_000, 0)

func (k *Kernel) uptime() time.Duration { return time.Since(bootTime) - k.wallOffset }

func (k *Kernel) clockGettime(a arguments) (int, error) {
	const realTime, monotonic, processTime, threadTime, raw, coarseRealTime, coarse, sinceBoot, atomicTime = 0, 1, 2, 3, 4, 5, 6, 7, 11
	var now int64
	switch a.int(0) {
	case realTime, coarseRealTime, atomicTime:
		now = time.Now().UnixNano()
	case monotonic, raw, coarse, sinceBoot:
		now = int64(k.uptime())
	case processTime, threadTime: // Computing takes no time.
	default:
		return 0, syscall.EINVAL
	}
	*at[syscall.Timespec](&a, 1, stores) = syscall.NsecToTimespec(now)
	return 0, nil
}

func (k *Kernel) nanosleep(a arguments) (int, error) {
	const secondsMax = 1 << 32 // A time.Duration holds them.
	length := *at[syscall.Timespec](&a, 0, loads)
	if length.Sec < 0 || length.Nsec < 0 || int64(time.Second) <= length.Nsec {
		return 0, syscall.EINVAL
	}
	length.Sec = min(length.Sec, secondsMax)
	time.Sleep(time.Duration(length.Nano()))
	return 0, nil
}
