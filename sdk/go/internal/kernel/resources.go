//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"syscall"
)

// The calls of this file have the resource limits of the process.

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
