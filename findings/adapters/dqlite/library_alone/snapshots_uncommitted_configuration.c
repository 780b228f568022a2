// A snapshot gets a configuration from beyond its last index, which is not committed.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    raft_set_snapshot_threshold(node(1), 2);
    elect("12");
    settle("123");
    propose(1, 'a');
    sync_disk(1);
    deliver(1, 2);
    sync_disk(2);

    assign(1, 3, RAFT_SPARE);
    deliver(2, 1);
    assert(node(1)->configuration_uncommitted_index == 3);
    assert(node(1)->snapshot.pending.index == 2);
    assert(role_in(&node(1)->snapshot.pending.configuration, 3) == RAFT_SPARE);
}
