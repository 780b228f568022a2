package seaworthy;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;

/**
 * What a {@link Node} and a {@link RaftNode} have in common. An object lives from a start to the next crash. Its
 * constructor may already write, send and set timers. An exception in a handler fails the run.
 */
public abstract sealed class BaseNode permits Node, RaftNode {
    private static final Instant CLOCK_ORIGIN = Instant.ofEpochSecond(1_000_000_000);

    private final int id;
    private final Settings settings;
    private final List<String> bugs;
    private final Random random;
    private final Thread thread = Thread.currentThread();
    private final TimerQueue timers = new TimerQueue();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private Json input;
    private JsonObject output = new JsonObject();
    private long now;
    private long deadline = TimerQueue.NEVER;
    private long writeCount;
    private long durableCount;
    private volatile Throwable failure;

    BaseNode(Json start) {
        input = start;
        id = start.get("node").asInt();
        now = start.get("now").asLong();
        settings = new Settings(start.get("settings"));
        bugs = start.get("bugs").asList(String.class);
        // The first numbers of a Random are similar for similar seeds.
        random = new Random(new SplittableRandom(start.get("seed").asLong()).nextLong());
    }

    /** A message arrives. Messages can be lost, delayed, reordered and duplicated. */
    protected void onMessage(int sender, Message message) throws Exception {
        throw missingHandler("onMessage");
    }

    /** The time of {@link #setDeadline} has passed. There is no deadline until it is set again. */
    protected void onTimeout() throws Exception {
        throw missingHandler("onTimeout");
    }

    /** With the feature {@code persisted}: the first {@code count} records since the start are durable. */
    protected void onPersisted(long count) throws Exception {}

    /** Is called at the end of each step: the place to show the state, and to call {@link #unmet}. */
    protected void observe() {}

    /** Releases what the garbage collector cannot, some time after the crash or the end of the run. */
    protected void close() throws Exception {}

    /** Nodes are numbered from 1. */
    public final int id() {
        return id;
    }

    public final Settings settings() {
        return settings;
    }

    /** Whether the scenario injects this one of the declared bugs. */
    public final boolean hasBug(String name) {
        return bugs.contains(name);
    }

    /** Random numbers that repeat with the run. */
    public final Random random() {
        return random;
    }

    /** The time of this step on the node's own clock, in whole microseconds. */
    public final Duration now() {
        return Codec.duration(now);
    }

    /** For a library: a clock in UTC that shows a fixed instant plus {@link #now}. */
    public final Clock clock() {
        InstantSource source = () -> CLOCK_ORIGIN.plus(now());
        return source.withZone(ZoneOffset.UTC);
    }

    /** For a library: runs tasks in order and in this step, when the current handler or timer has returned. */
    public final Executor executor() {
        return task -> {
            checkThread();
            tasks.add(task);
        };
    }

    /** Runs the task once, in a later step. */
    public final Timer after(Duration delay, Runnable task) {
        checkThread();
        return timers.add(now, new Timer(task, delay, false));
    }

    /** Runs the task after each interval. Calls that a pause has missed are not made up for. */
    public final Timer every(Duration interval, Runnable task) {
        checkThread();
        return timers.add(now, new Timer(task, interval, true));
    }

    /** For code that computes its next timeout: the {@link #now} at which {@link #onTimeout} is called, or null. */
    public final void setDeadline(Duration time) {
        deadline = time == null ? TimerQueue.NEVER : Codec.micros(time);
    }

    /**
     * Sends a record, whose simple name is the kind. Any message leaves when all writes so far and of this step are
     * durable, unless it is {@link Outgoing#early}.
     */
    public final Outgoing send(int to, Record message) {
        Outgoing outgoing = send(to, message.getClass().getSimpleName());
        Codec.toTree(message).getAsJsonObject().asMap().forEach((name, value) -> outgoing.with(name, new Json(value)));
        return outgoing;
    }

    /** Sends a message whose fields are set by {@link Outgoing#with}. */
    public final Outgoing send(int to, String kind) {
        return new Outgoing(add("sends", newMessage(to, kind)));
    }

    /** Sends bytes, which the receiver gets from {@link Message#payload}. Traces show the text instead. */
    public final Outgoing sendPayload(int to, String kind, byte[] payload, String text) {
        return send(to, kind)
                .with("text", text)
                .with("payload", Base64.getEncoder().encodeToString(payload));
    }

    /** A crash keeps all writes of this step or none. */
    public final void atomic() {
        set("atomic", true);
    }

    /** The number of records that the node has written since its start. */
    public final long writeCount() {
        return writeCount;
    }

    /** With the feature {@code persisted}: how many of the {@link #writeCount} records are durable. */
    public final long durableCount() {
        return durableCount;
    }

    /** Counts that something has happened. A sweep lists the declared marks that no run has reached. */
    public final void mark(String name) {
        add("marks", new JsonPrimitive(name));
    }

    /** Whether to take a rare, legal path. The answer holds for the step. Declare it in {@link Hello#faultPoints}. */
    public final boolean faultPoint(String name) {
        JsonPrimitive point = new JsonPrimitive(name);
        if (!output.has("asked") || !output.getAsJsonArray("asked").contains(point)) {
            add("asked", point);
        }
        return input.get("fires").asList(String.class).contains(name);
    }

    /** States a value on which all nodes must agree, for the whole run. */
    public final void fact(String key, Object value) {
        add("facts", Codec.object("key", key, "value", value));
    }

    /** Says that a declared property is false until the next step. The report shows the text. */
    public final void unmet(String name, String text) {
        unmet(name, text, null);
    }

    /** The same, but it counts only if no fault has been in force for the given time. */
    public final void unmet(String name, String text, Duration ifHealthyFor) {
        add("unmet", Codec.object("name", name, "text", text, "if_healthy_for", ifHealthyFor));
    }

    /** Adds a line to the trace. */
    public final void note(String text) {
        add("notes", new JsonPrimitive(text));
    }

    /** Describes the node in a line, for traces and reports. */
    public final void showState(String text) {
        set("state_text", text);
    }

    /** Fails the run at the end of this step, from a place where a future or a library would catch the exception. */
    public final void fail(Throwable error) {
        if (failure == null) {
            failure = error;
        }
    }

    /** Answers one input of the protocol. */
    JsonElement step(String type, Json next) throws Throwable {
        input = next;
        now = input.get("now").asLong();
        switch (type) {
            case "message" -> onMessage(input.get("from").asInt(), new Message(input.get("message")));
            case "timeout" -> callTimers();
            case "persisted" -> {
                durableCount = input.get("count").asLong();
                onPersisted(durableCount);
            }
            default -> dispatchInput(type, input);
        }
        runTasks();
        JsonObject last = takeOutput();
        if (failure != null) {
            throw failure;
        }
        return last;
    }

    /** Handles the inputs that only one kind of system gets. */
    abstract void dispatchInput(String type, Json input) throws Exception;

    /** Adds the fields that each output of this kind of system has. */
    abstract void addState(JsonObject output);

    JsonObject newMessage(int to, String kind) {
        return Codec.object("to", to, "type", kind);
    }

    final JsonObject takeOutput() {
        observe();
        JsonObject taken = output;
        output = new JsonObject();
        addState(taken);
        long next = Math.min(deadline, timers.deadline());
        taken.addProperty("deadline", next < TimerQueue.NEVER ? next : null);
        return taken;
    }

    final void addRecord(JsonObject record) {
        add("writes", record);
        writeCount++;
    }

    final void set(String field, Object value) {
        checkThread();
        output.add(field, Codec.toTree(value));
    }

    final <T extends JsonElement> T add(String field, T item) {
        checkThread();
        JsonArray items = output.getAsJsonArray(field);
        if (items == null) {
            items = new JsonArray();
            output.add(field, items);
        }
        items.add(item);
        return item;
    }

    final RuntimeException missingHandler(String name) {
        return new UnsupportedOperationException(getClass().getSimpleName() + " needs the method " + name);
    }

    private void callTimers() throws Exception {
        while (timers.callNext(now)) {
            runTasks();
        }
        if (deadline <= now) {
            deadline = TimerQueue.NEVER;
            onTimeout();
        }
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void checkThread() {
        if (Thread.currentThread() != thread) {
            var error = new IllegalStateException("another thread has called the node: use its executor() and timers");
            fail(error);
            throw error;
        }
    }
}
