package libraryalone

import (
	"testing"
	"time"
)

func TestFollowerThatCompactedUnacknowledgedEntriesNeverCatchesUp(t *testing.T) {
	run(t, func(c *cluster) {
		// Node 3 gets an entry and its commit, but its replies are lost.
		c.intercept(func(m call) error {
			if err := m.deliver(); m.to != "3" {
				return err
			}
			return errLost
		})
		c.nodes["1"].write()
		sleep(time.Second)
		c.nodes["3"].compact()

		c.heal()
		c.nodes["1"].write()
		sleep(time.Minute)
		if writes := c.nodes["3"].applied.Load(); writes != 1 {
			t.Errorf("node 3 has %d of 2 writes, want 1", writes)
		}
	})
}
