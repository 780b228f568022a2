package microraft;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import io.microraft.transport.Transport;
import java.util.Map;
import seaworthy.Outgoing;
import seaworthy.RaftNode;
import seaworthy.Serialization;

/** MicroRaft's transport. A message is its serialized object, with a text and the fields that the checkers read. */
record Network(RaftNode node, Store store) implements Transport {
    private record Label(String kind, String text, Map<String, Object> fields) {}

    @Override
    public boolean isReachable(RaftEndpoint peer) {
        return true;
    }

    @Override
    public void send(RaftEndpoint to, RaftMessage message) {
        Label label = label(message);
        Outgoing outgoing = node.sendPayload(Model.id(to), label.kind(), Serialization.encode(message), label.text());
        outgoing.with("term", message.getTerm());
        label.fields().forEach(outgoing::with);
        if (!store.hasFlushed() || node.hasBug("sends_early")) {
            outgoing.early();
        }
    }

    private static Label label(RaftMessage message) {
        if (message instanceof AppendEntriesRequest append) {
            return new Label(
                    "AppendEntries",
                    "commit " + append.getCommitIndex(),
                    Map.of(
                            "prev_index",
                            append.getPreviousLogIndex(),
                            "prev_term",
                            append.getPreviousLogTerm(),
                            "entries",
                            append.getLogEntries().size()));
        } else if (message instanceof AppendEntriesSuccessResponse reply) {
            return new Label(
                    "AppendReply",
                    "query " + reply.getQuerySequenceNumber(),
                    Map.of("success", true, "match_index", reply.getLastLogIndex()));
        } else if (message instanceof AppendEntriesFailureResponse reply) {
            return new Label("AppendReply", "next was " + reply.getExpectedNextIndex(), Map.of("success", false));
        } else if (message instanceof PreVoteRequest request) {
            return new Label("PreVote", "", last(request.getLastLogIndex(), request.getLastLogTerm()));
        } else if (message instanceof PreVoteResponse reply) {
            return new Label("PreVoteReply", "", Map.of("granted", reply.isGranted()));
        } else if (message instanceof VoteRequest request) {
            return new Label(
                    "RequestVote",
                    request.isSticky() ? "" : "in a transfer",
                    last(request.getLastLogIndex(), request.getLastLogTerm()));
        } else if (message instanceof VoteResponse reply) {
            return new Label("VoteReply", "", Map.of("granted", reply.isGranted()));
        } else if (message instanceof InstallSnapshotRequest request) {
            SnapshotChunk chunk = request.getSnapshotChunk();
            // To the checkers, the sender of an InstallSnapshot claims to lead.
            return new Label(
                    request.isSenderLeader() ? "InstallSnapshot" : "FollowerChunk",
                    chunk == null
                            ? "offer"
                            : "chunk " + chunk.getSnapshotChunkIndex() + " of snapshot " + chunk.getIndex(),
                    last(request.getSnapshotIndex(), request.getSnapshotTerm()));
        } else if (message instanceof InstallSnapshotResponse reply) {
            return new Label(
                    "SnapshotReply",
                    "wants chunk " + reply.getRequestedSnapshotChunkIndex() + " of snapshot "
                            + reply.getSnapshotIndex(),
                    Map.of());
        }
        return new Label("TimeoutNow", "", Map.of());
    }

    private static Map<String, Object> last(long index, int term) {
        return Map.of("last_index", index, "last_term", term);
    }
}
