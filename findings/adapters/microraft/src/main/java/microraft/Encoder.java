package microraft;

import io.microraft.RaftEndpoint;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import java.util.Arrays;
import java.util.Collection;
import seaworthy.Data;

/**
 * Turns a message into the payload that {@link Decoder} reads: a row of numbers, with seven bits per byte. Java's
 * serialization would cost more than MicroRaft's own work.
 */
final class Encoder {
    enum Kind {
        APPEND,
        APPEND_SUCCESS,
        APPEND_FAILURE,
        PRE_VOTE,
        PRE_VOTE_REPLY,
        VOTE,
        VOTE_REPLY,
        SNAPSHOT,
        SNAPSHOT_REPLY,
        TRIGGER_ELECTION
    }

    private byte[] bytes = new byte[64];
    private int length;

    static byte[] encode(RaftMessage message) {
        Encoder encoder = new Encoder();
        encoder.put(Model.id(message.getSender())).put(message.getTerm()).body(message);
        return Arrays.copyOf(encoder.bytes, encoder.length);
    }

    private void body(RaftMessage message) {
        if (message instanceof AppendEntriesRequest append) {
            put(Kind.APPEND).put(append.getPreviousLogIndex()).put(append.getPreviousLogTerm());
            put(append.getCommitIndex()).put(append.getLogEntries().size());
            for (LogEntry entry : append.getLogEntries()) {
                entry(entry);
            }
            put(append.getQuerySequenceNumber()).put(append.getFlowControlSequenceNumber());
        } else if (message instanceof AppendEntriesSuccessResponse reply) {
            put(Kind.APPEND_SUCCESS).put(reply.getLastLogIndex());
            put(reply.getQuerySequenceNumber()).put(reply.getFlowControlSequenceNumber());
        } else if (message instanceof AppendEntriesFailureResponse reply) {
            put(Kind.APPEND_FAILURE).put(reply.getExpectedNextIndex());
            put(reply.getQuerySequenceNumber()).put(reply.getFlowControlSequenceNumber());
        } else if (message instanceof PreVoteRequest request) {
            put(Kind.PRE_VOTE).put(request.getLastLogIndex()).put(request.getLastLogTerm());
        } else if (message instanceof PreVoteResponse reply) {
            put(Kind.PRE_VOTE_REPLY).put(reply.isGranted());
        } else if (message instanceof VoteRequest request) {
            put(Kind.VOTE).put(request.getLastLogIndex()).put(request.getLastLogTerm());
            put(request.isSticky());
        } else if (message instanceof VoteResponse reply) {
            put(Kind.VOTE_REPLY).put(reply.isGranted());
        } else if (message instanceof InstallSnapshotRequest request) {
            put(Kind.SNAPSHOT).snapshot(request);
        } else if (message instanceof InstallSnapshotResponse reply) {
            put(Kind.SNAPSHOT_REPLY).put(reply.getSnapshotIndex()).put(reply.getRequestedSnapshotChunkIndex());
            put(reply.getQuerySequenceNumber()).put(reply.getFlowControlSequenceNumber());
        } else {
            var request = (TriggerLeaderElectionRequest) message;
            put(Kind.TRIGGER_ELECTION).put(request.getLastLogIndex()).put(request.getLastLogTerm());
        }
    }

    private void snapshot(InstallSnapshotRequest request) {
        put(request.isSenderLeader()).put(request.getSnapshotIndex()).put(request.getSnapshotTerm());
        SnapshotChunk chunk = request.getSnapshotChunk();
        put(request.getTotalSnapshotChunkCount()).put(chunk != null);
        if (chunk != null) {
            entry(chunk);
            put(chunk.getSnapshotChunkIndex()).put(chunk.getSnapshotChunkCount());
            view(chunk.getGroupMembersView());
        }
        put(request.getSnapshottedMembers() != null);
        if (request.getSnapshottedMembers() != null) {
            peers(request.getSnapshottedMembers());
        }
        view(request.getGroupMembersView());
        put(request.getQuerySequenceNumber()).put(request.getFlowControlSequenceNumber());
    }

    private void entry(BaseLogEntry entry) {
        put(entry.getIndex()).put(entry.getTerm());
        if (entry.getOperation() instanceof UpdateRaftGroupMembersOp change) {
            put(true).peers(change.getMembers()).peers(change.getVotingMembers());
            put(Model.id(change.getEndpoint())).put(change.getMode());
        } else {
            byte[] data = ((Data) entry.getOperation()).bytes();
            put(false).put(data.length).reserve(data.length);
            System.arraycopy(data, 0, bytes, length, data.length);
            length += data.length;
        }
    }

    private void view(RaftGroupMembersView view) {
        put(view.getLogIndex()).peers(view.getMembers()).peers(view.getVotingMembers());
    }

    private Encoder peers(Collection<RaftEndpoint> peers) {
        put(peers.size());
        for (RaftEndpoint peer : peers) {
            put(Model.id(peer));
        }
        return this;
    }

    private Encoder put(Enum<?> constant) {
        return put(constant.ordinal());
    }

    private Encoder put(boolean flag) {
        return put(flag ? 1 : 0);
    }

    private Encoder put(long number) {
        reserve(10);
        for (; number >>> 7 != 0; number >>>= 7) {
            bytes[length++] = (byte) (number | 0x80);
        }
        bytes[length++] = (byte) number;
        return this;
    }

    private void reserve(int count) {
        if (bytes.length < length + count) {
            bytes = Arrays.copyOf(bytes, 2 * (length + count));
        }
    }
}
