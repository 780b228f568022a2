package org.apache.kafka.raft;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.feature.SupportedVersionRange;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.raft.internals.BatchMemoryPool;
import org.apache.kafka.raft.internals.BlockingMessageQueue;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.raft.internals.StringSerde;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.snapshot.FileRawSnapshotWriter;
import org.apache.kafka.snapshot.RecordsSnapshotWriter;
import org.apache.kafka.snapshot.Snapshots;

/** A KafkaRaftClient with Kafka's own log, snapshots and quorum-state in a folder. Its port is its id. */
final class Controller implements NetworkChannel {
    private static final int FETCH_WAIT_MILLIS = 500;
    private static final ListenerName LISTENER = new ListenerName("CONTROLLER");
    private static final SupportedVersionRange VERSIONS = new SupportedVersionRange((short) 0, (short) 1);
    private static final MemoryPool BUFFERS = new BatchMemoryPool(5, KafkaRaftClient.MAX_BATCH_SIZE_BYTES);

    final KafkaRaftLog log;
    final KafkaRaftClient<String> client;

    /** How long the last poll would have waited for a message. */
    long sleepMillis;

    private final Cluster cluster;
    private final int id;
    private final RaftMessageQueue queue = new BlockingMessageQueue() {
        @Override
        public Optional<QueueEntry> poll(long millis) {
            sleepMillis = millis;
            return super.poll(0);
        }
    };
    private int correlationId;

    Controller(Cluster cluster, int id, int founders, Path folder) throws IOException {
        this.cluster = cluster;
        this.id = id;
        if (!Files.exists(folder)) {
            Files.createDirectories(folder);
            if (id <= founders) {
                format(folder, founders);
            }
        }
        // The scheduler is never started, so it runs nothing.
        log = KafkaRaftLog.createLog(
                new TopicPartition("metadata", 0),
                Uuid.METADATA_TOPIC_ID,
                folder.toFile(),
                cluster,
                new KafkaScheduler(1),
                new MetadataLogConfig(new AbstractConfig(MetadataLogConfig.CONFIG_DEF, Map.of(), false)),
                id);
        client = new KafkaRaftClient<>(
                OptionalInt.of(id),
                key(id).directoryId().orElseThrow(),
                new StringSerde(),
                this,
                queue,
                log,
                BUFFERS,
                cluster,
                cluster::failAfter,
                FETCH_WAIT_MILLIS,
                true,
                "cluster",
                cluster.bootstrapServers.stream().map(Controller::address).toList(),
                endpoints(id),
                VERSIONS,
                new LogContext(),
                new Random(id),
                new QuorumConfig(new AbstractConfig(QuorumConfig.CONFIG_DEF, Map.of(), false)));
        client.initialize(
                Map.of(),
                new FileQuorumStateStore(folder.resolve("quorum-state").toFile()),
                new Metrics(cluster),
                ignored -> {});
    }

    QuorumState quorum() {
        return client.quorum();
    }

    List<Integer> voters() {
        return IntStream.rangeClosed(1, 5)
                .filter(node -> quorum().isVoter(key(node)))
                .boxed()
                .toList();
    }

    long highWatermark() {
        return log.highWatermark().offset();
    }

    /** Returns the offset of the last record. */
    long append(String... records) {
        long offset = client.prepareAppend(quorum().epoch(), List.of(records));
        client.schedulePreparedAppend();
        return offset;
    }

    String committedAt(long offset) {
        return Utils.utf8(log.read(offset, Isolation.COMMITTED, 1)
                .records
                .records()
                .iterator()
                .next()
                .value());
    }

    void takeSnapshot() {
        try (var writer = client.createSnapshot(new OffsetAndEpoch(highWatermark(), quorum().epoch()), 0)
                .orElseThrow()) {
            writer.freeze();
        }
    }

    void addVoter(int node) {
        handle(RaftUtil.addVoterRequest("cluster", 30_000, key(node), endpoints(node), true));
    }

    void removeVoter(int node) {
        handle(RaftUtil.removeVoterRequest("cluster", key(node)));
    }

    void poll() {
        while (!queue.isEmpty()) {
            client.poll();
        }
        client.poll();
    }

    @Override
    public CompletionStage<RaftResponse.Inbound> send(RaftRequest.Outbound request) {
        var future = new CompletableFuture<RaftResponse.Inbound>();
        int to = request.destination().port();
        Consumer<ApiMessage> respond = data -> {
            var response = new RaftResponse.Inbound(request.correlationId(), inMemory(data), request.destination());
            cluster.packets.add(new Cluster.Packet(to, id, data, () -> future.complete(response)));
        };
        Runnable deliver = () -> cluster.node(to).handle(request.data()).thenAccept(respond);
        cluster.packets.add(new Cluster.Packet(id, to, request.data(), deliver));
        return future;
    }

    @Override
    public int newCorrelationId() {
        return correlationId++;
    }

    @Override
    public ListenerName listenerName() {
        return LISTENER;
    }

    @Override
    public void close() {}

    private CompletionStage<ApiMessage> handle(ApiMessage request) {
        if (request instanceof ApiVersionsRequestData) {
            var response = new ApiVersionsResponseData();
            response.supportedFeatures()
                    .add(new ApiVersionsResponseData.SupportedFeatureKey()
                            .setName(KRaftVersion.FEATURE_NAME)
                            .setMaxVersion(VERSIONS.max()));
            return CompletableFuture.completedFuture(response);
        }
        var inbound = new RaftRequest.Inbound(
                LISTENER, 0, request.highestSupportedVersion(), request, cluster.milliseconds());
        return client.handle(inbound).thenApply(RaftMessage::data);
    }

    /** Reads the records of a response from their file, as sending would. */
    private static ApiMessage inMemory(ApiMessage data) {
        if (data instanceof FetchResponseData response) {
            var partition = response.responses().get(0).partitions().get(0);
            ByteBuffer buffer = ByteBuffer.allocate(FetchResponse.recordsSize(partition));
            FetchResponse.recordsOrFail(partition).batches().forEach(batch -> batch.writeTo(buffer));
            partition.setRecords(MemoryRecords.readableRecords(buffer.flip()));
        }
        return data;
    }

    /** Writes the bootstrap snapshot with the initial controllers. */
    private static void format(Path folder, int founders) {
        Map<Integer, VoterSet.VoterNode> voters = new TreeMap<>();
        for (int node = 1; node <= founders; node++) {
            voters.put(node, VoterSet.VoterNode.of(key(node), endpoints(node), VERSIONS));
        }
        var builder = new RecordsSnapshotWriter.Builder()
                .setRawSnapshotWriter(FileRawSnapshotWriter.create(folder, Snapshots.BOOTSTRAP_SNAPSHOT_ID))
                .setVoterSet(Optional.of(VoterSet.fromMap(voters)));
        try (var writer = builder.build(new StringSerde())) {
            writer.freeze();
        }
    }

    private static ReplicaKey key(int node) {
        return ReplicaKey.of(node, new Uuid(1, node));
    }

    private static InetSocketAddress address(int node) {
        return InetSocketAddress.createUnresolved("controller.invalid", node);
    }

    private static Endpoints endpoints(int node) {
        return Endpoints.fromInetSocketAddresses(Map.of(LISTENER, address(node)));
    }
}
