package main

import (
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"

	"seaworthy/go/protocol"
)

// changeMembership makes the first change that is missing and leaves enough voters. The library changes one member at
// a time, and the operator asks again for the others.
func (n *node) changeMembership(changes []protocol.Change) {
	// The library makes a request wait while another change is in progress. By then it could be outdated.
	const patience = time.Nanosecond
	members := toMembership(n.configuration())
	for _, change := range changes {
		id, address := serverID(change.Node), serverAddress(change.Node)
		isVoter, isLearner := slices.Contains(members.Voters, change.Node), slices.Contains(members.Learners, change.Node)
		switch {
		case isVoter && len(members.Voters) <= system.MinVoters:
			continue
		case change.Becomes == "voter" && !isVoter:
			n.raft.AddVoter(id, address, 0, patience)
		case change.Becomes == "learner" && isVoter:
			n.raft.DemoteVoter(id, 0, patience)
		case change.Becomes == "learner" && !isLearner:
			n.raft.AddNonvoter(id, address, 0, patience)
		case change.Becomes == "removed" && (isVoter || isLearner):
			n.raft.RemoveServer(id, 0, patience)
		default:
			continue
		}
		return
	}
}

func (n *node) configuration() raft.Configuration {
	return n.raft.GetConfiguration().Configuration()
}

func toMembership(conf raft.Configuration) *protocol.Membership {
	var members protocol.Membership
	for _, server := range conf.Servers {
		if server.Suffrage == raft.Voter {
			members.Voters = append(members.Voters, nodeID(server.ID))
		} else {
			members.Learners = append(members.Learners, nodeID(server.ID))
		}
	}
	return &members
}

func toConfiguration(members protocol.Membership) (conf raft.Configuration) {
	for _, id := range slices.Concat(members.Voters, members.Learners) {
		server := raft.Server{Suffrage: raft.Voter, ID: serverID(id), Address: serverAddress(id)}
		if slices.Contains(members.Learners, id) {
			server.Suffrage = raft.Nonvoter
		}
		conf.Servers = append(conf.Servers, server)
	}
	return conf
}

func serverID(node uint64) raft.ServerID {
	return raft.ServerID(strconv.FormatUint(node, 10))
}

func serverAddress(node uint64) raft.ServerAddress {
	return raft.ServerAddress(serverID(node))
}

// nodeID returns 0 for the empty id.
func nodeID(id raft.ServerID) uint64 {
	if id == "" {
		return 0
	}
	return must(strconv.ParseUint(string(id), 10, 64))
}
