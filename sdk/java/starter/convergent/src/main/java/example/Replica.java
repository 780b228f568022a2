package example;

import java.util.Map;
import seaworthy.Hello;
import seaworthy.Message;
import seaworthy.Node;
import seaworthy.Request;
import seaworthy.Seaworthy;
import seaworthy.Start;

/**
 * A counter that converges by gossip. It has a bug, which the test finds.
 *
 * <p>Each node counts what its own clients add, and sends the others every count it knows. The value is their sum.
 */
public final class Replica extends Node {
    record Command(String type, long amount) {}

    record Gossip(Map<String, Long> counts) {}

    private final Map<String, Long> counts;

    static void main() {
        Hello hello = new Hello("my-protocol")
                .guarantee(Hello.Guarantee.CONVERGENCE)
                .commands(Map.of("type", "add", "amount", "$small"), Map.of("type", "read"))
                .uniqueVersions();
        Seaworthy.serve(hello, Replica::new);
    }

    /** Runs at startup and after every crash. Only the disk survives a crash. */
    Replica(Start start) {
        super(start);
        counts = start.disk().asMap(Long.class);
        every(settings().electionTimeoutMin(), this::gossip);
    }

    @Override
    protected void onRequest(Request request) {
        Command command = request.command().as(Command.class);
        if (command.type().equals("read")) {
            reply(request.token(), sum());
            return;
        }
        String own = "n" + id();
        long count = counts.getOrDefault(own, 0L) + command.amount();
        raiseCount(own, count);
        // The bug: an early reply does not wait for the disk. To fix it, remove the last call.
        reply(request.token(), "ok").versions(Map.of(own, count)).early();
    }

    @Override
    protected void onMessage(int sender, Message message) {
        message.as(Gossip.class).counts().forEach(this::raiseCount);
    }

    @Override
    protected void observe() {
        // The values must converge, and every node must reach the versions of every acknowledged update.
        showValue(sum());
        showVersions(counts);
    }

    private void gossip() {
        for (int peer : peers()) {
            send(peer, new Gossip(counts));
        }
    }

    private void raiseCount(String node, long count) {
        if (counts.getOrDefault(node, 0L) < count) {
            counts.put(node, count);
            write(node, count);
        }
    }

    private long sum() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }
}
