package libraryalone

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestCandidateNamesTheLeaderOfAnEarlierTerm(t *testing.T) {
	runAlone(t, func(n *loneNode) {
		// While the node asks for pre-votes, node 2 hands it the leadership of term 1, and sends one more heartbeat.
		n.awaitCampaign()
		n.receive(&raft.TimeoutNowRequest{RPCHeader: from("2")})
		n.receive(&raft.AppendEntriesRequest{RPCHeader: from("2"), Term: 1})
		grant(n.preVotes)

		if _, leader := n.LeaderWithID(); leader != "2" || n.CurrentTerm() != 2 {
			t.Errorf("the node names %q in term %d, want 2 in term 2", leader, n.CurrentTerm())
		}
	})
}
