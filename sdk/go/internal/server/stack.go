//go:build go1.27

package server

import (
	"fmt"
	"path"
	"reflect"
	"regexp"
	"runtime"
	"strings"
)

const framesMax = 40

// address matches a pointer into the heap, as the package fmt prints it. It differs from run to run.
var address = regexp.MustCompile(`\b0x[0-9a-f]{9,12}\b`)

// WithoutAddresses hides them in the text of a failure.
func WithoutAddresses(text string) string { return address.ReplaceAllString(text, "0x…") }

// DescribeWithStack returns the message of a panic, then the calls outside of the SDK, from the innermost on.
func DescribeWithStack(cause any) string {
	text := WithoutAddresses(fmt.Sprint(cause))
	var callers [framesMax]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers[:])])
	for {
		frame, more := frames.Next()
		name := frame.Function
		if !more || strings.HasPrefix(name, "seaworthy/go/internal/server.Serve[") {
			return text
		}
		if !isOfSDK(frame) && !strings.HasPrefix(name, "runtime.") {
			text += fmt.Sprintf("\n  at %s:%d in %s", path.Base(frame.File), frame.Line, name)
		}
	}
}

// StandardFolder has the source of the standard library. It ends with a slash.
var StandardFolder = func() string {
	pc := reflect.ValueOf(runtime.GC).Pointer()
	file, _ := runtime.FuncForPC(pc).FileLine(pc)
	return path.Dir(path.Dir(file)) + "/"
}()

// IsUserFrame reports whether a call is outside of the standard library and the SDK.
func IsUserFrame(frame runtime.Frame) bool {
	return frame.File != "" && !strings.HasPrefix(frame.File, StandardFolder) && !isOfSDK(frame)
}

// DescribeFrame has neither folders nor addresses, which differ between machines.
func DescribeFrame(frame runtime.Frame) string {
	return fmt.Sprintf("%s:%d in %s", path.Base(frame.File), frame.Line, path.Base(frame.Function))
}

// UserFrame returns the innermost call of the user's code or a library on the way to a system call, and the name of
// the function that it calls. In a goroutine of the standard library, it returns the outermost call.
func UserFrame() (frame runtime.Frame, callee string) {
	var callers [framesMax]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers[:])])
	for {
		next, more := frames.Next()
		if next.Function == "runtime.goexit" {
			return frame, callee
		}
		frame, callee = next, path.Base(frame.Function)
		if !more || IsUserFrame(frame) && !strings.Contains(frame.Function, "golang.org/x/sys/") {
			return frame, callee
		}
	}
}
