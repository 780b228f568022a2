package libraryalone

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestInterruptedTransferBlocksALaterLeadership(t *testing.T) {
	// The goroutines of the transfer stay blocked even after Shutdown, which makes synctest panic.
	defer func() {
		if cause := recover(); !strings.HasPrefix(fmt.Sprint(cause), "deadlock: ") {
			t.Errorf("ended with %v, want a deadlock", cause)
		}
	}()
	run(t, func(c *cluster) {
		leader := c.nodes["1"]
		arrive := make(chan struct{})
		c.intercept(func(m call) error {
			if m.to == "3" && m.hasEntries() {
				<-arrive
			}
			return m.deliver()
		})
		leader.write()
		for range 2 {
			leader.LeadershipTransferToServer("3", "3")
			sleep(2 * time.Second)
		}

		// Node 1 steps down, and is elected again.
		c.isolate("1")
		sleep(2 * time.Second)
		close(arrive)
		c.heal()
		sleep(time.Minute)

		if err := leader.Apply(nil, 0).Error(); err != raft.ErrLeadershipTransferInProgress {
			t.Errorf("Apply returned %v, want ErrLeadershipTransferInProgress", err)
		}
	})
}
