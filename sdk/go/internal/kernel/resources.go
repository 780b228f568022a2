//go:build go1.24 && linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"syscall"
	"time"
)

// The calls of this file have the resource limits and the clocks of the process.

const resourceCount, unlimited = 16, ^uint64(0)

func (k *Kernel) resetResourceLimits() {
	for i := range k.resourceLimits {
		k.resourceLimits[i] = syscall.Rlimit{Cur: unlimited, Max: unlimited}
	}
	k.resourceLimits[syscall.RLIMIT_NOFILE] = syscall.Rlimit{Cur: descriptorsMax, Max: descriptorsMax}
}

// checkResource ends the run where Linux would enforce a limit that the program has set.
func (k *Kernel) checkResource(resource int, name string, amount int64) {
	if k.resourceLimits[resource].Cur < uint64(amount) {
		k.Unsupported(fmt.Sprintf("the error for more than its %s", name))
	}
}

func (k *Kernel) getrlimit(a arguments) (int, error) {
	if resourceCount <= uint32(a.int(0)) {
		return 0, syscall.EINVAL
	}
	*at[syscall.Rlimit](&a, 1, stores) = k.resourceLimits[a.int(0)]
	return 0, nil
}

func (k *Kernel) setrlimit(a arguments) (int, error) {
	return 0, k.changeResourceLimit(a.int(0), *at[syscall.Rlimit](&a, 1, loads))
}

func (k *Kernel) changeResourceLimit(resource int, limit syscall.Rlimit) error {
	if resourceCount <= uint32(resource) || limit.Max < limit.Cur {
		return syscall.EINVAL
	} else if resource == syscall.RLIMIT_NOFILE && descriptorsMax < limit.Max {
		return syscall.EPERM
	}
	k.resourceLimits[resource] = limit
	return nil
}

func (k *Kernel) prlimit(a arguments) (int, error) {
	if a.int(0) != 0 && a.int(0) != k.pid {
		return 0, syscall.ESRCH
	} else if resourceCount <= uint32(a.int(1)) {
		return 0, syscall.EINVAL
	}
	previous := k.resourceLimits[a.int(1)]
	if !a.isNil(2) {
		if err := k.changeResourceLimit(a.int(1), *at[syscall.Rlimit](&a, 2, loads)); err != nil {
			return 0, err
		}
	}
	if !a.isNil(3) {
		*at[syscall.Rlimit](&a, 3, stores) = previous
	}
	return 0, nil
}

func (k *Kernel) getrusage(a arguments) (int, error) {
	if a.int(0) < syscall.RUSAGE_CHILDREN || syscall.RUSAGE_THREAD < a.int(0) {
		return 0, syscall.EINVAL
	}
	*at[syscall.Rusage](&a, 1, stores) = syscall.Rusage{}
	return 0, nil
}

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

func (k *Kernel) clockGettime(a arguments) (int, error) {
	const realTime, monotonic, processTime, threadTime, raw, coarseRealTime, coarse, sinceBoot, atomicTime = 0, 1, 2, 3, 4, 5, 6, 7, 11
	var now int64
	switch a.int(0) {
	case realTime, coarseRealTime, atomicTime:
		now = time.Now().UnixNano()
	case monotonic, raw, coarse, sinceBoot:
		now = int64(time.Since(bootTime))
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
