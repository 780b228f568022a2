//go:build go1.27

// Package kernel is a small Linux for one start of one host. It answers the system calls of the process, and turns them
// into the calls of the protocol of servers. The simulator has TCP and the disk; the kernel has what a process can see
// without waiting: descriptors, buffers, loopback, and its own copy of the files.
//
// All of it runs in the goroutines of one bubble, and has no scheduling points. So a call is atomic until it waits for
// a [condition], and nothing here needs a lock.
//
// The process is root, on a Linux without IPv6. Other systems than Linux on amd64 and arm64 get only this file.
package kernel
