package libraryalone;

import static libraryalone.Cluster.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A second snapshot moves the start of the log back over entries that the first has removed. */
class SecondSnapshotBreaksLogTest {
    @Test
    void secondSnapshotBreaksLog() {
        var cluster = new Cluster(3, 0);
        cluster.write(1, "a");
        cluster.write(1, "b");
        assertEquals("ok", cluster.await(cluster.node(1).takeSnapshot()));
        cluster.connect(1, 3);
        cluster.write(1, "c");
        assertEquals("ok", cluster.await(cluster.node(1).takeSnapshot()));

        cluster.heal();
        assertEquals("RaftException", cluster.write(1, "d"));
        assertEquals(List.of("a", "b"), cluster.applied(2));
        assertEquals(List.of("a", "b", "c"), cluster.applied(3));
        cluster.run(60 * SECOND);
        assertTrue(1 < cluster.term(1));
    }
}
