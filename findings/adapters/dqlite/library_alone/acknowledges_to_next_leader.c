// A follower acknowledges a slow write to the next leader, which commits an entry that only it has.
#include "cluster/cluster.h"

int main(void) {
    start("123", "");
    elect("12");
    settle("123");
    propose(1, 'a');
    deliver(1, 3);
    restart(1);

    elect("21");
    deliver(2, 3);
    propose(2, 'b');
    sync_disk(2);
    sync_disk(3);
    deliver(3, 2);
    assert(has_applied(2, "b"));

    elect("31");
    propose(3, 'c');
    replicate("31");
    assert(has_applied(3, "ac"));
}
