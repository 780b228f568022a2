package server

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"strings"
)

const framesMax = 40

// address matches a pointer into the heap, as the package fmt prints it. It differs from run to run.
var address = regexp.MustCompile(`\b0x[0-9a-f]{9,12}\b`)

// DescribeWithStack returns the message of a panic, then the calls outside of the SDK, from the innermost on.
func DescribeWithStack(cause any) string {
	text := address.ReplaceAllString(fmt.Sprint(cause), "0x…")
	var callers [framesMax]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers[:])])
	for {
		frame, more := frames.Next()
		name := frame.Function
		if !more || strings.HasPrefix(name, "seaworthy/go/internal/server.Serve[") {
			return text
		}
		if !strings.HasPrefix(name, "seaworthy/go/") && !strings.HasPrefix(name, "runtime.") {
			text += fmt.Sprintf("\n  at %s:%d in %s", path.Base(frame.File), frame.Line, name)
		}
	}
}
