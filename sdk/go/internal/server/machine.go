//go:build go1.27

package server

// Machine is the kernel of a host, which has its own fields in inputs and outputs.
type Machine interface {
	// Read gets each input before its step.
	Read(line []byte) error
	// HasEvents reports whether that input needs a call of Deliver.
	HasEvents() bool
	// HoldsTimers reports whether the timers that are due must wait for the next step.
	HoldsTimers() bool
	// Deliver wakes up the goroutines that wait for the events. It runs in the bubble.
	Deliver()
	// HasPoints reports whether goroutines may be interrupted yet.
	HasPoints() bool
	// Exceed ends the run without a verdict, at a limit of the SDK. The text says how to raise that.
	Exceed(limit string)
	// Fail ends the process for a panic of the user's code. All that its step has done and printed still counts.
	Fail(text string)
	// FailInternally ends the run for a mistake of the SDK. In the bubble, none of these three returns.
	FailInternally(text string)
	// Complete adds fields to an output.
	Complete(output []byte) []byte
}

// SystemCallsMax is above the number of any system call, and below the address of any code. A scheduling point has one
// or the other.
const SystemCallsMax = 4096

// A server has one process that declares it, and one for each start of a host. In other programs, both are nil.
var (
	// Declaration is the field "server" of the answer to "hello".
	Declaration any
	// Host is set in the process of a host.
	Host Machine
)

// PointsMax is how many scheduling points a goroutine of a host may pass without waiting.
var PointsMax = 10_000_000

// Answers is the descriptor of the pipe to the simulator.
var Answers uintptr

func appendHello(b []byte, system any) []byte {
	if b = appendJSON(b, system); Declaration == nil {
		return b
	}
	return append(appendJSON(append(b[:len(b)-1], `,"server":`...), Declaration), '}')
}
