package libraryalone;

import static libraryalone.Cluster.HOUR;
import static libraryalone.Cluster.from;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.microraft.QueryPolicy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A leader that hears only a learner never steps down. */
class LearnerKeepsLeaderTest {
    @Test
    void learnerKeepsLeader() {
        var cluster = new Cluster(3, 1);
        cluster.passes = (message, to) -> to != 1 || from(message) == 4;
        cluster.run(HOUR);
        assertTrue(cluster.leads(1));
        assertEquals("no answer", cluster.write(1, "a"));
        assertEquals("NotLeaderException", cluster.write(2, "a"));

        // In a partition the others go on, and the lease of node 1 never ends.
        Set<Integer> minority = Set.of(1, 4);
        cluster.passes = (message, to) -> minority.contains(from(message)) == minority.contains(to);
        cluster.elect(2);
        assertEquals("ok", cluster.write(2, "b"));
        cluster.run(HOUR);
        var read = cluster.node(1).query(History.READ, QueryPolicy.LEADER_LEASE, Optional.empty(), Optional.empty());
        assertEquals("ok", cluster.await(read));
        assertEquals(List.of(), read.join().getResult());
    }
}
