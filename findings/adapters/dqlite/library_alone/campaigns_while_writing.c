// A follower that campaigns while it writes a configuration never uses it, not even as the leader that commits it.
#include "cluster/cluster.h"

int main(void) {
    start("123", "4");
    elect("12");
    settle("1234");
    assign(1, 4, RAFT_VOTER);
    deliver(1, 2);
    time_out(2);
    sync_disk(2);

    // Two of four voters elect n2 and commit.
    elect("23");
    propose(2, 'a');
    replicate("23");
    assert(has_applied(2, "a"));
    assert(role_in(&node(3)->configuration, 4) == RAFT_VOTER);
    assert(role_in(&node(2)->configuration, 4) == RAFT_STANDBY);
}
