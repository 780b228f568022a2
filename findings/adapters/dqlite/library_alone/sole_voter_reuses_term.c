// The only voter leads without a new term. After a crash, it and its standby apply different entries at one index.
#include "cluster/cluster.h"

int main(void) {
    start("1", "2");
    replicate("12");
    propose(1, 'a');
    deliver(1, 2);
    sync_disk(2);

    restart(1);
    propose(1, 'b');
    replicate("12");
    assert(has_applied(1, "b"));
    assert(has_applied(2, "a"));
}
