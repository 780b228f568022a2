//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"math"
	"syscall"
)

// lock is an advisory lock. The host has one process, so conflicts are between its descriptions.
type lock struct {
	owner lockOwner
	span
	isExclusive bool
}

type lockOwner struct {
	file *openFile
	// The locks of flock and those of fcntl do not see each other.
	isFlock bool
}

// ownerProcess holds the locks of F_SETLK.
var ownerProcess lockOwner

// span is the bytes from start to just before end.
type span struct{ start, end int64 }

var wholeFile = span{0, math.MaxInt64}

func (s span) overlaps(other span) bool { return s.start < other.end && other.start < s.end }

// without returns the parts before and after another span that overlaps it.
func (s span) without(other span) (parts []span) {
	if s.start < other.start {
		parts = append(parts, span{s.start, other.start})
	}
	if other.end < s.end {
		parts = append(parts, span{other.end, s.end})
	}
	return parts
}

func (n *inode) conflict(wanted lock) *lock {
	for i, held := range n.locks {
		isRival := held.owner != wanted.owner && held.owner.isFlock == wanted.owner.isFlock
		if isRival && held.overlaps(wanted.span) && (held.isExclusive || wanted.isExclusive) {
			return &n.locks[i]
		}
	}
	return nil
}

func (n *inode) lock(wanted lock, waits bool) error {
	for n.conflict(wanted) != nil {
		if !waits {
			return syscall.EAGAIN
		}
		n.unlocked.wait()
	}
	n.unlock(wanted.owner, wanted.span)
	n.locks = append(n.locks, wanted)
	return nil
}

func (n *inode) unlock(owner lockOwner, freed span) {
	var kept []lock
	for _, held := range n.locks {
		if held.owner != owner || !held.overlaps(freed) {
			kept = append(kept, held)
			continue
		}
		for _, part := range held.without(freed) {
			kept = append(kept, lock{owner, part, held.isExclusive})
		}
	}
	n.locks = kept
	n.unlocked.signal()
}

func (k *Kernel) flock(f *openFile, a arguments) (int, error) {
	owner, operation := lockOwner{f, true}, a.int(1)&^syscall.LOCK_NB
	if operation != syscall.LOCK_SH && operation != syscall.LOCK_EX && operation != syscall.LOCK_UN {
		return 0, syscall.EINVAL
	}
	// A conversion gives up the old lock first.
	if f.unlock(owner, wholeFile); operation == syscall.LOCK_UN {
		return 0, nil
	}
	return 0, f.lock(lock{owner, wholeFile, operation == syscall.LOCK_EX}, a.int(1)&syscall.LOCK_NB == 0)
}

// The commands for locks that belong to a description.
const getOwnLock, setOwnLock, awaitOwnLock = 36, 37, 38

var lockCommands = []int{syscall.F_GETLK, syscall.F_SETLK, syscall.F_SETLKW, getOwnLock, setOwnLock, awaitOwnLock}

func (k *Kernel) lockRange(f *openFile, a arguments) (int, error) {
	command, request := a.int(1), at[syscall.Flock_t](&a, 2, access(a.int(1) == syscall.F_GETLK || a.int(1) == getOwnLock))
	start, err := f.position(request.Start, int(request.Whence))
	wanted := lock{ownerProcess, span{start + min(0, request.Len), start + max(0, request.Len)}, request.Type == syscall.F_WRLCK}
	if request.Len == 0 {
		wanted.end = wholeFile.end
	}
	if getOwnLock <= command {
		wanted.owner.file = f
	}
	switch {
	case err != nil || wanted.start < 0 || request.Type < 0 || syscall.F_UNLCK < request.Type:
		return 0, syscall.EINVAL
	case command == syscall.F_GETLK || command == getOwnLock:
		k.describeConflict(f.conflict(wanted), request)
	case request.Type == syscall.F_UNLCK:
		f.unlock(wanted.owner, wanted.span)
	case wanted.isExclusive && !f.description.isWritable() || !wanted.isExclusive && !f.description.isReadable():
		return 0, syscall.EBADF
	default:
		return 0, f.lock(wanted, command == syscall.F_SETLKW || command == awaitOwnLock)
	}
	return 0, nil
}

func (k *Kernel) describeConflict(held *lock, answer *syscall.Flock_t) {
	if held == nil {
		answer.Type = syscall.F_UNLCK
		return
	}
	*answer = syscall.Flock_t{Type: syscall.F_RDLCK, Start: held.start, Pid: -1}
	if held.isExclusive {
		answer.Type = syscall.F_WRLCK
	}
	if held.end != wholeFile.end {
		answer.Len = held.end - held.start
	}
	if held.owner == ownerProcess {
		answer.Pid = int32(k.pid)
	}
}
