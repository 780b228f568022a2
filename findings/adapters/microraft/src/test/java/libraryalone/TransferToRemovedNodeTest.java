package libraryalone;

import static libraryalone.Cluster.HOUR;
import static libraryalone.Cluster.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.microraft.MembershipChangeMode;
import org.junit.jupiter.api.Test;

/** The target of a transfer is removed. The transfer never ends, and the leader refuses all writes. */
class TransferToRemovedNodeTest {
    @Test
    void transferToRemovedNode() {
        var cluster = new Cluster(3, 0);
        cluster.connect(1, 3);
        var transfer = cluster.node(1).transferLeadership(peer(2));
        assertEquals(
                "ok", cluster.await(cluster.node(1).changeMembership(peer(2), MembershipChangeMode.REMOVE_MEMBER, 0)));

        cluster.heal();
        cluster.run(HOUR);
        assertEquals("no answer", cluster.await(transfer));
        assertEquals("CannotReplicateException", cluster.write(1, "a"));
    }
}
