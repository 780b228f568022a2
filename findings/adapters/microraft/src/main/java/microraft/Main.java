package microraft;

import java.time.Duration;
import java.util.logging.Level;
import java.util.logging.Logger;
import seaworthy.Hello;
import seaworthy.Seaworthy;

/** Declares MicroRaft's design, and serves the simulator. */
public final class Main {
    public static void main(String[] arguments) {
        Hello hello = new Hello("microraft")
                .features("reads", "snapshots", "transfers", "membership_changes", "learners")
                .alwaysOn("pre_vote", "check_quorum")
                .minVoters(1)
                .campaignsAtBoot()
                .blockingSync()
                .noEarlyReads() // The library fails such a query, and its users have to try again.
                .removalIsFinal()
                .timeouts(Duration.ofSeconds(1), Duration.ofSeconds(5), Duration.ofSeconds(10))
                .bugs(Workarounds.BUGS)
                .bugs("sends_early");
        for (int voters = 4; voters <= 14; voters += 2) {
            hello.quorums(voters, voters / 2 + 1, voters / 2);
        }
        throwLoggedExceptions();
        Seaworthy.serveRaft(hello, MicroRaftNode::new);
    }

    /** MicroRaft catches each exception of a task, logs it, and goes on. */
    private static void throwLoggedExceptions() {
        Logger.getLogger("").setLevel(Level.SEVERE);
        Logger.getLogger("").getHandlers()[0].setFilter(line -> {
            if (line.getThrown() != null) {
                throw new IllegalStateException(line.getThrown());
            }
            return false;
        });
    }
}
