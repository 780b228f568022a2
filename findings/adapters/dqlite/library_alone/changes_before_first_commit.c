// A leader changes the configuration before it has committed an entry of its term. Two quorums do not overlap.
#include "cluster/cluster.h"

int main(void) {
    start("1234", "");
    elect("123");
    settle("1234");
    assign(1, 4, RAFT_SPARE);
    sync_disk(1);

    // Later versions append this barrier themselves. It does not help.
    struct raft_barrier barrier;
    elect("234");
    assert(raft_barrier(node(2), &barrier, NULL) == 0);
    assign(2, 1, RAFT_SPARE);
    propose(2, 'a');
    replicate("24");
    assert(has_applied(2, "a"));

    elect("13");
    propose(1, 'b');
    replicate("13");
    assert(has_applied(1, "b"));
}
