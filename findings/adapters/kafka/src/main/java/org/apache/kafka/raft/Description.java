package org.apache.kafka.raft;

import java.util.function.Consumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import seaworthy.Outgoing;

/**
 * What checkers and traces see of a message. A successful response to a fetch counts as AppendEntries. A fetch is no
 * AppendReply, because only the leader can tell whether it acknowledges anything.
 */
record Description(String kind, String text, Consumer<Outgoing> addFields) {
    private Description(String kind, String text) {
        this(kind, text, message -> {});
    }

    /** The request is null, unless the data is a response. */
    static Description of(ApiMessage data, ApiMessage request) {
        if (data instanceof VoteRequestData) {
            var vote = vote(data);
            return new Description(
                    vote.preVote() ? "PreVote" : "RequestVote",
                    "",
                    message -> message.with("last_index", vote.lastOffset()).with("last_term", vote.lastOffsetEpoch()));
        } else if (data instanceof VoteResponseData response) {
            var reply = response.topics().get(0).partitions().get(0);
            return new Description(
                    vote(request).preVote() ? "PreVoteReply" : "VoteReply",
                    error(reply.errorCode()),
                    message -> message.with("granted", reply.voteGranted()));
        } else if (data instanceof FetchRequestData) {
            return new Description(
                    "Fetch",
                    "after " + fetch(data).fetchOffset() + "@" + fetch(data).lastFetchedEpoch());
        } else if (data instanceof FetchResponseData response) {
            return ofFetchResponse(response.responses().get(0).partitions().get(0), fetch(request));
        } else if (data instanceof FetchSnapshotResponseData response) {
            return ofChunk(response.topics().get(0).partitions().get(0));
        }
        return new Description(ApiMessageType.fromApiKey(data.apiKey()).name + (request == null ? "" : "Reply"), "");
    }

    private static Description ofFetchResponse(
            FetchResponseData.PartitionData reply, FetchRequestData.FetchPartition fetch) {
        if (reply.errorCode() != 0) {
            return new Description(
                    "FetchReply",
                    error(reply.errorCode()) + ", leader "
                            + reply.currentLeader().leaderId());
        } else if (reply.divergingEpoch().epoch() >= 0) {
            return new Description(
                    "FetchReply", "truncate after " + reply.divergingEpoch().endOffset());
        } else if (reply.snapshotId().epoch() >= 0) {
            return new Description(
                    "FetchReply", "fetch the snapshot " + reply.snapshotId().endOffset());
        }
        long entries = FetchResponse.recordsOrFail(reply)
                .lastBatch()
                .map(batch -> batch.nextOffset() - fetch.fetchOffset())
                .orElse(0L);
        return new Description(
                "AppendEntries",
                "high watermark " + reply.highWatermark(),
                message -> message.with("prev_index", fetch.fetchOffset())
                        .with("prev_term", fetch.lastFetchedEpoch())
                        .with("entries", entries)
                        .with("term", reply.currentLeader().leaderEpoch()));
    }

    private static Description ofChunk(FetchSnapshotResponseData.PartitionSnapshot chunk) {
        if (chunk.errorCode() != 0) {
            return new Description("FetchSnapshotReply", error(chunk.errorCode()));
        }
        var id = chunk.snapshotId();
        return new Description(
                "InstallSnapshot",
                "from byte " + chunk.position() + " of " + chunk.size(),
                message -> message.with("last_index", id.endOffset()).with("last_term", id.epoch()));
    }

    private static VoteRequestData.PartitionData vote(ApiMessage request) {
        return ((VoteRequestData) request).topics().get(0).partitions().get(0);
    }

    private static FetchRequestData.FetchPartition fetch(ApiMessage request) {
        return ((FetchRequestData) request).topics().get(0).partitions().get(0);
    }

    private static String error(short code) {
        if (code == Errors.UNKNOWN_SERVER_ERROR.code()) {
            throw new IllegalStateException("Kafka has caught an exception while it answered a request");
        }
        return code == 0 ? "" : Errors.forCode(code).name();
    }
}
