// A leader whose disk hangs commits nothing, although both followers have the entry. It stays leader.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    elect("12");
    settle("123");
    propose(1, 'a');

    for (int round = 0; round < 1000; round++) {
        heartbeat(1);
        for (int id = 2; id <= 3; id++) {
            deliver(1, id);
            sync_disk(id);
            heartbeat(id);
            deliver(id, 1);
        }
    }
    assert(node(2)->last_stored == raft_last_index(node(1)) && node(3)->last_stored == raft_last_index(node(1)));
    assert(raft_state(node(1)) == RAFT_LEADER && has_applied(1, ""));
}
