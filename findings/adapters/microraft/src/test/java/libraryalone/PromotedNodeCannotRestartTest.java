package libraryalone;

import static libraryalone.Cluster.SECOND;
import static libraryalone.Cluster.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.microraft.MembershipChangeMode;
import io.microraft.exception.RaftStoreException;
import org.junit.jupiter.api.Test;

/** A learner crashes after it has flushed a snapshot in which it votes, and cannot be built from its store. */
class PromotedNodeCannotRestartTest {
    @Test
    void promotedNodeCannotRestart() {
        var cluster = new Cluster(3, 1);
        cluster.connect(1, 2, 3);
        cluster.write(1, "a");
        assertEquals(
                "ok",
                cluster.await(
                        cluster.node(1).changeMembership(peer(4), MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER, 0)));
        cluster.await(cluster.node(1).takeSnapshot());
        cluster.store(4).losePowerAfterSnapshot();
        cluster.heal();
        cluster.run(5 * SECOND);

        var error = assertThrows(RaftStoreException.class, () -> cluster.restart(4));
        assertEquals(NullPointerException.class, error.getCause().getClass());
    }
}
