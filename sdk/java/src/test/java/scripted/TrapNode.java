package scripted;

import java.io.IOException;
import java.io.PrintStream;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import seaworthy.Hello;
import seaworthy.Node;
import seaworthy.Seaworthy;
import seaworthy.Start;

/** At its start, it does what its role names, and shows the result as its value. */
public final class TrapNode extends Node {
    private static final List<Integer> STATIC_ORDER = List.copyOf(Set.of(1, 2, 3, 4, 5, 6, 7, 8));
    private static final PrintStream LOGGER = System.out;

    record Clash(String type) {}

    public static void main(String[] arguments) {
        LOGGER.println("a banner");
        // Its thread never ends.
        new java.util.Timer()
                .schedule(
                        new java.util.TimerTask() {
                            @Override
                            public void run() {}
                        },
                        Integer.MAX_VALUE);
        Seaworthy.serve(new Hello("traps").clients(false), TrapNode::new);
    }

    private TrapNode(Start start) throws Exception {
        super(start);
        switch (start.role()) {
            case "immutable" ->
                showValue(List.of(
                        STATIC_ORDER, Set.of(1, 2), Map.of(1, 0, 2, 0, 3, 0).keySet()));
            case "identity" -> showValue(new HashSet<>(List.of(TimeUnit.values())) + " " + new Object());
            case "math" -> showValue(Math.random());
            case "thread-local" -> showValue(ThreadLocalRandom.current().nextInt());
            case "shuffle" -> {
                List<Integer> numbers = new ArrayList<>(STATIC_ORDER);
                Collections.shuffle(numbers);
                showValue(numbers);
            }
            case "place" ->
                showValue(java.time.ZoneId.systemDefault() + " " + Locale.getDefault() + " " + clock().instant());
            case "tasks" -> {
                executor().execute(() -> {
                    executor().execute(() -> note("c"));
                    note("b");
                });
                note("a");
                after(ChronoUnit.FOREVER.getDuration(), () -> note("never"));
            }
            case "thread" ->
                CompletableFuture.runAsync(() -> note("a"), task -> new Thread(task).start())
                        .exceptionally(error -> null)
                        .join();
            case "assert" -> {
                assert id() == 0;
            }
            case "recursion" -> ping();
            case "cause" -> {
                Runnable task = this::ping;
                throw new IOException("outer " + task, new IllegalStateException("inner"));
            }
            case "clash" -> send(2, new Clash("mine"));
            default -> throw new IllegalArgumentException(start.role());
        }
    }

    private void ping() {
        pong();
    }

    private void pong() {
        ping();
    }
}
