// After a restart, a node keeps using a configuration whose entry a new leader has replaced.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    elect("12");
    settle("123");
    assign(1, 3, RAFT_SPARE);
    sync_disk(1);
    restart(1);

    elect("23");
    propose(2, 'a');
    reconnect(1);
    replicate("213");
    assert(has_applied(1, "a"));
    assert(role_in(&node(2)->configuration, 3) == RAFT_VOTER);
    assert(role_in(&node(1)->configuration, 3) == RAFT_SPARE);
}
