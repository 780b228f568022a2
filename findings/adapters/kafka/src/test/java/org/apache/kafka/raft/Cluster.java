package org.apache.kafka.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.Time;

/** Controllers with Kafka's default timeouts, on one thread and one clock. It uses nothing of the adapter. */
final class Cluster implements Time {
    /** A request or a response on its way. */
    record Packet(int from, int to, ApiMessage data, Runnable deliver) {}

    private record Expiry(long time, CompletableFuture<?> future) {}

    /** Also the latency of each message. */
    private static final int TICK_MILLIS = 25;

    final List<Packet> packets = new ArrayList<>();
    List<Integer> bootstrapServers;
    Predicate<Packet> isLost = packet -> false;
    Predicate<Packet> isHeld = packet -> false;

    /** The requests for votes of all other nodes are lost. */
    Set<Integer> contenders = Set.of();

    private final Path folder;
    private final Map<Integer, Controller> running = new TreeMap<>();
    private final Queue<Expiry> expiries = new PriorityQueue<>(Comparator.comparingLong(Expiry::time));
    private final int founders;
    private long now = 1_000_000;

    Cluster(Path folder, int founders) {
        this.folder = folder;
        this.founders = founders;
        bootstrapServers = IntStream.rangeClosed(1, founders).boxed().toList();
        bootstrapServers.forEach(this::start);
    }

    Controller node(int id) {
        return running.get(id);
    }

    /** Starts a node from its files. One that is no founder is an observer. */
    void start(int id) {
        stop(id);
        try {
            running.put(id, new Controller(this, id, founders, folder.resolve(id + "/metadata-0")));
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    void stop(int id) {
        if (running.containsKey(id)) {
            running.remove(id).log.close();
        }
    }

    void stopAll() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }

    /** Cuts these nodes off from the others, in place of any earlier loss. */
    void partition(Integer... side) {
        isLost = packet -> List.of(side).contains(packet.from) != List.of(side).contains(packet.to);
    }

    void heal() {
        isLost = packet -> false;
        isHeld = packet -> false;
    }

    void elect(int id) {
        contenders = Set.of(id);
        runUntil(() ->
                node(id).quorum().isLeader() && node(id).client.highWatermark().isPresent());
    }

    void runFor(long millis) {
        long end = now + millis;
        runUntil(() -> end <= now);
    }

    void runUntil(BooleanSupplier condition) {
        long limit = now + 120_000;
        while (!condition.getAsBoolean()) {
            assertTrue(now < limit, "the schedule is stuck");
            sleep(TICK_MILLIS);
            step();
        }
    }

    <T> CompletableFuture<T> failAfter(long millis) {
        CompletableFuture<T> future = new CompletableFuture<>();
        expiries.add(new Expiry(now + millis, future));
        return future;
    }

    @Override
    public long milliseconds() {
        return now;
    }

    @Override
    public long nanoseconds() {
        return now * 1_000_000;
    }

    @Override
    public void sleep(long millis) {
        now += millis;
        while (!expiries.isEmpty() && expiries.peek().time <= now) {
            expiries.remove().future.completeExceptionally(new TimeoutException());
        }
    }

    /** Polls each node, delivers what it has sent, and returns that. */
    List<Packet> step() {
        running.values().forEach(Controller::poll);
        packets.removeIf(isLost.or(packet -> node(packet.to) == null));
        packets.removeIf(packet -> packet.data instanceof VoteRequestData && !contenders.contains(packet.from));
        List<Packet> due = packets.stream().filter(isHeld.negate()).toList();
        packets.removeIf(isHeld.negate());
        due.forEach(packet -> packet.deliver.run());
        return due;
    }
}
