//go:build go1.27 && linux && (amd64 || arm64)

package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"

	"seaworthy/go/deterministic"
	"seaworthy/go/internal/kernel"
	lines "seaworthy/go/internal/server"
	"seaworthy/go/seaworthy"
)

// process is one start of a host. It is the handler of the one node that this process serves.
type process struct {
	kernel *kernel.Kernel
	// Both exist in each process, and one of them is used.
	host   Host
	client Client

	server Server
	// It is closed when the main function has called Serve.
	isServing  chan struct{}
	shownValue []byte

	subscriber subscriber
	// How many requests have arrived.
	requests uint64
}

// current is nil in the process that only declares the server.
var current *process

func init() { kernel.OnHostStart(serveHost) }

func serveHost(program func()) {
	k := new(kernel.Kernel)
	lines.Host = k
	// The simulator asks another process for the declarations.
	system := seaworthy.System{NoClients: true}
	deterministic.Serve(system, deterministic.Options{}, func(node *seaworthy.Node, start seaworthy.Start) *process {
		current = newProcess(k, node, start)
		k.Operate, k.ChangeMembers, assert = current.operate, current.changeMembers, k.Assert
		k.Boot()
		setEnvironment(int(node.ID))
		// A goroutine that begins in the package runtime would be outside of the bubble.
		go func() { program() }()
		return current
	})
}

func newProcess(k *kernel.Kernel, node *seaworthy.Node, start seaworthy.Start) *process {
	base := BaseHost{Settings: node.Settings, bugs: start.Bugs, base: node}
	p := &process{kernel: k, isServing: make(chan struct{})}
	for _, id := range start.Nodes {
		n := Node{ID: int(id), Name: kernel.Name(int(id)), IP: kernel.IP(int(id)).String()}
		for _, role := range slices.Sorted(maps.Keys(start.Roles)) {
			if slices.Contains(start.Roles[role], id) {
				n.Role = role
			}
		}
		if base.Nodes = append(base.Nodes, n); id == node.ID {
			p.host.Node = n
		} else {
			p.host.Peers = append(p.host.Peers, n)
		}
	}
	p.host.BaseHost, p.client = base, Client{ID: int(node.ID) - kernel.Operator, BaseHost: base}
	p.host.Members = base.Nodes
	if members, joins := k.Members(); members != nil {
		p.host.Members, p.host.Joins = p.nodes(members), joins
	}
	return p
}

func setEnvironment(host int) {
	variables := map[string]string{"HOME": "/root", "HOSTNAME": kernel.Name(host), "PATH": "/usr/bin:/bin", "USER": "root"}
	var declared map[string]string
	seaworthy.Value(os.Getenv(variablesName)).Decode(&declared)
	if millions, isSet := declared[pointsVariable]; isSet {
		lines.PointsMax = parsePointsMax(millions)
		delete(declared, pointsVariable)
	}
	maps.Copy(variables, declared)
	os.Clearenv()
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if err := os.Setenv(name, variables[name]); err != nil {
			lines.Blame(fmt.Sprintf("the variable %q cannot be set: %v", name, err))
		}
	}
	os.Args[0] = kernel.Executable
}

// run is the rest of the main function.
func (p *process) run(s Server) {
	p.server = s
	isNode := p.client.ID < 0
	if isNode && p.kernel.IsBlank() {
		p.kernel.Install(p.install)
	}
	p.kernel.EnablePoints()
	if close(p.isServing); isNode {
		s.Start(&p.host)
	}
	select {}
}

func (p *process) install() {
	if p.server.Install == nil {
		return
	}
	if err := p.server.Install(&p.host); err != nil {
		lines.Blame(fmt.Sprintf("Install has failed: %v", err))
	}
}

func (p *process) node(id int) Node {
	return p.client.Nodes[slices.IndexFunc(p.client.Nodes, func(n Node) bool { return n.ID == id })]
}

func (p *process) nodes(ids []int) (nodes Nodes) {
	for _, id := range ids {
		nodes = append(nodes, p.node(id))
	}
	return nodes
}

// OnRequest implements seaworthy.RequestHandler.
func (p *process) OnRequest(request seaworthy.Request) {
	// Past the first scheduling point, a later request can overtake this one.
	p.requests++
	arrival := p.requests
	op := newOperation(request, p.node(p.kernel.Target()))
	if <-p.isServing; len(p.server.Workloads) == 0 {
		answer, err := p.perform(op)
		p.kernel.Reply(request.Token, outcome(op, p.server.System.Guarantee, answer, err))
	} else if op = withWorkloadFields(op); op.Type == "subscribe" || op.Type == "receive" {
		p.kernel.Reply(request.Token, answerField(p.subscriber.answer(arrival, op, p.subscribe)))
	} else {
		answer, err := p.perform(op)
		p.kernel.Reply(request.Token, workloadOutcome(op, answer, err))
	}
}

func (p *process) perform(op Operation) (any, error) {
	answer, err := p.server.Perform(&p.client, op)
	if err != nil {
		p.client.Note("the ", op.Type, " at ", op.Node.Name, " has failed: ", err)
	}
	return answer, err
}

func (p *process) subscribe(s *Subscription) error {
	err := p.server.Subscribe(&p.client, s)
	if err != nil && s.Context.Err() == nil {
		p.client.Note("the subscription at ", s.Node.Name, " has ended: ", err)
	}
	return err
}

func (p *process) changeMembers(event kernel.MemberChange) {
	change := MemberChange{Step: event.Step, Node: p.node(event.Node), To: p.node(event.To), Members: p.nodes(event.Members)}
	go func() {
		<-p.isServing
		err := p.server.ChangeMembers(&p.client, change)
		if err != nil {
			p.client.Note("the step ", change.Step, " for ", change.Node.Name, " at ", change.To.Name, " has failed: ", err)
		}
		p.kernel.EndMemberChange(event.ID, err == nil)
	}()
}

func (p *process) operate(command string, to int) {
	go func() {
		<-p.isServing
		if perform := p.server.OperatorCommands[command]; perform == nil {
			lines.Blame(fmt.Sprintf("the operator command %q has no function", command))
		} else if err := perform(&p.client, p.node(to)); err != nil {
			p.client.Note(command, " at ", p.node(to).Name, " has failed: ", err)
		}
	}()
}

// OnMessage implements seaworthy.Handler. A host gets no messages.
func (*process) OnMessage(seaworthy.Message) {}

// IsWatching implements lines.Watcher.
func (p *process) IsWatching() bool { return p.host.leads != nil || p.host.value != nil }

// Observe implements seaworthy.Observer.
func (p *process) Observe() {
	if p.host.leads != nil {
		p.host.base.Leads = p.host.leads()
	}
	if p.host.value == nil {
		return
	}
	value := p.host.value()
	if text, err := json.Marshal(value); err != nil || !bytes.Equal(text, p.shownValue) {
		p.shownValue = text
		p.host.base.ShowValue(value)
	}
}
