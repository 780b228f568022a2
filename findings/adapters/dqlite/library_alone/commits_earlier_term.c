// A leader commits an entry of an earlier term by counting replicas, and a later leader replaces it (Raft Figure 8).
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    elect("12");
    propose(1, 'a');
    sync_disk(1);
    elect("32");
    propose(3, 'b');
    sync_disk(3);

    elect("12");
    replicate("12");
    assert(has_applied(1, "a"));

    restart(2);
    elect("32");
    replicate("32");
    assert(has_applied(3, "b"));
}
