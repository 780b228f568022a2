//go:build go1.27

package server

import "fmt"

var (
	// It is nil outside of a host.
	assert  func(name string, holds bool, text string)
	hasHeld = map[string]bool{}
)

// Always states an assertion: the run fails unless it holds. The name is one line of up to 100 bytes, by which a sweep
// tells failures apart. The report shows the text, which is formatted as fmt.Sprint does.
//
// Any goroutine of a node, a client or the operator may call it. Outside of the simulator, it does nothing.
func Always(name string, holds bool, text ...any) {
	switch {
	case assert == nil:
	case !holds:
		assert(name, false, fmt.Sprint(text...))
	case !hasHeld[name]:
		hasHeld[name] = true
		assert(name, true, "")
	}
}
