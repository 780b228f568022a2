package libraryalone;

import static libraryalone.Cluster.from;
import static libraryalone.Cluster.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.microraft.MembershipChangeMode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Two of four voters commit a write. The other two are a majority of an uncommitted configuration, and lose it. */
class HalfQuorumLosesWriteTest {
    @Test
    void halfQuorumLosesWrite() {
        var cluster = new Cluster(4, 0);
        cluster.connect(2, 3, 4);
        cluster.node(1).changeMembership(peer(4), MembershipChangeMode.REMOVE_MEMBER, 0);
        cluster.elect(3);
        cluster.connect(3, 4);
        assertEquals("ok", cluster.write(3, "a"));

        cluster.passes = (message, to) -> (from(message) <= 2) == (to <= 2);
        cluster.elect(1);
        assertEquals("ok", cluster.write(1, "b"));
        assertEquals("ok", cluster.write(3, "c"));
        assertEquals(List.of("b"), cluster.applied(1));
        assertEquals(List.of("a", "c"), cluster.applied(3));
    }
}
