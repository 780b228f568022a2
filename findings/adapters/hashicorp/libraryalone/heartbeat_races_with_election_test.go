package libraryalone

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestCandidateLeadsTheTermOfAHeartbeatOnTheFastPath(t *testing.T) {
	runAlone(t, func(n *loneNode) {
		n.awaitCampaign()
		grant(n.preVotes)

		// The node asks for votes in term 2. A heartbeat of the leader of term 3 overtakes the reply.
		heartbeat := &raft.AppendEntriesRequest{RPCHeader: from("2"), Term: 3}
		n.fastPath(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
		grant(n.votes)

		if n.State() != raft.Leader || n.CurrentTerm() != 3 {
			t.Errorf("the node is %v in term %d, want a second leader of term 3", n.State(), n.CurrentTerm())
		}
	})
}
