package libraryalone;

import static libraryalone.Cluster.SECOND;
import static libraryalone.Cluster.from;
import static libraryalone.Cluster.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.microraft.MembershipChangeMode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node that has appended its own removal counts its vote, and one term gets two leaders. */
class RemovedNodeCountsOwnVoteTest {
    @Test
    void removedNodeCountsOwnVote() {
        var cluster = new Cluster(4, 0);
        cluster.connect(1, 3);
        assertEquals(
                "no answer",
                cluster.await(cluster.node(1).changeMembership(peer(1), MembershipChangeMode.REMOVE_MEMBER, 0)));
        cluster.connect();
        cluster.run(15 * SECOND);

        cluster.passes = (message, to) -> (from(message) <= 2) == (to <= 2);
        cluster.run(5 * SECOND);
        assertEquals("ok", cluster.write(3, "a"));
        assertEquals(List.of(true, true), List.of(cluster.leads(1), cluster.leads(3)));
        assertEquals(List.of(2, 2), List.of(cluster.term(1), cluster.term(3)));
    }
}
