package libraryalone;

import static libraryalone.Cluster.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.microraft.report.RaftLogStats;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node crashes after it has flushed a snapshot, and restarts with entries that conflict with it. */
class ConflictingLogIsKeptTest {
    @Test
    void conflictingLogIsKept() {
        var cluster = new Cluster(3, 0);
        cluster.connect(2, 3);
        List.of("a", "b", "c").forEach(cluster.node(1)::replicate);
        cluster.elect(2);
        assertEquals("ok", cluster.write(2, "d"));
        cluster.await(cluster.node(2).takeSnapshot());
        cluster.store(1).losePowerAfterSnapshot();
        cluster.heal();
        cluster.run(5 * SECOND);

        cluster.connect();
        cluster.restart(1);
        var report = cluster.node(1).getReport();
        assertEquals("ok", cluster.await(report));
        RaftLogStats log = report.join().getResult().getLog();
        assertEquals("3@2", log.getLastSnapshotIndex() + "@" + log.getLastSnapshotTerm());
        assertEquals("4@1", log.getLastLogOrSnapshotIndex() + "@" + log.getLastLogOrSnapshotTerm());
    }
}
