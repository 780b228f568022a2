package seaworthy;

import java.time.Duration;
import java.util.Objects;

/** A call in the future. A crash cancels it. */
public final class Timer {
    final Runnable task;
    final long delayMicros;
    final boolean repeats;
    boolean isCancelled;

    Timer(Runnable task, Duration delay, boolean repeats) {
        this.task = Objects.requireNonNull(task);
        // Each timeout must move the deadline on.
        this.delayMicros = Math.max(Codec.micros(delay), 1);
        this.repeats = repeats;
    }

    /** Prevents all further calls. It may be called at any time, also from the task. */
    public void cancel() {
        isCancelled = true;
    }
}
