package libraryalone

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestVerifyLeaderCountsAReplyFromBeforeTheCall(t *testing.T) {
	run(t, func(c *cluster) {
		old := c.nodes["1"]
		arrive := make(chan struct{})
		c.intercept(func(m call) error {
			err := m.deliver()
			if m.to == "3" {
				<-arrive
			}
			return err
		})
		sleep(200 * time.Millisecond)

		// Replies of node 3 are on their way. TimeoutNow is the last call that node 1 makes or gets.
		c.drop(func(m call) bool { return (m.from == "1" || m.to == "1") && !is[raft.TimeoutNowRequest](m) })
		old.LeadershipTransferToServer("2", "2")
		sleep(time.Millisecond)
		c.nodes["2"].write()

		verified := old.VerifyLeader()
		sleep(time.Millisecond)
		close(arrive)
		if err := verified.Error(); err != nil || old.applied.Load() != 0 {
			t.Errorf("VerifyLeader returned %v with %d writes, want success without the write", err, old.applied.Load())
		}
	})
}
