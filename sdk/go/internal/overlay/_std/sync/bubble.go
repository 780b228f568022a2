package sync

import (
	"internal/runtime/sys"
	"runtime"
	"unsafe"
)

//go:noinline
func (m *Mutex) Lock() { lockInBubble(sys.GetCallerPC(), unsafe.Pointer(m), m.lock) }

//go:noinline
func (m *Mutex) Unlock() { unlockInBubble(sys.GetCallerPC(), unsafe.Pointer(m), m.unlock) }

//go:noinline
func (rw *RWMutex) Lock() { lockInBubble(sys.GetCallerPC(), unsafe.Pointer(rw), rw.lock) }

//go:noinline
func (rw *RWMutex) Unlock() { unlockInBubble(sys.GetCallerPC(), unsafe.Pointer(rw), rw.unlock) }

//go:noinline
func (rw *RWMutex) RLock() { lockInBubble(sys.GetCallerPC(), unsafe.Pointer(rw), rw.rLock) }

//go:noinline
func (rw *RWMutex) RUnlock() { unlockInBubble(sys.GetCallerPC(), unsafe.Pointer(rw), rw.rUnlock) }

//go:noinline
func (c *Cond) Wait() {
	runtime.BubblePreempt(sys.GetCallerPC())
	c.waitUnlocked()
	if host := runtime.CurrentBubbleHost(); host != nil {
		host.Point(sys.GetCallerPC())
	}
	c.L.Lock()
}

func lockInBubble(pc uintptr, mutex unsafe.Pointer, lock func()) {
	host := runtime.CurrentBubbleHost()
	if host == nil {
		lock()
		return
	}
	host.BeforeLock(pc, uintptr(mutex))
	lock()
	host.AfterLock(pc, uintptr(mutex))
}

func unlockInBubble(pc uintptr, mutex unsafe.Pointer, unlock func()) {
	unlock()
	if host := runtime.CurrentBubbleHost(); host != nil {
		host.AfterUnlock(pc, uintptr(mutex))
	}
}
