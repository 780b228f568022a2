// A refused pre-vote does not tell the newer term. Two of three voters reach each other, but never elect a leader.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    for (int id = 1; id <= 3; id++) raft_set_pre_vote(node(id), true);
    time_out(1);
    settle("123");
    propose(1, 'a');
    sync_disk(1);

    // n1 is cut off with the longest log. n2 wins two pre-votes, but its requests for votes are lost.
    restart(3);
    for (int round = 0; round < 2; round++) {
        restart(2);
        raft_set_pre_vote(node(2), true);
        time_out(2);
        deliver(2, 3);
        deliver(3, 2);
    }
    while (raft_state(node(1)) == RAFT_LEADER) time_out(1);
    restart(2);
    raft_set_pre_vote(node(2), true);
    assert(node(2)->current_term == node(1)->current_term + 2);

    // n3 stays down.
    for (int round = 0; round < 100; round++) {
        time_out(1 + round % 2);
        settle("12");
        assert(raft_state(node(1)) != RAFT_LEADER && raft_state(node(2)) != RAFT_LEADER);
    }
}
