//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"syscall"
)

// Kernel is the state of a host. The zero value is ready for the input "start".
type Kernel struct {
	// Operate gets the operator's commands. It must not block.
	Operate func(command string, to int)
	// ChangeMembers gets the operator's steps. It must not block.
	ChangeMembers func(MemberChange)

	id       int
	nodes    []int
	isBooted bool
	limits   limits
	faults   faults

	input       input
	output      output
	descriptors []*descriptor
	process
	clocks
	disk
	memory
	network
}

// MemberChange is the event "change_members".
type MemberChange struct {
	ID       uint64
	Step     string
	Node, To int
	Members  []int
}

// faults are the host faults of the scenario that concern the kernel.
type faults struct{ shortWrite, refusedDatagram, keepAliveProbes bool }

// Boot sets the host up from the input "start". The next system call in the bubble comes here.
func (k *Kernel) Boot() {
	k.id, k.nodes, k.output.keepsLog = k.input.Node, k.input.Nodes, k.input.Host.KeepsLog
	k.network = network{window: k.input.Host.Window, streams: map[uint64]*socket{}, nextStream: 1, nextPort: rand.N(ephemeralPorts)}
	isOn := func(name string) bool { return slices.Contains(k.input.Host.Faults, name) }
	k.faults = faults{isOn("short_write"), isOn("refused_datagram"), isOn("keep_alive_probes")}
	k.inheritPorts(k.input.Host.Lingering)
	// Each start has another one, as a program that keeps it in a file expects.
	k.pid, k.umask = 2+rand.N(1<<15), 0o022
	k.limits = limits{cmp.Or(k.input.Host.MaxData, 128<<20), cmp.Or(k.input.Host.MaxLog, 64<<20)}
	k.resetResourceLimits()
	k.mount(&k.input.Host)
	k.addSystemFiles()
	for _, name := range []string{"stdin", "stdout", "stderr"} {
		device, _ := k.find(k.root, "/dev/"+name, true)
		k.addDescriptor(&description{file: device.device, flags: syscall.O_RDWR}, 0, false)
	}
	attach(k)
}

// IsBlank reports whether the disk had nothing on it at the start.
func (k *Kernel) IsBlank() bool { return k.isBlank }

// Install makes all that prepare writes durable at once. Its syncs take no time.
func (k *Kernel) Install(prepare func()) {
	k.isInstalling = true
	prepare()
	k.isInstalling = false
	k.collectStores()
	k.output.add(k.output.call("install"))
}

// EnablePoints ends the initialization, in which faults would only be wasted.
func (k *Kernel) EnablePoints() { k.isBooted = true }

// HasPoints implements server.Machine.
func (k *Kernel) HasPoints() bool { return k.isBooted }

// Members returns those of the input "start", or nil if they never change, and whether this node joins them.
func (k *Kernel) Members() (members []int, joins bool) {
	return k.input.Host.Members, k.input.Host.Joins
}

// Target returns the node at which the request of this step is to be performed.
func (k *Kernel) Target() int { return k.input.To }

// Read implements server.Machine.
func (k *Kernel) Read(line []byte) error {
	err := k.input.decode(line)
	k.readClocks()
	return err
}

// HasEvents implements server.Machine.
func (k *Kernel) HasEvents() bool { return len(k.input.Events) > 0 }

// Deliver implements server.Machine.
func (k *Kernel) Deliver() {
	for i := range k.input.Events {
		switch e := &k.input.Events[i]; e.Type {
		case "accepted":
			k.onAccepted(e)
		case "connected", "received", "ended", "failed", "writable":
			k.onStreamEvent(e)
		case "datagram":
			k.onDatagram(e)
		case "datagram_refused":
			k.onDatagramRefused(e)
		case "synced":
			k.onSynced(e.ID, e.Failed)
		case "disk":
			k.isFull = e.IsFull
		case "terminate":
			k.raise(syscall.SIGTERM)
		case "operate":
			k.Operate(e.Command, e.To)
		case "change_members":
			k.ChangeMembers(MemberChange{e.ID, e.Step, e.Node, e.To, e.Members})
		}
	}
}

// Complete implements server.Machine.
func (k *Kernel) Complete(output []byte) []byte {
	k.collectStores()
	k.reportTimeouts()
	return k.output.moveInto(output)
}
