package org.apache.kafka.raft;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The queue of Kafka's thread. It never blocks. */
final class Inbox implements RaftMessageQueue {
    private record Item(RaftMessage message, CompletableFuture<RaftMessage> future) implements QueueEntry {}

    private final Queue<QueueEntry> items = new ArrayDeque<>();

    /** How long the last poll would have blocked. */
    long sleepMillis;

    @Override
    public Optional<QueueEntry> poll(long timeoutMillis) {
        sleepMillis = items.isEmpty() ? Math.max(0, timeoutMillis) : 0;
        return Optional.ofNullable(items.poll());
    }

    @Override
    public CompletionStage<RaftMessage> add(RaftMessage message) {
        Item item = new Item(message, new CompletableFuture<>());
        items.add(item);
        return item.future;
    }

    @Override
    public boolean isEmpty() {
        return items.isEmpty();
    }

    @Override
    public void wakeup() {
        sleepMillis = 0;
    }
}
