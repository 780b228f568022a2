//go:build go1.27

package server

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
)

// In a host, a panic or a fatal error that comes from the SDK is a mistake of the SDK. It is reported as an internal
// error, and not as a violation.

const modulePrefix = "seaworthy/go/"

// Blame panics for a failure of the user's program that the SDK has found.
func Blame(text string) { panic(text) }

// CatchMistake is deferred where the user's goroutines enter the SDK, which could recover from its panic otherwise.
func CatchMistake() {
	if Host == nil {
		return
	}
	if cause := recover(); cause != nil {
		Host.FailInternally(DescribeMistake(cause))
	}
}

func isOfSDK(frame runtime.Frame) bool { return strings.HasPrefix(frame.Function, modulePrefix) }

// isOfInterface reports whether a call is in a package that handles the user's values.
func isOfInterface(frame runtime.Frame) bool {
	return strings.HasPrefix(frame.Function, modulePrefix+"server.") || strings.HasPrefix(frame.Function, modulePrefix+"seaworthy.")
}

func framesOf(stack []uintptr) (all []runtime.Frame) {
	for frames, more := runtime.CallersFrames(stack), len(stack) > 0; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		all = append(all, frame)
	}
	return all
}

func skip(frames []runtime.Frame, holds func(runtime.Frame) bool) []runtime.Frame {
	for len(frames) > 0 && holds(frames[0]) {
		frames = frames[1:]
	}
	return frames
}

// failedFrames returns the stack of the failure that the caller handles, from the innermost call outside of the runtime.
func failedFrames() []runtime.Frame {
	var stack [framesMax]uintptr
	frames := skip(framesOf(stack[:runtime.Callers(1, stack[:])]), isOfSDK)
	return skip(frames, func(frame runtime.Frame) bool {
		return strings.HasPrefix(frame.Function, "runtime.") || strings.HasPrefix(frame.Function, "internal/runtime/")
	})
}

// IsMistake is called in the bubble of a host, on the stack of a panic or a fatal error.
func IsMistake(cause any) bool {
	failed := failedFrames()
	frames := skip(failed, func(frame runtime.Frame) bool { return !isOfSDK(frame) && !IsUserFrame(frame) })
	if len(frames) == 0 || !isOfSDK(frames[0]) || frames[0].Function == modulePrefix+"internal/server.Blame" {
		return false
	} else if !isOfInterface(frames[0]) {
		return true
	}
	failure, isOfRuntime := cause.(runtime.Error)
	callers := skip(frames, isOfInterface)
	switch {
	case len(frames) < len(failed): // The standard library has failed on a value or a function of the user.
		return false
	case !isOfRuntime: // The package seaworthy refuses wrong arguments in this way.
		return !strings.HasPrefix(frames[0].Function, modulePrefix+"seaworthy.")
	}
	hasNilArgument := len(callers) > 0 && IsUserFrame(callers[0]) && strings.Contains(failure.Error(), "nil pointer")
	return !hasNilArgument
}

// DescribeMistake is called on the stack of a panic or a fatal error. It shows all calls.
func DescribeMistake(cause any) string { return describeAll(fmt.Sprint(cause), failedFrames()) }

// DescribeEndlessRecursion returns "" unless the stack that has overflowed is mostly of the SDK.
func DescribeEndlessRecursion(stack []uintptr) string {
	frames := framesOf(stack)
	if slices.ContainsFunc(frames, IsUserFrame) || !slices.ContainsFunc(frames[len(frames)/2:], isOfSDK) {
		return ""
	}
	return describeAll("stack overflow", frames)
}

func describeAll(message string, frames []runtime.Frame) string {
	text := WithoutAddresses(message)
	for _, frame := range frames {
		text += "\n  at " + DescribeFrame(frame)
	}
	return text
}
