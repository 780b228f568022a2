package scripted;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import seaworthy.BaseNode;
import seaworthy.Change;
import seaworthy.Data;
import seaworthy.Entry;
import seaworthy.Hello;
import seaworthy.Hello.Without;
import seaworthy.Json;
import seaworthy.Message;
import seaworthy.Node;
import seaworthy.RaftNode;
import seaworthy.RaftStart;
import seaworthy.Request;
import seaworthy.Role;
import seaworthy.Seaworthy;
import seaworthy.Snapshot;
import seaworthy.Start;
import seaworthy.Timer;

/** The scripted node that sdk/conformance/README.md describes. The argument is `raft` or `other`. */
public final class ScriptedNode {
    record Action(String text, long number, Json value) {}

    private final BaseNode node;
    private final Map<String, Timer> timers = new HashMap<>();
    private boolean isUnmet;

    private ScriptedNode(BaseNode node) {
        this.node = node;
        if (node.hasBug("fails at start")) {
            throw new IllegalStateException("no start");
        }
        if (node.hasBug("shows start")) {
            node.fact(
                    "node",
                    List.of(node.id(), node.now(), node.settings().heartbeatInterval(), node.faultPoint("a point")));
        }
    }

    public static void main(String[] arguments) {
        Hello hello = new Hello("scripted")
                .bugs("fails at start")
                .marks("a mark")
                .faultPoints("a point")
                .property("a property", Hello.Holds.ALWAYS)
                .minVoters(1)
                .assumes("ordered_links")
                .unsupportedFaults("clock_jump")
                .unchecked("liveness")
                .blockingSync()
                .timeouts(Duration.ofMillis(1), Duration.ofMillis(5), Duration.ofMillis(9))
                .clusterSizes(1, 3)
                .features("persisted");
        if (arguments[0].equals("raft")) {
            hello.activation(Hello.Activation.WHEN_APPLIED)
                    .quorums(4, 3, 2)
                    .alwaysOn("pre_vote")
                    .campaignsAtBoot()
                    .lateProposals()
                    .noEarlyReads()
                    .leaderReplacesVote()
                    .removalIsFinal()
                    .initialLogs(false);
            Seaworthy.serveRaft(hello, Raft::new);
        } else {
            hello.guarantee(Hello.Guarantee.CONVERGENCE)
                    .commands(Map.of("type", "add", "value", "$random"), Map.of("type", "read"))
                    .requests(Hello.Requests.RETRIED)
                    .sessionGuarantees("read_your_writes")
                    .uniqueVersions()
                    .role("proxy", 1, Without.DISK, Without.STATE)
                    .role("server", Without.CLIENTS);
            Seaworthy.serve(hello, Other::new);
        }
    }

    private void onMessage(int sender, Message message) {
        if (message.kind().equals("Opaque")) {
            byte[] bytes = message.payload();
            byte[] reversed = new byte[bytes.length];
            for (int i = 0; i < bytes.length; i++) {
                reversed[i] = bytes[bytes.length - 1 - i];
            }
            node.sendPayload(sender, "Opaque", reversed, "reversed");
        }
        for (Json action : message.get("script").asList(Json.class)) {
            act(sender, action.get("do").asString(), action.as(Action.class));
        }
    }

    private void observe() {
        if (isUnmet) {
            node.unmet("a property", "it is false", Duration.ofNanos(900_000));
        }
    }

    private void act(int sender, String verb, Action action) {
        String text = action.text;
        Duration time = Duration.of(action.number, ChronoUnit.MICROS);
        switch (verb) {
            case "send" -> node.send(sender, text).with("value", action.value);
            case "send_early" ->
                node.send(sender, text).with("value", action.value).early();
            case "send_and_change" -> {
                record A(int[] value) {}
                int[] numbers = {1};
                node.send(sender, new A(numbers));
                node.fact(text, numbers);
                numbers[0] = 2;
            }
            case "after" -> timers.put(text, node.after(time, () -> node.note(text)));
            case "every" -> timers.put(text, node.every(time, () -> node.note(text)));
            case "cancel" -> timers.get(text).cancel();
            case "cancel_after" -> node.after(time, () -> timers.get(text).cancel());
            case "deadline" -> node.setDeadline(time);
            case "random" -> node.fact("random", node.random().nextInt());
            case "mark" -> node.mark(text);
            case "fault_point" -> node.fact(text, node.faultPoint(text));
            case "fact" -> node.fact(text, action.value);
            case "unmet" -> isUnmet = action.number == 1;
            case "show_state" -> node.showState(text);
            case "atomic" -> node.atomic();
            case "print" -> System.out.println(text);
            case "fail" -> throw new IllegalStateException(text);
            default -> ((Other) node).act(verb, text, action.number, action.value);
        }
    }

    private static final class Other extends Node {
        private final ScriptedNode script = new ScriptedNode(this);

        Other(Start start) {
            super(start);
            if (hasBug("shows start")) {
                fact("start", List.of(peers(), start.role(), start.roles(), start.disk()));
            }
        }

        @Override
        protected void onMessage(int sender, Message message) {
            script.onMessage(sender, message);
        }

        @Override
        protected void onTimeout() {
            note("deadline");
        }

        @Override
        protected void onPersisted(long count) {
            fact("persisted", count);
        }

        @Override
        protected void observe() {
            script.observe();
        }

        @Override
        protected void close() {
            System.out.println("closed " + id());
        }

        @Override
        protected void onRequest(Request request) {
            reply(request.token(), List.of(request.client(), request.sequence(), request.command()));
        }

        void act(String verb, String text, long number, Json value) {
            switch (verb) {
                case "write" -> write(text, value);
                case "write_with_text" -> write(text, value, "a text");
                case "reply" -> reply(number, value);
                case "reply_early_with_versions" ->
                    reply(number, value)
                            .versions(Map.of("a", 1, "b", List.of(2, 3)))
                            .early();
                case "refuse" -> {
                    refuse(number);
                    refuse(number + 1, 3);
                }
                case "leads" -> leads = number == 1;
                case "show_term" -> showTerm(number);
                case "show_value" -> {
                    showValue(value);
                    showVersions(text == null ? Map.of() : Map.of(text, number));
                }
                default -> throw new IllegalArgumentException(verb);
            }
        }
    }

    private static final class Raft extends RaftNode {
        record VoteReply(long term, boolean granted) {}

        record AppendReply(boolean success, long matchIndex) {}

        private final ScriptedNode script = new ScriptedNode(this);

        Raft(RaftStart start) {
            super(start);
            if (hasBug("shows start")) {
                Snapshot stored = start.snapshot();
                writeSnapshot(new Snapshot(stored.index(), stored.term(), stored.data(), stored.compacted(), null));
                writeEntries(start.baseIndex() + 1, start.log());
                writeOther(start.other());
                showMembership(start.membership());
            }
        }

        @Override
        protected void onMessage(int sender, Message message) {
            script.onMessage(sender, message);
        }

        @Override
        protected void onPersisted(long count) {
            fact("persisted", count);
        }

        @Override
        protected void onCampaign() {
            role = Role.CANDIDATE;
            term++;
            vote = id();
            writeTerm(term, vote);
            sendPayload(2, "RequestVote", new byte[] {1}, "vote for me")
                    .with("last_index", 0)
                    .with("last_term", 0);
        }

        @Override
        protected void onPropose(Data data) {
            role = Role.LEADER;
            leader = id();
            commit = 1;
            writeEntries(1, List.of(new Entry(term, Data.EMPTY), new Entry(term, Data.of(data.bytes()))));
            sendPayload(2, "AppendEntries", new byte[] {2}, "two")
                    .with("prev_index", 0)
                    .with("prev_term", 0)
                    .with("entries", 2)
                    .early();
            showFollower(2, 0, 3);
            showApplied(0);
            requestSnapshot();
        }

        @Override
        protected void onRead(String readId) {
            confirmRead(readId, commit);
        }

        @Override
        protected void onSnapshot(Snapshot snapshot) {
            writeSnapshot(snapshot);
        }

        @Override
        protected void onTransfer(int to) {
            send(to, new VoteReply(9, false));
            send(to, new AppendReply(false, 0));
        }

        @Override
        protected void onStepDown() {
            writeEntries(2, List.of());
            endState();
            role = Role.FOLLOWER;
            term++;
            vote = null;
            leader = null;
            writeTerm(term, null, commit);
        }

        @Override
        protected void onChangeMembership(List<Change> changes) {
            changes.forEach(change -> fact(change.becomes().name().toLowerCase(Locale.ROOT), change.node()));
        }
    }
}
