package libraryalone

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestTransferMakesANonvoterCampaign(t *testing.T) {
	run(t, func(c *cluster) {
		wait(c.nodes["1"].AddNonvoter("4", "4", 0, 0))
		wait(c.nodes["1"].LeadershipTransferToServer("4", "4"))

		// The voters refuse their votes, but they adopt its term.
		if nonvoter, old := c.nodes["4"].State(), c.nodes["1"].State(); nonvoter != raft.Candidate || old != raft.Follower {
			t.Errorf("node 4 is %v and node 1 is %v, want Candidate and Follower", nonvoter, old)
		}
	})
}
