package libraryalone

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// unansweredPipeline delivers requests while it is open, and loses their replies.
type unansweredPipeline struct {
	transport
	to raft.ServerID
}

func (t transport) AppendEntriesPipeline(to raft.ServerID, _ raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.cluster.pipelineTo.Load() != to {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	return unansweredPipeline{t, to}, nil
}

func (p unansweredPipeline) AppendEntries(
	request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	if p.cluster.pipelineTo.Load() != p.to {
		return nil, errLost
	}
	return nil, p.InmemTransport.AppendEntries(p.to, raft.ServerAddress(p.to), request, reply)
}

func (unansweredPipeline) Consumer() <-chan raft.AppendFuture { return nil }
func (unansweredPipeline) Close() error                       { return nil }

func TestFormerLeaderMakesAFollowerApplyEntriesThatAreNotCommitted(t *testing.T) {
	run(t, func(c *cluster) {
		old, batch := c.nodes["1"], int64(raft.DefaultConfig().MaxAppendEntries)
		wait(old.AddVoter("4", "4", 0, 0))
		wait(old.AddVoter("5", "5", 0, 0))
		sleep(time.Second)

		// Node 5 gets a full batch of writes that commit, and three that reach no other node. Its replies are lost.
		c.pipelineTo.Store(raft.ServerID("5"))
		sleep(time.Second)
		for range batch {
			old.write()
		}
		c.drop(call.hasEntries)
		for range 3 {
			old.Apply(nil, 0)
		}
		sleep(time.Second)

		// The pipeline breaks. Calls with entries fail until the backoff has grown to 10 s, and the next one begins.
		c.pipelineTo.Store(raft.ServerID(""))
		sleep(time.Minute)
		failed := make(chan struct{})
		c.drop(func(m call) bool {
			if m.to == "5" && m.hasEntries() {
				close(failed)
			}
			return m.hasEntries()
		})
		<-failed
		sleep(200 * time.Millisecond)

		// Nodes 2, 3 and 4 elect node 2. It replaces the three entries with its no-op and two writes, also on node 1.
		c.drop(func(m call) bool { return m.from == "1" || m.to == "5" })
		c.elect("2")
		c.nodes["2"].write()
		c.nodes["2"].write()
		sleep(9 * time.Second)

		// Node 1 sends the full batch again, in its old term and with the new commit index. Later all links work.
		c.drop(func(m call) bool { return m.to == "5" && m.from != "1" })
		sleep(2 * time.Second)
		c.heal()
		sleep(time.Minute)

		if right, wrong := c.nodes["2"].applied.Load(), c.nodes["5"].applied.Load(); right != batch+2 || wrong != batch+3 {
			t.Errorf("nodes 2 and 5 have applied %d and %d writes, want %d and %d", right, wrong, batch+2, batch+3)
		}
	})
}
