// A follower refuses entries after one that it has compacted. The leader goes back behind its match index.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    raft_set_snapshot_threshold(node(2), 4);
    raft_set_snapshot_trailing(node(2), 1);
    elect("12");
    propose(1, 'a');
    replicate("123");

    // n2 gets two entries and takes a snapshot, but its replies are lost, and so is the next entry.
    propose(1, 'b');
    propose(1, 'c');
    replicate("13");
    deliver(1, 2);
    sync_disk(2);
    heartbeat(1);
    deliver(1, 2);
    sync_disk(2);
    propose(1, 'd');
    reconnect(2);

    for (int round = 0; round < 2; round++) {
        heartbeat(1);
        settle("123");
    }
    struct raft_progress progress = node(1)->leader_state.progress[1];
    assert(progress.next_index <= progress.match_index);
}
