// A follower acknowledges a snapshot whose last entry it has only in memory.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    raft_set_snapshot_threshold(node(1), 3);
    raft_set_snapshot_trailing(node(1), 1);
    elect("12");
    settle("123");

    // The disk of n2 is slow. After a lost message, n1 goes back to the match index, which it has compacted.
    propose(1, 'a');
    propose(1, 'b');
    deliver(1, 2);
    settle("13");
    propose(1, 'c');
    reconnect(2);
    for (int round = 0; round < 2; round++) {
        heartbeat(1);
        deliver(1, 2);
        deliver(2, 1);
    }

    restart(2);
    assert(raft_last_index(node(2)) < node(1)->leader_state.progress[1].match_index);
}
