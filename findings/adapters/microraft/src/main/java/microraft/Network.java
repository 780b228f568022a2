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
import seaworthy.Outgoing;
import seaworthy.RaftNode;

/** MicroRaft's transport. A message is a payload, with a text and the fields that the checkers read. */
record Network(RaftNode node, Store store) implements Transport {
    @Override
    public boolean isReachable(RaftEndpoint peer) {
        return true;
    }

    @Override
    public void send(RaftEndpoint to, RaftMessage message) {
        Outgoing outgoing = sendWithFields(to, message).with("term", message.getTerm());
        if (!store.hasFlushed() || node.hasBug("sends_early")) {
            outgoing.early();
        }
    }

    private Outgoing sendWithFields(RaftEndpoint to, RaftMessage message) {
        if (message instanceof AppendEntriesRequest append) {
            return send(to, message, "AppendEntries", "commit " + append.getCommitIndex())
                    .with("prev_index", append.getPreviousLogIndex())
                    .with("prev_term", append.getPreviousLogTerm())
                    .with("entries", append.getLogEntries().size());
        } else if (message instanceof AppendEntriesSuccessResponse reply) {
            return send(to, message, "AppendReply", "query " + reply.getQuerySequenceNumber())
                    .with("success", true)
                    .with("match_index", reply.getLastLogIndex());
        } else if (message instanceof AppendEntriesFailureResponse reply) {
            return send(to, message, "AppendReply", "next was " + reply.getExpectedNextIndex())
                    .with("success", false);
        } else if (message instanceof PreVoteRequest request) {
            return withLast(send(to, message, "PreVote", ""), request.getLastLogIndex(), request.getLastLogTerm());
        } else if (message instanceof PreVoteResponse reply) {
            return send(to, message, "PreVoteReply", "").with("granted", reply.isGranted());
        } else if (message instanceof VoteRequest request) {
            Outgoing outgoing = send(to, message, "RequestVote", request.isSticky() ? "" : "in a transfer");
            return withLast(outgoing, request.getLastLogIndex(), request.getLastLogTerm());
        } else if (message instanceof VoteResponse reply) {
            return send(to, message, "VoteReply", "").with("granted", reply.isGranted());
        } else if (message instanceof InstallSnapshotRequest request) {
            SnapshotChunk chunk = request.getSnapshotChunk();
            // To the checkers, the sender of an InstallSnapshot claims to lead.
            String kind = request.isSenderLeader() ? "InstallSnapshot" : "FollowerChunk";
            String text = chunk == null
                    ? "offer"
                    : "chunk " + chunk.getSnapshotChunkIndex() + " of snapshot " + chunk.getIndex();
            return withLast(send(to, message, kind, text), request.getSnapshotIndex(), request.getSnapshotTerm());
        } else if (message instanceof InstallSnapshotResponse reply) {
            String text = "wants chunk " + reply.getRequestedSnapshotChunkIndex() + " of snapshot "
                    + reply.getSnapshotIndex();
            return send(to, message, "SnapshotReply", text);
        }
        return send(to, message, "TimeoutNow", "");
    }

    private Outgoing send(RaftEndpoint to, RaftMessage message, String kind, String text) {
        return node.sendPayload(Model.id(to), kind, Encoder.encode(message), text);
    }

    private static Outgoing withLast(Outgoing outgoing, long index, int term) {
        return outgoing.with("last_index", index).with("last_term", term);
    }
}
