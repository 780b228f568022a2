// A follower acknowledges a snapshot without installing it, because it has a stale entry of a higher term there.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    elect("12");
    settle("123");
    propose(1, 'a');
    propose(1, 'b');
    sync_disk(1);
    elect("32");
    propose(3, 'x');
    propose(3, 'y');
    sync_disk(3);

    // The snapshot ends at 'b'.
    raft_set_snapshot_threshold(node(1), 3);
    raft_set_snapshot_trailing(node(1), 1);
    elect("12");
    replicate("12");
    assert(has_applied(1, "ab"));

    reconnect(3);
    for (int round = 0; round < 100; round++) replicate("123");
    assert(node(1)->leader_state.progress[2].match_index == 3);
    assert(has_applied(3, ""));
}
