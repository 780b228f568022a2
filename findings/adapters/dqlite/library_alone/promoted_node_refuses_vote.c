// A node that has not heard of its promotion refuses to vote. Three of four voters never elect a leader.
#include "cluster/cluster.h"

int main(void) {
    start("123", "4");
    elect("12");
    settle("1234");
    assign(1, 4, RAFT_VOTER);
    replicate("123");
    assert(role_in(&node(2)->configuration, 4) == RAFT_VOTER);

    // n1 stays down. Not even a restart of n4 helps.
    restart(4);
    for (int round = 0; round < 100; round++) {
        int id = 2 + round % 3;
        time_out(id);
        settle("234");
        assert(raft_state(node(id)) != RAFT_LEADER);
    }
}
