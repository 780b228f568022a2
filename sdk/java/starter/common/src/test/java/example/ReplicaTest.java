package example;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import seaworthy.Sweep;

/** Simulates the protocol. A failure prints a report and the commands to replay, shrink and keep it. */
class ReplicaTest {
    @Test
    void survivesFaults() {
        Sweep.of(Replica.class).run();
    }

    @Test
    void keptFailuresAreFixed() {
        assumeTrue(Files.isDirectory(Path.of("scenarios/regressions")), "`seaworthy keep` has not written a scenario");
        Sweep.of(Replica.class).scenarios("scenarios/regressions").run();
    }
}
