// A leader that transfers its leadership votes for the target even after another vote. Two nodes lead in one term.
#include "cluster/cluster.h"

int main(void) {
    start("12345", "");
    elect("123");
    settle("12345");

    // n3 campaigns, and gets the vote of n4, which knows no leader after a restart.
    restart(4);
    time_out(3);
    settle("34");

    // n1 begins a transfer to n2, learns the new term from n4, and votes for n3.
    struct raft_transfer transfer;
    heartbeat(1);
    assert(raft_transfer(node(1), &transfer, 2, NULL) == 0);
    settle("14");
    deliver(3, 1);
    assert(node(1)->voted_for == 3);
    deliver(1, 3);

    settle("125");
    assert(node(1)->voted_for == 2);
    assert(raft_state(node(2)) == RAFT_LEADER && raft_state(node(3)) == RAFT_LEADER);
    assert(node(2)->current_term == node(3)->current_term);
}
