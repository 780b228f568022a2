package libraryalone

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestFollowerWithAConflictingLogGetsSnapshotsEndlessly(t *testing.T) {
	run(t, func(c *cluster) {
		// Node 1 appends entries that no other node gets, and node 2 replaces it.
		c.isolate("1")
		for range 10 {
			c.nodes["1"].Apply(nil, 0)
		}
		c.elect("2")
		c.nodes["2"].write()
		c.nodes["2"].compact()
		c.nodes["2"].write()

		var snapshots atomic.Int64
		c.intercept(func(m call) error {
			if is[raft.InstallSnapshotRequest](m) {
				snapshots.Add(1)
				time.Sleep(10 * time.Millisecond)
			}
			return m.deliver()
		})
		sleep(5 * time.Second)
		if writes := c.nodes["1"].applied.Load(); writes != 1 || snapshots.Load() < 20 {
			t.Errorf("node 1 has %d of 2 writes after %d snapshots, want 1 after many", writes, snapshots.Load())
		}
	})
}
