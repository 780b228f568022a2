package libraryalone

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestVerifyLeaderCountsANonvoter(t *testing.T) {
	run(t, func(c *cluster) {
		old := c.nodes["1"]
		wait(old.AddNonvoter("4", "4", 0, 0))

		// TimeoutNow is the last call between {1, 4} and {2, 3}.
		isWithOld := func(id raft.ServerID) bool { return id == "1" || id == "4" }
		c.drop(func(m call) bool { return isWithOld(m.from) != isWithOld(m.to) && !is[raft.TimeoutNowRequest](m) })
		old.LeadershipTransferToServer("2", "2")
		sleep(time.Millisecond)
		c.nodes["2"].write()

		if err := old.VerifyLeader().Error(); err != nil || old.applied.Load() != 0 {
			t.Errorf("VerifyLeader returned %v with %d writes, want success without the write", err, old.applied.Load())
		}
	})
}
