package libraryalone;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.transport.Transport;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;

/** MicroRaft nodes with the default settings, in virtual time. It uses only the public interfaces of the library. */
final class Cluster {
    static final int SECOND = 1000;
    static final int HOUR = 3600 * SECOND;

    static {
        // The library logs thousands of lines per hour.
        Logger.getLogger("").setLevel(Level.OFF);
    }

    private record Peer(int id) implements RaftEndpoint {
        @Override
        public Object getId() {
            return id;
        }
    }

    private record Event(long at, long order, Runnable task) {}

    /** Whether a message reaches the node with this number. It takes one millisecond. */
    BiPredicate<RaftMessage, Integer> passes;

    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
    private final Map<Integer, Host> hosts = new TreeMap<>();
    private long now = HOUR;
    private long order;

    /** The voters have the lowest numbers, and node 1 leads in term 1. */
    Cluster(int voters, int learners) {
        List<RaftEndpoint> members = IntStream.rangeClosed(1, voters + learners)
                .mapToObj(Cluster::peer)
                .toList();
        for (int id = 1; id <= members.size(); id++) {
            var builder = RaftNode.newBuilder().setLocalEndpoint(peer(id));
            hosts.put(
                    id,
                    new Host(
                            id,
                            builder.setInitialGroupMembers(members, members.subList(0, voters)),
                            new MemoryStore()));
        }
        passes = (message, to) -> !(message instanceof PreVoteRequest) || from(message) == 1;
        run(3 * SECOND);
        assertTrue(leads(1));
        heal();
    }

    static RaftEndpoint peer(int id) {
        return new Peer(id);
    }

    static int from(RaftMessage message) {
        return ((Peer) message.getSender()).id();
    }

    RaftNode node(int id) {
        return hosts.get(id).node;
    }

    MemoryStore store(int id) {
        return hosts.get(id).store;
    }

    List<Object> applied(int id) {
        return hosts.get(id).history.operations();
    }

    boolean leads(int id) {
        return peer(id).equals(node(id).getTerm().getLeaderEndpoint());
    }

    int term(int id) {
        return node(id).getTerm().getTerm();
    }

    void heal() {
        passes = (message, to) -> true;
    }

    /** Only these nodes reach each other. */
    void connect(Integer... ids) {
        passes = (message, to) -> List.of(ids).containsAll(List.of(from(message), to));
    }

    /** Runs until a node leads. The requests of the others for pre-votes are lost meanwhile. */
    void elect(int id) {
        var before = passes;
        passes = before.and((message, to) -> !(message instanceof PreVoteRequest) || from(message) == id);
        for (int waited = 0; waited < 60 * SECOND && !leads(id); waited++) {
            run(1);
        }
        assertTrue(leads(id));
        passes = before;
    }

    /** Replaces a node by one that has only what its store has flushed. */
    void restart(int id) {
        hosts.get(id).running = false;
        hosts.put(
                id,
                new Host(id, RaftNode.newBuilder().setRestoredState(store(id).recover()), store(id)));
    }

    /** Returns "ok", "no answer" or the name of an exception. */
    String write(int id, String operation) {
        return await(node(id).replicate(operation));
    }

    /** Waits three seconds for a call, and returns the same as {@link #write}. */
    String await(CompletableFuture<?> call) {
        run(3 * SECOND);
        return call.handle((result, error) ->
                        error == null ? "ok" : error.getClass().getSimpleName())
                .getNow("no answer");
    }

    void run(long millis) {
        long end = now + millis;
        while (!events.isEmpty() && events.peek().at() <= end) {
            Event event = events.remove();
            now = event.at();
            // As in the library's default executor, an exception ends only its task.
            CompletableFuture.runAsync(event.task(), Runnable::run);
        }
        now = end;
    }

    private final class Host implements RaftNodeExecutor, Transport {
        final History history = new History();
        final MemoryStore store;
        final RaftNode node;
        boolean running = true;

        Host(int id, RaftNode.RaftNodeBuilder builder, MemoryStore store) {
            InstantSource time = () -> Instant.ofEpochMilli(now);
            this.store = store;
            node = builder.setGroupId("group")
                    .setRandom(new Random(id))
                    .setClock(time.withZone(ZoneOffset.UTC))
                    .setExecutor(this)
                    .setTransport(this)
                    .setStore(store)
                    .setStateMachine(history)
                    .build();
            node.start();
        }

        @Override
        public void execute(Runnable task) {
            submit(task);
        }

        @Override
        public void submit(Runnable task) {
            schedule(task, 0, TimeUnit.MILLISECONDS);
        }

        @Override
        public void schedule(Runnable task, long delay, TimeUnit unit) {
            events.add(new Event(now + unit.toMillis(delay), order++, () -> {
                if (running) {
                    task.run();
                }
            }));
        }

        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            int to = ((Peer) target).id();
            if (store.hasPower() && passes.test(message, to)) {
                events.add(new Event(now + 1, order++, () -> node(to).handle(message)));
            }
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return true;
        }
    }
}
