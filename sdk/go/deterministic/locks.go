//go:build go1.27

package deterministic

import (
	"slices"
	"time"
)

// locks knows which goroutine holds or awaits which mutex.
type locks struct {
	held, awaited []lockUse
	// For each call of Lock whose mutex has been unlocked: whether it was always by the same goroutine.
	isUnlockedByLocker map[uintptr]bool
	// Some keys of that map, by their last bits. A server unlocks too often for a look into the map.
	recorded [256]uintptr
}

type lockUse struct {
	mutex, pc uintptr
	goroutine uint64
	// Of a held mutex: how long another goroutine has waited for it.
	contended time.Duration
}

func (l *locks) await(mutex uintptr, goroutine uint64, pc uintptr) {
	l.awaited = append(l.awaited, lockUse{mutex: mutex, pc: pc, goroutine: goroutine})
}

func (l *locks) acquire(goroutine uint64) {
	i := indexOfGoroutine(l.awaited, goroutine)
	l.held = append(l.held, l.awaited[i])
	l.awaited = slices.Delete(l.awaited, i, i+1)
}

func (l *locks) release(mutex uintptr, goroutine uint64) {
	i := slices.IndexFunc(l.held, func(use lockUse) bool { return use.mutex == mutex && use.goroutine == goroutine })
	if i < 0 { // Any goroutine may unlock a mutex.
		i = indexOfMutex(l.held, mutex)
	}
	if i < 0 { // TryLock leaves no record.
		return
	}
	use := l.held[i]
	if recorded := &l.recorded[uint8(use.pc)]; mayHandOff() && (*recorded != use.pc || use.goroutine != goroutine) {
		if *recorded = use.pc; l.isUnlockedByLocker == nil {
			l.isUnlockedByLocker = map[uintptr]bool{}
		}
		if always, isKnown := l.isUnlockedByLocker[use.pc]; always || !isKnown {
			l.isUnlockedByLocker[use.pc] = use.goroutine == goroutine
		}
	}
	l.held = slices.Delete(l.held, i, i+1)
}

// needsLocker reports whether no other goroutine can be expected to unlock a held mutex.
func (l *locks) needsLocker(use lockUse) bool { return !mayHandOff() || l.isUnlockedByLocker[use.pc] }

func (l *locks) isHolder(goroutine uint64) bool { return indexOfGoroutine(l.held, goroutine) >= 0 }

// longestContended lets time pass, and returns the held mutex that has been awaited longest.
func (l *locks) longestContended(passed time.Duration) (longest lockUse) {
	for i := range l.held {
		if use := &l.held[i]; indexOfMutex(l.awaited, use.mutex) >= 0 {
			if use.contended += passed; longest.contended < use.contended {
				longest = *use
			}
		}
	}
	return longest
}

// waitsInCircle reports whether the way from a goroutine to the holder of its awaited mutex, and so on, has no end.
func (l *locks) waitsInCircle(goroutine uint64) bool {
	for range len(l.held) + 1 {
		awaited := indexOfGoroutine(l.awaited, goroutine)
		if awaited < 0 {
			return false
		}
		held := indexOfMutex(l.held, l.awaited[awaited].mutex)
		if held < 0 || !l.needsLocker(l.held[held]) {
			return false
		}
		goroutine = l.held[held].goroutine
	}
	return true
}

func indexOfGoroutine(uses []lockUse, goroutine uint64) int {
	return slices.IndexFunc(uses, func(use lockUse) bool { return use.goroutine == goroutine })
}

func indexOfMutex(uses []lockUse, mutex uintptr) int {
	return slices.IndexFunc(uses, func(use lockUse) bool { return use.mutex == mutex })
}
