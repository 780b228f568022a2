package libraryalone

import (
	"strconv"
	"testing"
	"time"
)

func TestFormerLeaderSendsEntriesOfALaterTerm(t *testing.T) {
	run(t, func(c *cluster) {
		wait(c.nodes["1"].AddNonvoter("4", "4", 0, 0))
		sleep(time.Second)

		// An entry reaches no other node, until the backoff has grown to 10 s. Then the next one for node 4 begins.
		failed := make(chan struct{})
		c.drop(call.hasEntries)
		c.nodes["1"].Apply(nil, 0)
		sleep(time.Minute)
		c.drop(func(m call) bool {
			if m.to == "4" && m.hasEntries() {
				close(failed)
			}
			return m.hasEntries()
		})
		<-failed

		// Node 2 or 3 is elected, and replaces that entry on node 1.
		c.drop(func(m call) bool { return m.from == "1" || m.to == "4" })
		c.nodes["1"].setTimeout(time.Hour)
		c.nodes["2"].setTimeout(500 * time.Millisecond)
		c.nodes["3"].setTimeout(500 * time.Millisecond)
		sleep(9 * time.Second)

		// Node 4 hears only node 1, which is a follower.
		c.drop(func(m call) bool { return m.to == "4" && m.from != "1" })
		sleep(2 * time.Second)
		stat := func(name string) int {
			value, err := strconv.Atoi(c.nodes["4"].Stats()[name])
			check(err)
			return value
		}
		if term, last := stat("term"), stat("last_log_term"); last <= term {
			t.Errorf("node 4 is in term %d and its log ends in term %d, want a later one", term, last)
		}
	})
}
