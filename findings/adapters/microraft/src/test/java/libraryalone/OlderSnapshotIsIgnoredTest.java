package libraryalone;

import static libraryalone.Cluster.HOUR;
import static libraryalone.Cluster.SECOND;
import static libraryalone.Cluster.from;
import static libraryalone.Cluster.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower does not answer a snapshot below its commit index, and its leader sends it nothing else. */
class OlderSnapshotIsIgnoredTest {
    @Test
    void olderSnapshotIsIgnored() {
        var cluster = new Cluster(3, 0);
        cluster.connect(1, 2);
        cluster.write(1, "a");
        cluster.await(cluster.node(2).takeSnapshot());
        // After a restart, node 2 has no entries before its snapshot.
        cluster.restart(2);
        cluster.write(1, History.READ);
        cluster.await(cluster.node(1).takeSnapshot());

        List<RaftMessage> delayed = new ArrayList<>();
        cluster.passes = (message, to) -> !(message instanceof InstallSnapshotResponse && delayed.add(message));
        cluster.run(3 * SECOND);
        assertEquals("ok", cluster.await(cluster.node(1).transferLeadership(peer(2))));
        // Node 1 sends its newer snapshot, and the acknowledgement to node 2 is lost.
        cluster.passes = (message, to) -> from(message) != 3;
        cluster.node(1).handle(delayed.get(0));
        cluster.run(SECOND);

        cluster.heal();
        assertEquals("ok", cluster.write(2, "b"));
        cluster.run(HOUR);
        assertEquals(List.of("a"), cluster.applied(3));
    }
}
