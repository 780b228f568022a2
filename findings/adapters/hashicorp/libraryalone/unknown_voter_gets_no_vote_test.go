package libraryalone

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestMajorityWithANewVoterElectsNoLeader(t *testing.T) {
	run(t, func(c *cluster) {
		c.isolate("3")
		wait(c.nodes["1"].AddVoter("4", "4", 0, 0))
		wait(c.nodes["1"].RemoveServer("2", 0, 0))
		wait(c.nodes["2"].Shutdown())
		wait(c.nodes["1"].Shutdown())

		// Nodes 3 and 4 are two of the three voters, and reach each other for a hundred election timeouts.
		var requests atomic.Int64
		c.intercept(func(m call) error {
			if m.from == "4" && m.to == "3" && is[raft.RequestPreVoteRequest](m) {
				requests.Add(1)
			}
			return m.deliver()
		})
		select {
		case <-c.nodes["3"].LeaderCh():
			t.Error("node 3 was elected")
		case <-c.nodes["4"].LeaderCh():
			t.Error("node 4 was elected")
		case <-time.After(100 * time.Hour):
		}
		if requests.Load() == 0 {
			t.Error("node 4 has not asked node 3 for its vote")
		}
	})
}
