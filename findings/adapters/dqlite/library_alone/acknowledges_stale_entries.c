// A follower answers a heartbeat with the end of its own stale log. The leader commits an entry that only it has.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    elect("12");
    propose(1, 'a');
    sync_disk(1);

    // The first heartbeat of n2 is empty, and matches the log of n1.
    elect("23");
    propose(2, 'b');
    sync_disk(2);
    deliver(2, 1);
    deliver(1, 2);
    assert(has_applied(2, "b"));

    // The next heartbeats are lost, and so is the committed entry.
    elect("13");
    propose(1, 'c');
    replicate("13");
    assert(has_applied(1, "ac"));
}
