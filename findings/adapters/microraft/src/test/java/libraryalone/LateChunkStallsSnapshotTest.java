package libraryalone;

import static libraryalone.Cluster.HOUR;
import static libraryalone.Cluster.SECOND;
import static libraryalone.Cluster.from;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A chunk from a follower arrives while the node knows no leader. The node never asks for the next one. */
class LateChunkStallsSnapshotTest {
    @Test
    void lateChunkStallsSnapshot() {
        var cluster = new Cluster(3, 0);
        cluster.connect(1, 2);
        List.of("a", "b", "c").forEach(operation -> cluster.write(1, operation));
        cluster.await(cluster.node(1).takeSnapshot());
        cluster.await(cluster.node(2).takeSnapshot());
        cluster.write(1, "d");

        // Node 3 asks for chunks, and then hears nothing for longer than the heartbeat timeout.
        List<RaftMessage> delayed = new ArrayList<>();
        cluster.passes = (message, to) -> {
            if (from(message) == 2 && message instanceof InstallSnapshotRequest) {
                delayed.add(message);
            }
            return to != 3 || delayed.isEmpty();
        };
        cluster.run(20 * SECOND);
        assertNull(cluster.node(3).getTerm().getLeaderEndpoint());
        cluster.node(3).handle(delayed.get(0));

        cluster.heal();
        cluster.run(HOUR);
        assertEquals("ok", cluster.write(1, "e"));
        assertEquals(List.of(), cluster.applied(3));
    }
}
