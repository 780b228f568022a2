package libraryalone

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestUncommittedRemovalLeavesAMajorityWithoutALeader(t *testing.T) {
	run(t, func(c *cluster) {
		wait(c.nodes["1"].AddVoter("4", "4", 0, 0))
		sleep(time.Second)
		wait(c.nodes["2"].Shutdown())
		c.isolate("1")
		if err := c.nodes["1"].RemoveServer("1", 0, 0).Error(); err != raft.ErrLeadershipLost {
			t.Errorf("the removal ended with %v, want a lost leadership", err)
		}
		sleep(time.Minute)

		// Nodes 1, 3 and 4 are a majority with and without the removal, and reach each other for many election timeouts.
		var requests atomic.Int64
		c.intercept(func(m call) error {
			if m.from == "1" || !is[raft.RequestPreVoteRequest](m) {
				t.Errorf("node %s sends a %T", m.from, m.request)
			}
			requests.Add(1)
			return m.deliver()
		})
		c.nodes["3"].setTimeout(time.Second)
		c.nodes["4"].setTimeout(time.Second)
		sleep(5 * time.Minute)
		if requests.Load() < 100 {
			t.Errorf("only %d votes were requested", requests.Load())
		}
	})
}
