// A node whose removal is not committed does not campaign. Both voters run, but never elect a leader.
#include "cluster/cluster.h"

int main(void) {
    start("12", "");
    elect("12");
    settle("12");
    struct raft_change change;
    assert(raft_remove(node(1), &change, 1, NULL) == 0);
    sync_disk(1);
    restart(1);

    for (int round = 0; round < 100; round++) {
        time_out(1 + round % 2);
        settle("12");
        assert(raft_state(node(1)) == RAFT_FOLLOWER && raft_state(node(2)) != RAFT_LEADER);
    }
}
