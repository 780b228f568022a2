package microraft;

import static microraft.Model.FACTORY;

import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.RaftMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import seaworthy.Data;

/** Reads a payload of the {@link Encoder}, in the same order. */
final class Decoder {
    private static final Encoder.Kind[] KINDS = Encoder.Kind.values();

    private final byte[] bytes;
    private int at;
    private final RaftEndpoint sender;
    private final int term;

    private Decoder(byte[] payload) {
        bytes = payload;
        sender = Model.peer(nextInt());
        term = nextInt();
    }

    static RaftMessage decode(byte[] payload) {
        return new Decoder(payload).message();
    }

    private RaftMessage message() {
        return switch (KINDS[nextInt()]) {
            case APPEND -> append();
            case APPEND_SUCCESS -> appendSuccess();
            case APPEND_FAILURE -> appendFailure();
            case SNAPSHOT -> snapshot();
            case SNAPSHOT_REPLY -> snapshotReply();
            case PRE_VOTE ->
                FACTORY.createPreVoteRequestBuilder()
                        .setGroupId(Model.GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(nextLong())
                        .setLastLogTerm(nextInt())
                        .build();
            case PRE_VOTE_REPLY ->
                FACTORY.createPreVoteResponseBuilder()
                        .setGroupId(Model.GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(nextFlag())
                        .build();
            case VOTE ->
                FACTORY.createVoteRequestBuilder()
                        .setGroupId(Model.GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(nextLong())
                        .setLastLogTerm(nextInt())
                        .setSticky(nextFlag())
                        .build();
            case VOTE_REPLY ->
                FACTORY.createVoteResponseBuilder()
                        .setGroupId(Model.GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setGranted(nextFlag())
                        .build();
            case TRIGGER_ELECTION ->
                FACTORY.createTriggerLeaderElectionRequestBuilder()
                        .setGroupId(Model.GROUP)
                        .setSender(sender)
                        .setTerm(term)
                        .setLastLogIndex(nextLong())
                        .setLastLogTerm(nextInt())
                        .build();
        };
    }

    private RaftMessage append() {
        return FACTORY.createAppendEntriesRequestBuilder()
                .setGroupId(Model.GROUP)
                .setSender(sender)
                .setTerm(term)
                .setPreviousLogIndex(nextLong())
                .setPreviousLogTerm(nextInt())
                .setCommitIndex(nextLong())
                .setLogEntries(entries())
                .setQuerySequenceNumber(nextLong())
                .setFlowControlSequenceNumber(nextLong())
                .build();
    }

    private RaftMessage appendSuccess() {
        return FACTORY.createAppendEntriesSuccessResponseBuilder()
                .setGroupId(Model.GROUP)
                .setSender(sender)
                .setTerm(term)
                .setLastLogIndex(nextLong())
                .setQuerySequenceNumber(nextLong())
                .setFlowControlSequenceNumber(nextLong())
                .build();
    }

    private RaftMessage appendFailure() {
        return FACTORY.createAppendEntriesFailureResponseBuilder()
                .setGroupId(Model.GROUP)
                .setSender(sender)
                .setTerm(term)
                .setExpectedNextIndex(nextLong())
                .setQuerySequenceNumber(nextLong())
                .setFlowControlSequenceNumber(nextLong())
                .build();
    }

    private RaftMessage snapshot() {
        return FACTORY.createInstallSnapshotRequestBuilder()
                .setGroupId(Model.GROUP)
                .setSender(sender)
                .setTerm(term)
                .setSenderLeader(nextFlag())
                .setSnapshotIndex(nextLong())
                .setSnapshotTerm(nextInt())
                .setTotalSnapshotChunkCount(nextInt())
                .setSnapshotChunk(nextFlag() ? chunk() : null)
                .setSnapshottedMembers(nextFlag() ? peers() : null)
                .setGroupMembersView(view())
                .setQuerySequenceNumber(nextLong())
                .setFlowControlSequenceNumber(nextLong())
                .build();
    }

    private RaftMessage snapshotReply() {
        return FACTORY.createInstallSnapshotResponseBuilder()
                .setGroupId(Model.GROUP)
                .setSender(sender)
                .setTerm(term)
                .setSnapshotIndex(nextLong())
                .setRequestedSnapshotChunkIndex(nextInt())
                .setQuerySequenceNumber(nextLong())
                .setFlowControlSequenceNumber(nextLong())
                .build();
    }

    private List<LogEntry> entries() {
        List<LogEntry> entries = new ArrayList<>();
        for (int count = nextInt(); count > 0; count--) {
            entries.add(FACTORY.createLogEntryBuilder()
                    .setIndex(nextLong())
                    .setTerm(nextInt())
                    .setOperation(operation())
                    .build());
        }
        return entries;
    }

    private SnapshotChunk chunk() {
        return FACTORY.createSnapshotChunkBuilder()
                .setIndex(nextLong())
                .setTerm(nextInt())
                .setOperation(operation())
                .setSnapshotChunkIndex(nextInt())
                .setSnapshotChunkCount(nextInt())
                .setGroupMembersView(view())
                .build();
    }

    private Object operation() {
        if (nextFlag()) {
            return FACTORY.createUpdateRaftGroupMembersOpBuilder()
                    .setMembers(peers())
                    .setVotingMembers(peers())
                    .setEndpoint(Model.peer(nextInt()))
                    .setMode(MembershipChangeMode.values()[nextInt()])
                    .build();
        }
        int length = nextInt();
        at += length;
        return Data.of(Arrays.copyOfRange(bytes, at - length, at));
    }

    private RaftGroupMembersView view() {
        return FACTORY.createRaftGroupMembersViewBuilder()
                .setLogIndex(nextLong())
                .setMembers(peers())
                .setVotingMembers(peers())
                .build();
    }

    private List<RaftEndpoint> peers() {
        List<RaftEndpoint> peers = new ArrayList<>();
        for (int count = nextInt(); count > 0; count--) {
            peers.add(Model.peer(nextInt()));
        }
        return peers;
    }

    private boolean nextFlag() {
        return nextLong() == 1;
    }

    private int nextInt() {
        return Math.toIntExact(nextLong());
    }

    private long nextLong() {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes[at++];
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }
}
