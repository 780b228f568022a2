//go:build go1.27

package main

import "seaworthy/go/seaworthy"

type other struct {
	*scripted
	*seaworthy.Node
}

func serveOther(system seaworthy.System) {
	system.Guarantee = seaworthy.Convergence
	system.Commands = []seaworthy.Command{{"type": "add", "value": "$random"}, {"type": "read"}}
	system.Requests, system.SessionGuarantees, system.UniqueVersions = "retried", []string{"read_your_writes"}, true
	system.Roles = []seaworthy.Role{{Name: "proxy", Count: 1, NoDisk: true, NoState: true}, {Name: "server", NoClients: true}}
	seaworthy.Serve(system, func(n *seaworthy.Node, start seaworthy.Start) other {
		showStart := func() { n.Fact("start", []any{n.Peers, start.Role, start.Roles, start.Disk}) }
		o := other{newScripted(&n.BaseNode, start.Bugs, showStart), n}
		o.actAsKind = o.act
		return o
	})
}

func (o other) OnRequest(request seaworthy.Request) {
	o.Reply(request.Token, []any{request.Client, request.Sequence, request.Command})
}

func (o other) act(a action) {
	switch token := uint64(a.Number); a.Do {
	case "write":
		o.Write(a.Text, a.Value)
	case "write_with_text":
		o.Write(a.Text, a.Value, seaworthy.WithText("a text"))
	case "reply":
		o.Reply(token, a.Value)
	case "reply_early_with_versions":
		o.Reply(token, a.Value, seaworthy.WithVersions(fields{"a": 1, "b": []int{2, 3}}), seaworthy.Early())
	case "refuse":
		o.Refuse(token, 0)
		o.Refuse(token+1, 3)
	case "show_term":
		o.ShowTerm(uint64(a.Number))
	case "leads":
		o.Leads = a.Number == 1
	case "show_value":
		var versions map[string]int64
		if a.Text != "" {
			versions = map[string]int64{a.Text: a.Number}
		}
		o.ShowValue(a.Value)
		o.ShowVersions(versions)
	}
}
