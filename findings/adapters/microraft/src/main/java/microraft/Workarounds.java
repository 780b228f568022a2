package microraft;

import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.log.SnapshotChunkCollector;
import io.microraft.impl.state.CandidateState;
import io.microraft.impl.state.LeadershipTransferState;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.task.HeartbeatTask;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.VoteResponse;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import seaworthy.RaftNode;
import seaworthy.Snapshot;

/** One workaround for each defect of MicroRaft. The injected bug with the name of the finding switches it off. */
final class Workarounds {
    static final String[] BUGS = {
        "half_quorum_loses_write",
        "removed_node_counts_own_vote",
        "conflicting_log_is_kept",
        "pre_vote_hides_term",
        "learner_keeps_leader",
        "transfer_to_removed_node",
        "second_snapshot_breaks_log",
        "older_snapshot_is_ignored",
        "late_chunk_stalls_snapshot",
        "promoted_node_cannot_restart",
        "removed_node_never_campaigns"
    };

    private final RaftNode node;
    private final RaftNodeImpl library;
    private final RaftState state;
    private final Map<Integer, RaftMessage> heldReplies = new TreeMap<>();

    Workarounds(RaftNode node, RaftNodeImpl library) {
        this.node = node;
        this.library = library;
        state = library.state();
    }

    static boolean dropsConflictingLog(RaftNode node) {
        return !node.hasBug("conflicting_log_is_kept");
    }

    static boolean votesBySnapshot(RaftNode node, Snapshot snapshot) {
        return !node.hasBug("promoted_node_cannot_restart")
                && snapshot.membership().voters().contains(node.id());
    }

    void deliver(RaftMessage message) throws ReflectiveOperationException {
        if (message instanceof VoteResponse) {
            discountOwnVote(state.candidateState());
        } else if (message instanceof PreVoteResponse) {
            discountOwnVote(state.preCandidateState());
            adoptTerm(message.getTerm());
        } else if (message instanceof InstallSnapshotRequest chunk && !chunk.isSenderLeader() && !accepts(chunk)) {
            return;
        } else if (message instanceof AppendEntriesSuccessResponse reply && needsMajority(reply)) {
            holdUntilMajority(reply);
            return;
        }
        library.handle(message);
    }

    void run(Runnable timer) {
        if (timer instanceof HeartbeatTask && !node.hasBug("learner_keeps_leader") && leadsWithoutVoters()) {
            library.toFollower(state.term());
        }
        timer.run();
        if (timer instanceof HeartbeatTask && !node.hasBug("removed_node_never_campaigns") && hasSkippedPreVote()) {
            library.runPreVote();
        }
    }

    boolean mayChange(RaftEndpoint member) {
        LeadershipTransferState transfer = state.leadershipTransferState();
        return node.hasBug("transfer_to_removed_node") || transfer == null || !member.equals(transfer.endpoint());
    }

    /** MicroRaft is to keep the trailing entries of the scenario, as far as it still has them. */
    void limitKeptEntries(Snapshot snapshot) throws ReflectiveOperationException {
        if (!node.hasBug("second_snapshot_breaks_log")) {
            long compacted = snapshot.compacted();
            while (compacted < snapshot.index() && !state.log().containsLogEntry(compacted + 1)) {
                compacted++;
            }
            field(library, "maxLogEntryCountToKeepAfterSnapshot").setInt(library, (int) (snapshot.index() - compacted));
        }
    }

    private void discountOwnVote(CandidateState election) throws ReflectiveOperationException {
        RaftEndpoint self = state.localEndpoint();
        if (!node.hasBug("removed_node_counts_own_vote") && election != null && !state.isVotingMember(self)) {
            ((Set<?>) field(election, "voters").get(election)).remove(self);
        }
    }

    /** A reply with the next term may only repeat the term of the request. */
    private void adoptTerm(int term) {
        if (!node.hasBug("pre_vote_hides_term") && state.preCandidateState() != null && state.term() + 1 < term) {
            library.toFollower(term);
        }
    }

    /** A follower's chunk must belong to the snapshot that the known leader has offered. */
    private boolean accepts(InstallSnapshotRequest chunk) {
        if (state.leader() == null) {
            return node.hasBug("late_chunk_stalls_snapshot");
        }
        SnapshotChunkCollector collector = state.snapshotChunkCollector();
        boolean isOffered = collector != null
                && collector.getTransferTerm() == chunk.getTerm()
                && collector.getSnapshotIndex() == chunk.getSnapshotIndex();
        return isOffered || node.hasBug("older_snapshot_is_ignored");
    }

    /** Whether a reply counts towards the first commit of a term, for which half of the voters are too few. */
    private boolean needsMajority(AppendEntriesSuccessResponse reply) {
        return !node.hasBug("half_quorum_loses_write")
                && state.role() == RaftRole.LEADER
                && reply.getTerm() == state.term()
                && state.logReplicationQuorumSize() < state.leaderElectionQuorumSize()
                && state.isVotingMember(reply.getSender())
                && isOfThisTerm(reply.getLastLogIndex())
                && !isOfThisTerm(state.commitIndex());
    }

    private boolean isOfThisTerm(long index) {
        RaftLog log = state.log();
        BaseLogEntry entry = index <= log.snapshotIndex() ? log.snapshotEntry() : log.getLogEntry(index);
        return entry.getTerm() == state.term();
    }

    private void holdUntilMajority(RaftMessage reply) {
        heldReplies.values().removeIf(held -> held.getTerm() < state.term());
        heldReplies.put(Model.id(reply.getSender()), reply);
        if (state.leaderElectionQuorumSize() <= heldReplies.size() + 1) {
            heldReplies.values().forEach(library::handle);
        }
    }

    private boolean hasSkippedPreVote() {
        return state.role() == RaftRole.FOLLOWER
                && state.leader() == null
                && state.preCandidateState() == null
                && state.leaderElectionQuorumSize() == 1;
    }

    private boolean leadsWithoutVoters() {
        if (state.role() != RaftRole.LEADER) {
            return false;
        }
        long since =
                node.clock().millis() - node.settings().electionTimeoutMin().toMillis();
        long heard = state.remoteVotingMembers().stream()
                .filter(voter ->
                        since < state.leaderState().getFollowerState(voter).responseTimestamp())
                .count();
        return heard + (state.isVotingMember(state.localEndpoint()) ? 1 : 0) < state.logReplicationQuorumSize();
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
