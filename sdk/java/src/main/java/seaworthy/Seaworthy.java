package seaworthy;

import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Serves the simulator from {@code main} until stdin closes, and then ends the JVM. What the program prints goes to the
 * trace. A JVM that lacks the options of the {@link Launcher} first starts the program again with them.
 */
public final class Seaworthy {
    /** Makes a node for each start. It is usually a constructor. */
    @FunctionalInterface
    public interface NodeFactory<S, N> {
        N create(S start) throws Exception;
    }

    private Seaworthy() {}

    /** Serves a system other than Raft. */
    public static void serve(Hello hello, NodeFactory<Start, Node> factory) {
        run(hello, input -> factory.create(new Start(input)));
    }

    /** Serves a Raft. */
    public static void serveRaft(Hello hello, NodeFactory<RaftStart, RaftNode> factory) {
        run(hello, input -> factory.create(new RaftStart(input)));
    }

    private static void run(Hello hello, NodeFactory<Json, BaseNode> factory) {
        try {
            if (!Jvm.hasOptions()) {
                System.exit(Jvm.runAgainWithOptions());
            }
            Jvm.prepare();
            new Server(hello, factory).answerAll();
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException("Seaworthy cannot make this JVM deterministic: use OpenJDK 25", error);
        }
        // A library's thread must not keep the process alive.
        System.exit(0);
    }
}
