package libraryalone

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestFollowerWithAConflictingLogGetsSnapshotsEndlessly(t *testing.T) {
	run(func(c *cluster) {
		// Node 1 hands over to node 2 without hearing of it, and appends entries that no other node gets.
		c.drop(func(m call) bool { return (m.from == "1" || m.to == "1") && !is[raft.TimeoutNowRequest](m) })
		wait(c.nodes["1"].LeadershipTransferToServer("2", "2"))
		for range 10 {
			c.nodes["1"].Apply(nil, 0)
		}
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
