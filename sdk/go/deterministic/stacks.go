//go:build go1.27

package deterministic

import (
	"cmp"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"seaworthy/go/internal/server"
)

// Reports have neither addresses nor ids of goroutines, which differ between processes.

const framesMax, stacksMax = 10, 12

func frameAt(pc uintptr) runtime.Frame {
	frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	return frame
}

// origin says whose code is at an address.
type origin struct {
	pc    uintptr
	isOwn bool
	// It is in a standard package that ranges over a map for its caller.
	isIterator bool
}

// The start of these paths can differ within a program: Go's cache keeps that of the installation which has compiled a file.
var iteratorFolders = []string{"/src/maps", "/src/slices", "/src/sync", "/src/internal/sync"}

// origins is a cache. A map would take much of the time of a scheduling point.
var origins [4093]origin

func originOf(pc uintptr) origin {
	entry := &origins[pc%uintptr(len(origins))]
	if entry.pc != pc {
		folder := path.Dir(frameAt(pc).File)
		entry.pc, entry.isOwn = pc, slices.Contains(ownFolders(), folder)
		entry.isIterator = !entry.isOwn && slices.ContainsFunc(iteratorFolders, func(end string) bool { return strings.HasSuffix(folder, end) })
	}
	return *entry
}

func isOwnCode(pc uintptr) bool { return originOf(pc).isOwn }

// ownCaller returns the address in the user's code for which a caller at pc ranges over a map, or 0 for a library.
func ownCaller(pc uintptr) uintptr {
	if originOf(pc).isIterator {
		var stack [32]uintptr
		callers := stack[:runtime.Callers(0, stack[:])]
		for _, caller := range callers[slices.Index(callers, pc)+1:] {
			if pc = caller; !originOf(pc).isIterator {
				break
			}
		}
	}
	if !isOwnCode(pc) {
		return 0
	}
	return pc
}

// places is a cache.
var places = map[uintptr]string{}

func placeOf(pc uintptr) string {
	if pc < server.SystemCallsMax {
		frame, callee := server.UserFrame()
		return server.DescribeFrame(frame) + ", before " + callee
	}
	if places[pc] == "" {
		places[pc] = server.DescribeFrame(frameAt(pc))
	}
	return places[pc]
}

// describeStack has a line for each call outside of the standard library and the SDK, and one for the go statement.
func describeStack(stack []uintptr) (text string) {
	frames := runtime.CallersFrames(stack[:len(stack)-1])
	for count, more := 0, true; more && count < framesMax; {
		var frame runtime.Frame
		if frame, more = frames.Next(); server.IsUserFrame(frame) {
			text += "\n  at " + server.DescribeFrame(frame)
			count++
		}
	}
	if start := frameAt(stack[len(stack)-1]); server.IsUserFrame(start) {
		text += "\n  started at " + server.DescribeFrame(start)
	}
	return text
}

type goroutine struct {
	id           uint64
	state, stack string
}

func (h *host) goroutines() (all []goroutine) {
	h.group.Goroutines(func(id uint64, waitsFor string, stack []uintptr) {
		state := cmp.Or(strings.TrimSuffix(waitsFor, " (durable)"), "ready")
		for _, use := range h.held {
			if use.goroutine == id && server.IsUserFrame(frameAt(use.pc)) {
				state += ", holds the mutex locked at " + placeOf(use.pc)
			}
		}
		all = append(all, goroutine{id, state, describeStack(stack)})
	})
	slices.SortFunc(all, func(a, b goroutine) int { return cmp.Compare(a.id, b.id) })
	return all
}

// describeGoroutines shows equal goroutines once, and those that hold a mutex or wait for one first.
func (h *host) describeGoroutines(all []goroutine) string {
	var stacks []string
	counts := map[string]int{}
	rank := func(g goroutine) int {
		return slices.Index([]bool{h.isHolder(g.id), indexOfGoroutine(h.awaited, g.id) >= 0, true}, true)
	}
	slices.SortStableFunc(all, func(a, b goroutine) int { return rank(a) - rank(b) })
	for _, g := range all {
		stack := " [" + g.state + "]" + g.stack
		if counts[stack]++; counts[stack] == 1 && g.stack != "" {
			stacks = append(stacks, stack)
		}
	}
	var text strings.Builder
	for i, stack := range stacks {
		switch {
		case i == stacksMax:
			return fmt.Sprintf("%s\nand %d other stacks", &text, len(stacks)-i)
		case counts[stack] == 1:
			text.WriteString("\na goroutine" + stack)
		default:
			fmt.Fprintf(&text, "\n%d goroutines%s", counts[stack], stack)
		}
	}
	return text.String()
}

func (h *host) describeFailure(culprit uint64, cause string) string {
	all := h.goroutines()
	i := slices.IndexFunc(all, func(g goroutine) bool { return g.id == culprit })
	text := cmp.Or(cause, h.failure) + all[i].stack
	if h.showsAllStacks {
		text += h.describeGoroutines(slices.Delete(all, i, i+1))
	}
	if h.interleaver != nil {
		for _, note := range h.interleaver.step.notes {
			text += "\nbefore, in this step: " + note
		}
	}
	if h.mapOrder != nil && len(h.mapOrder.places) > 0 {
		text += "\nbefore, in this step: " + h.mapOrder.takeNote()
	}
	return text
}
