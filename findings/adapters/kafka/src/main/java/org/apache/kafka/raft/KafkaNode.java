package org.apache.kafka.raft;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.raft.internals.IdentitySerde;
import org.apache.kafka.raft.internals.KRaftControlRecordStateMachine;
import seaworthy.Change;
import seaworthy.Data;
import seaworthy.Hello;
import seaworthy.Message;
import seaworthy.RaftNode;
import seaworthy.RaftStart;
import seaworthy.Role;
import seaworthy.Seaworthy;
import seaworthy.Snapshot;
import seaworthy.Timer;

/**
 * One KafkaRaftClient, which is polled in place of its I/O thread. Kafka's epoch is the term, and its offset 0 the
 * index 1. The adapter is in Kafka's package, because only that can pass it a queue and a Random.
 */
public final class KafkaNode extends RaftNode {
    private static final int MAX_IDLE_POLLS = 4;

    final Time time = new NodeTime(this);
    final Inbox inbox = new Inbox();
    final SimulatedLog log;
    final KafkaRaftClient<ByteBuffer> client;
    final KRaftControlRecordStateMachine controlRecords;
    final Workarounds workarounds = new Workarounds(this);
    private final Network network = new Network(this);

    /** Whether Kafka has called fsync in this step. Only then does a message wait for the disk. */
    boolean hasSynced;

    private VoterSet shownVoters;

    public static void main(String[] arguments) {
        Hello hello = new Hello("kafka")
                .features("snapshots", "membership_changes", "step_down")
                .minVoters(1)
                .alwaysOn("pre_vote", "check_quorum")
                .campaignsAtBoot()
                .blockingSync()
                .leaderReplacesVote()
                .initialLogs(false)
                .bugs(Workarounds.NAMES)
                .bugs(Network.SENDS_EARLY);
        Seaworthy.serveRaft(hello, KafkaNode::new);
    }

    private KafkaNode(RaftStart start) {
        super(start);
        log = new SimulatedLog(this, start);
        client = new KafkaRaftClient<>(
                OptionalInt.of(id()),
                Voters.directory(id()),
                IdentitySerde.INSTANCE,
                network,
                inbox,
                log,
                new SmallBuffers(),
                time,
                this::failAfter,
                millis(settings().heartbeatInterval()),
                true,
                Voters.CLUSTER,
                List.of(Voters.address(Network.BOOTSTRAP)),
                Voters.endpoints(id()),
                Voters.VERSIONS,
                new LogContext(),
                random(),
                config());
        client.initialize(
                Map.of(), new ElectionStore(this, (int) term, vote, start.other()), new Metrics(time), ignored -> {});
        controlRecords = (KRaftControlRecordStateMachine) Internals.get(client, "partitionState");
        poll();
    }

    @Override
    protected void onMessage(int sender, Message message) {
        network.receive(sender, message);
        poll();
    }

    @Override
    protected void onTimeout() {
        poll();
    }

    @Override
    protected void onPropose(Data data) {
        client.prepareAppend(client.quorum().epoch(), List.of(ByteBuffer.wrap(data.bytes())));
        client.schedulePreparedAppend();
        poll();
    }

    @Override
    protected void onCampaign() {
        QuorumState quorum = client.quorum();
        // No timeout leads from the other states to a pre-vote.
        if (quorum.isVoter() && !quorum.isResigned() && !quorum.isProspective()) {
            Internals.call(client, "transitionToProspective", time.milliseconds());
        }
        poll();
    }

    @Override
    protected void onStepDown() {
        client.resign(client.quorum().epoch());
        poll();
    }

    @Override
    protected void onSnapshot(Snapshot snapshot) {
        if (workarounds.allowsSnapshot(snapshot)) {
            client.createSnapshot(SnapshotFile.id(snapshot), 0).ifPresent(writer -> {
                SnapshotFile.fill(writer, snapshot.data());
                log.compact(snapshot.compacted());
            });
        }
        poll();
    }

    /** Kafka changes one voter at a time. Additions come first. */
    @Override
    protected void onChangeMembership(List<Change> changes) {
        changes.stream()
                .filter(change -> voters().contains(change.node()) != (change.becomes() == Change.Becomes.VOTER))
                .min(Comparator.comparing(Change::becomes))
                .ifPresent(change -> {
                    if (workarounds.resignsInsteadOf(change)) {
                        client.resign(client.quorum().epoch());
                    } else {
                        network.handle(0, Voters.request(change));
                    }
                });
        poll();
    }

    @Override
    protected void observe() {
        QuorumState quorum = client.quorum();
        role = currentRole();
        term = quorum.epoch();
        vote = quorum.votedKey().map(ReplicaKey::id).orElse(null);
        leader = quorum.isLeader() || quorum.isFollower() ? quorum.leaderIdOrSentinel() : null;
        commit = log.highWatermark().offset();
        if (shownVoters != controlRecords.lastVoterSet()) {
            shownVoters = controlRecords.lastVoterSet();
            showMembership(Voters.membership(shownVoters));
        }
    }

    Set<Integer> voters() {
        return controlRecords.lastVoterSet().voterIds();
    }

    private Role currentRole() {
        QuorumState quorum = client.quorum();
        if (quorum.isNomineeState()) {
            return quorum.isCandidate() ? Role.CANDIDATE : Role.PRE_CANDIDATE;
        }
        return quorum.isLeader() ? Role.LEADER : Role.FOLLOWER;
    }

    /** Polls until Kafka's thread would sleep. */
    private void poll() {
        int idlePolls = 0;
        do {
            idlePolls += inbox.isEmpty() ? 1 : 0;
            client.poll();
            workarounds.afterPoll();

        } while (inbox.sleepMillis == 0 && idlePolls < MAX_IDLE_POLLS);
        setDeadline(now().plus(
                        inbox.sleepMillis == 0 ? workarounds.pauseInBusyLoop() : Duration.ofMillis(inbox.sleepMillis)));
        hasSynced = false;
    }

    private <T> CompletableFuture<T> failAfter(long millis) {
        CompletableFuture<T> future = new CompletableFuture<>();
        Timer timer = after(Duration.ofMillis(millis), () -> future.completeExceptionally(new TimeoutException()));
        future.whenComplete((value, error) -> timer.cancel());
        return future;
    }

    private QuorumConfig config() {
        int election = millis(settings().electionTimeoutMin());
        Map<String, Integer> values = Map.of(
                QuorumConfig.QUORUM_ELECTION_TIMEOUT_MS_CONFIG,
                election,
                QuorumConfig.QUORUM_ELECTION_BACKOFF_MAX_MS_CONFIG,
                election,
                QuorumConfig.QUORUM_REQUEST_TIMEOUT_MS_CONFIG,
                election,
                QuorumConfig.QUORUM_RETRY_BACKOFF_MS_CONFIG,
                Math.max(1, election / 5),
                QuorumConfig.QUORUM_FETCH_TIMEOUT_MS_CONFIG,
                millis(settings().electionTimeoutMax()),
                QuorumConfig.QUORUM_FETCH_SNAPSHOT_MAX_BYTES_CONFIG,
                Math.max(settings().maxChunkBytes(), SnapshotFile.MIN_CHUNK_BYTES),
                QuorumConfig.QUORUM_LINGER_MS_CONFIG,
                0);
        return new QuorumConfig(new AbstractConfig(QuorumConfig.CONFIG_DEF, values, false));
    }

    private static int millis(Duration duration) {
        return (int) Math.max(1, duration.toMillis());
    }
}
