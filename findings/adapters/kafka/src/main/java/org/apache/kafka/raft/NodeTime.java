package org.apache.kafka.raft;

import java.time.Clock;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.utils.Time;
import seaworthy.RaftNode;

/** The node's clock as Kafka's. */
final class NodeTime implements Time {
    private final Clock clock;

    NodeTime(RaftNode node) {
        clock = node.clock();
    }

    @Override
    public long milliseconds() {
        return clock.millis();
    }

    @Override
    public long nanoseconds() {
        return TimeUnit.MILLISECONDS.toNanos(milliseconds());
    }

    @Override
    public void sleep(long millis) {
        throw new UnsupportedOperationException("a step takes no time");
    }
}
