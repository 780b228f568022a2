package seaworthy;

import java.util.PriorityQueue;
import java.util.Queue;

/** Timers in the order of their times, and at equal times in the order in which they were set. */
final class TimerQueue {
    /** The first time that the protocol cannot express. */
    static final long NEVER = 1L << 53;

    private record Call(long time, long order, Timer timer) implements Comparable<Call> {
        @Override
        public int compareTo(Call other) {
            return time == other.time ? Long.compare(order, other.order) : Long.compare(time, other.time);
        }
    }

    private final Queue<Call> calls = new PriorityQueue<>();
    private long count;

    Timer add(long now, Timer timer) {
        if (timer.delayMicros < NEVER - now) {
            calls.add(new Call(now + timer.delayMicros, count++, timer));
        }
        return timer;
    }

    long deadline() {
        while (!calls.isEmpty() && calls.peek().timer.isCancelled) {
            calls.remove();
        }
        return calls.isEmpty() ? NEVER : calls.peek().time;
    }

    /** Calls the first timer if it is due, and returns whether it was. */
    boolean callNext(long now) {
        if (now < deadline()) {
            return false;
        }
        Timer timer = calls.remove().timer;
        if (timer.repeats) {
            add(now, timer);
        }
        timer.task.run();
        return true;
    }
}
