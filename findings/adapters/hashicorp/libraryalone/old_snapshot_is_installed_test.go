package libraryalone

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestLateSnapshotRollsBackStateAndConfiguration(t *testing.T) {
	run(t, func(c *cluster) {
		leader, follower := c.nodes["1"], c.nodes["3"]
		c.isolate("3")
		leader.write()
		leader.compact()

		// The first InstallSnapshot times out and stays on its way. The second one arrives.
		var late atomic.Pointer[call]
		c.drop(func(m call) bool { return is[raft.InstallSnapshotRequest](m) && late.CompareAndSwap(nil, &m) })
		sleep(time.Second)
		leader.write()
		wait(leader.AddVoter("4", "4", 0, 0))

		expect := func(wantWrites int64, wantServers int) {
			t.Helper()
			sleep(time.Second)
			writes, servers := follower.applied.Load(), len(follower.GetConfiguration().Configuration().Servers)
			if writes != wantWrites || servers != wantServers {
				t.Errorf("node 3 has %d writes and %d servers, want %d and %d", writes, servers, wantWrites, wantServers)
			}
		}
		expect(2, 4)
		check(late.Load().deliver())
		expect(1, 3)

		// The next commit repairs the state machine, but not the configuration.
		leader.write()
		expect(3, 3)
	})
}
