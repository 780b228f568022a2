package org.apache.kafka.raft;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.UnalignedMemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.common.KRaftVersion;
import seaworthy.Message;
import seaworthy.Outgoing;

/** Requests and responses as payloads in Kafka's own encoding. */
final class Network implements NetworkChannel {
    /** A mistake of the adapter, which shows that the checkers see this system: no message waits for an fsync. */
    static final String SENDS_EARLY = "sends_early";

    /** The one bootstrap server. Like a name in the DNS, it stands for another node each time. */
    static final int BOOTSTRAP = 0;

    private record Call(RaftRequest.Outbound request, CompletableFuture<RaftResponse.Inbound> response) {}

    private final KafkaNode node;
    private final Map<Integer, Call> calls = new HashMap<>();
    private final Set<Integer> callers = new TreeSet<>();
    private int nextCorrelationId;

    Network(KafkaNode node) {
        this.node = node;
        // A response to an earlier process must not match, because that had another connection.
        nextCorrelationId = node.random().nextInt(1 << 30);
    }

    @Override
    public int newCorrelationId() {
        return nextCorrelationId++;
    }

    @Override
    public ListenerName listenerName() {
        return Voters.LISTENER;
    }

    @Override
    public void close() {}

    @Override
    public CompletionStage<RaftResponse.Inbound> send(RaftRequest.Outbound request) {
        Call call = new Call(request, new CompletableFuture<>());
        calls.put(request.correlationId(), call);
        resolve(request.destination().port()).ifPresent(to -> post(to, request.correlationId(), request.data(), null));
        return call.response;
    }

    void receive(int sender, Message message) {
        ApiMessageType type =
                ApiMessageType.fromApiKey((short) message.get("api").asInt());
        boolean isResponse = message.get("response").asBoolean();
        int id = message.get("id").asInt();
        ApiMessage data = isResponse ? type.newResponse() : type.newRequest();
        data.read(new ByteBufferAccessor(ByteBuffer.wrap(message.payload())), version(data));
        if (!isResponse) {
            callers.add(sender);
            handle(id, data)
                    .thenAccept(response -> post(sender, id, response, data))
                    .exceptionally(error -> {
                        node.fail(error.getCause());
                        return null;
                    });
        } else if (calls.containsKey(id)) {
            Call call = calls.remove(id);
            call.response.complete(
                    new RaftResponse.Inbound(id, node.workarounds.response(sender, data), call.request.destination()));
        }
    }

    CompletionStage<ApiMessage> handle(int id, ApiMessage request) {
        // The server around the library answers this one.
        if (request instanceof ApiVersionsRequestData) {
            var response = new ApiVersionsResponseData();
            response.supportedFeatures()
                    .add(new ApiVersionsResponseData.SupportedFeatureKey()
                            .setName(KRaftVersion.FEATURE_NAME)
                            .setMaxVersion(Voters.VERSIONS.max()));
            return CompletableFuture.completedFuture(response);
        }
        var inbound = new RaftRequest.Inbound(Voters.LISTENER, id, version(request), request, node.time.milliseconds());
        return node.client.handle(inbound).thenApply(RaftMessage::data);
    }

    private Optional<Integer> resolve(int port) {
        if (port != BOOTSTRAP) {
            return Optional.of(port);
        }
        Set<Integer> known = new TreeSet<>(callers);
        known.addAll(node.voters());
        node.client.quorum().leaderId().ifPresent(known::add);
        known.remove(node.id());
        return known.stream()
                .skip(node.random().nextInt(Math.max(1, known.size())))
                .findFirst();
    }

    /** Sends a response to the request, or a request if that is null. */
    private void post(int to, int id, ApiMessage data, ApiMessage request) {
        if (data instanceof FetchSnapshotResponseData response) {
            var chunk = response.topics().get(0).partitions().get(0);
            node.workarounds.beforeEncoding(chunk);
            // Kafka can write unaligned records only to a socket.
            if (chunk.unalignedRecords() instanceof UnalignedMemoryRecords records) {
                chunk.setUnalignedRecords(MemoryRecords.readableRecords(records.buffer()));
            }
        }
        byte[] payload = Utils.toArray(
                MessageUtil.toByteBufferAccessor(data, version(data)).buffer());
        Description description = Description.of(data, request);
        Outgoing message = node.sendPayload(to, description.kind(), payload, description.text())
                .with("term", node.client.quorum().epoch())
                .with("api", (int) data.apiKey())
                .with("id", id)
                .with("response", request != null);
        description.addFields().accept(message);
        if (!node.hasSynced || node.hasBug(SENDS_EARLY)) {
            message.early();
        }
    }

    private static short version(ApiMessage data) {
        return ApiMessageType.fromApiKey(data.apiKey()).highestSupportedVersion(false);
    }
}
