//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"math"
	"path"
	"strings"
	"syscall"
)

// Executable is the path under which the program sees itself.
const Executable = "/usr/bin/server"

// addSystemFiles adds what programs expect of a Linux. Only empty directories are on the disk, so that no fault damages
// the rest.
func (k *Kernel) addSystemFiles() {
	if k.isBlank {
		k.isInstalling = true
		for _, name := range []string{"data", "etc", "root", "tmp"} {
			_, _ = k.create(place{directory: k.root, name: name}, syscall.S_IFDIR|0o755) // A disk of no size stays empty.
		}
		k.isInstalling = false
	}
	for _, name := range []string{"/dev", "/dev/shm", "/proc", "/proc/self"} {
		k.addSystemFile(name, syscall.S_IFDIR|0o755, "")
	}
	k.addSystemFile("/proc/self/exe", syscall.S_IFLNK|0o777, Executable)
	const memoryFormat = "MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\n"
	k.addSystemFile("/proc/meminfo", syscall.S_IFREG|0o444, fmt.Sprintf(memoryFormat, memoryBytes>>10, memoryBytes>>11))
	k.addSystemFile("/etc/hosts", syscall.S_IFREG|0o644, k.hostsFile())
	k.addSystemFile("/etc/nsswitch.conf", syscall.S_IFREG|0o644, "hosts: files\n")
	k.addSystemFile("/etc/passwd", syscall.S_IFREG|0o644, "root:x:0:0:root:/root:/bin/sh\n")
	k.addSystemFile("/etc/group", syscall.S_IFREG|0o644, "root:x:0:\n")

	readNothing := func([]byte) (int, error) { return 0, nil }
	readZeros := func(buffer []byte) (int, error) {
		clear(buffer)
		return len(buffer), nil
	}
	mixIn := func([]byte) {}
	k.addDevice("null", readNothing, nil)
	k.addDevice("zero", readZeros, nil)
	k.addDevice("random", readRandom, mixIn)
	k.addDevice("urandom", readRandom, mixIn)
	k.addDevice("stdin", readNothing, nil)
	k.addDevice("stdout", readNothing, k.print)
	k.addDevice("stderr", readNothing, k.print)
}

// addSystemFile returns nil if the disk has a file of that name, or lacks its directory.
func (k *Kernel) addSystemFile(name string, mode uint32, text string) *inode {
	p, err := k.resolve(k.root, name, false)
	if err != nil || p.inode != nil {
		return nil
	}
	n := k.createVolatile(p, mode)
	n.writeAt([]byte(text), 0, math.MaxInt64)
	k.account(n, usage{})
	return n
}

func (k *Kernel) hostsFile() string {
	text := []byte("127.0.0.1 localhost\n")
	add := func(host int) { text = fmt.Appendf(text, "%s %s\n", IP(host), Name(host)) }
	for _, node := range k.nodes {
		add(node)
	}
	for host := Operator; host <= max(k.id, Operator+namedClients); host++ {
		add(host)
	}
	return string(text)
}

const namedClients = 32

// device is a file in /dev.
type device struct {
	inode    *inode
	source   func([]byte) (int, error)
	sink     func([]byte) // nil if a write does not even look at its data.
	isStream bool
}

func (k *Kernel) addDevice(name string, source func([]byte) (int, error), sink func([]byte)) {
	if n := k.addSystemFile(path.Join("/dev", name), syscall.S_IFCHR|0o666, ""); n != nil {
		n.device = device{n, source, sink, strings.HasPrefix(name, "std")}
	}
}

func (d device) read(buffer []byte, _ bool) (int, error) { return d.source(buffer) }

func (d device) write(data []byte) (int, error) {
	d.sink(data)
	return len(data), nil
}

func (d device) stat(s *syscall.Stat_t) { d.inode.stat(s) }

func (device) close() {}
