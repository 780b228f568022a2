package libraryalone

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestTornVoteIsGrantedToAnEarlierCandidateWithAnEmptyLog(t *testing.T) {
	runAlone(t, func(n *loneNode) {
		grants := func(candidate string, term, last uint64) bool {
			request := raft.RequestVoteRequest{RPCHeader: from(candidate), Term: term, LastLogIndex: last, LastLogTerm: last}
			return n.receive(&request).(*raft.RequestVoteResponse).Granted
		}
		if !grants("2", 2, 1) || grants("2", 3, 0) {
			t.Error("want a vote for node 2 only if its log is up to date")
		}

		// The node crashes after it has stored the term of its vote for node 3.
		n.store.crashed = true
		grants("3", 3, 1)
		wait(n.Shutdown())
		n.store.crashed = false
		n.start()

		if !grants("2", 3, 0) {
			t.Error("the node still refuses node 2")
		}
	})
}
