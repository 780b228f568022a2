//go:build go1.27

// Package server runs an unchanged server in Seaworthy, with its own sockets, files, clients and main function. Build
// the program with `seaworthy go build`, on Linux.
//
// The program calls [Serve] with two functions: one starts the server on a [Host], and one performs an [Operation] with
// the real client. Each start of a host is a new process, in which the packages are initialized and main runs again.
// There, the packages net, os and time reach only the simulator.
package server

import (
	"fmt"
	"os"

	"seaworthy/go/seaworthy"
)

// Server says how to run a server and its clients. The struct may get more fields.
type Server struct {
	// System needs a Name, and a Guarantee unless there are Workloads. Set its Timeouts to those of the server, and list
	// the faults that the server does not claim to survive in UnsupportedFaults. For a server without replicas, set
	// ClusterSizes to []int{1}.
	System seaworthy.System

	// Workloads are the kinds of operations that Perform carries out. Without any, clients read and write a few keys.
	Workloads []Workload
	// MaxValueSize limits the values of the Workloads, in bytes. The default is 60,000. See also [OnlyNumbers].
	MaxValueSize int

	// Start starts the server of a node: at first, and after each crash. It may block or return; the node runs until it
	// exits or crashes.
	Start func(*Host)

	// Perform carries out an operation on the host of a client, in a goroutine of its own. It returns the answer, or an
	// error that wraps [ErrRefused] if the operation has certainly had no effect. After any other error, the outcome is
	// unknown.
	//
	// With linearizability, the answer to a read is the value as a string, bytes or a number, and nil or "" for no
	// value. That to a cas is a bool, and that to a write does not matter. Each [Workload] describes its further answers.
	Perform func(*Client, Operation) (answer any, err error)

	// Subscribe is for a [Log]. It calls Deliver for one entry after the other, until the context of the subscription
	// ends, or it fails. If the server has dropped the next entry, it returns [TrimmedAt].
	Subscribe func(*Client, *Subscription) error

	// ChangeMembers lets the operator add, remove and replace nodes. It carries out one step on the operator's host, and
	// returns nil if that is done, or if the server needs no such step. A step must be safe to repeat.
	ChangeMembers func(*Client, MemberChange) error

	// Assertions are names for [Always]. A sweep lists those that no run has reached.
	Assertions []string

	// OperatorCommands are what an operator may do to a node at any time, such as "compact". Each runs on the operator's
	// host, in a goroutine of its own. An error goes to the trace.
	OperatorCommands map[string]func(*Client, Node) error

	// Install comes before Start if the disk is blank. What it writes is durable at once: configuration, certificates or
	// existing data, for example with os.CopyFS from an embed.FS.
	Install func(*Host) error

	// Variables are the environment of each host, besides HOME, HOSTNAME, PATH and USER. They are set before any package
	// is initialized. A host sees no variable of the real machine.
	Variables map[string]string

	// DiskSize is how many bytes the files of a node may take. The default is 8 GiB.
	DiskSize int64
	// PosixNames makes a new name durable only with a sync of its directory. The default is what ext4 promises.
	PosixNames bool
	// Supervised says that a supervisor, such as systemd, starts a node again after it exits. A panic stays a violation.
	Supervised bool
	// SurvivesLostDisk lets a node restart with a blank disk. Install then runs again.
	SurvivesLostDisk bool
}

// Serve answers the simulator. On a host, it does not return.
func Serve(s Server) {
	switch {
	case s.System.Guarantee == "" && !s.System.NoClients && len(s.Workloads) == 0:
		exit("a Server needs Workloads, or a System with a Guarantee or with NoClients")
	case s.Start == nil:
		exit("a Server needs the function Start")
	case s.Perform == nil && !s.System.NoClients:
		exit("a Server with clients needs the function Perform")
	case s.Subscribe == nil && declareWorkloads(s.Workloads)["log"] != nil:
		exit("a Server with the workload Log needs the function Subscribe")
	}
	serve(s)
}

func exit(message string) {
	fmt.Fprintln(os.Stderr, "seaworthy:", message)
	os.Exit(2)
}
