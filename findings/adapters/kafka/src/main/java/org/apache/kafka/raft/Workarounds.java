package org.apache.kafka.raft;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.BeginQuorumEpochResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import seaworthy.Change;
import seaworthy.Snapshot;

/** Keeps the known defects from hiding others. A scenario that injects one of the names switches its workaround off. */
final class Workarounds {
    private static final String VOTERS_ARE_SKIPPED = "voters_are_skipped";
    private static final String SNAPSHOT_DROPS_VOTERS = "snapshot_drops_voters";
    private static final String FOLLOWER_RESTARTS_AS_CANDIDATE = "follower_restarts_as_candidate";
    private static final String REMOVED_VOTER_STOPS_LEADER = "removed_voter_stops_leader";
    private static final String REMOVED_LEADER_STAYS = "removed_leader_stays";
    private static final String OBSERVER_SPINS = "observer_spins";
    private static final String REMOVED_LEADER_NEVER_CAMPAIGNS = "removed_leader_never_campaigns";
    private static final String FETCH_HAS_NO_BACKOFF = "fetch_has_no_backoff";
    private static final String SNAPSHOT_ERROR_IS_NOT_SENT = "snapshot_error_is_not_sent";
    private static final String FETCH_STOPS_UNATTACHED_NODE = "fetch_stops_unattached_node";

    static final String[] NAMES = {
        VOTERS_ARE_SKIPPED,
        SNAPSHOT_DROPS_VOTERS,
        FOLLOWER_RESTARTS_AS_CANDIDATE,
        REMOVED_VOTER_STOPS_LEADER,
        REMOVED_LEADER_STAYS,
        OBSERVER_SPINS,
        SNAPSHOT_ERROR_IS_NOT_SENT,
        FETCH_STOPS_UNATTACHED_NODE,
        FETCH_HAS_NO_BACKOFF,
        REMOVED_LEADER_NEVER_CAMPAIGNS
    };

    private final KafkaNode node;

    Workarounds(KafkaNode node) {
        this.node = node;
    }

    /** Makes Kafka read the control records from this offset again; from the snapshot, if it is before the log. */
    void afterTruncation(long offset) {
        if (!node.hasBug(VOTERS_ARE_SKIPPED)) {
            Internals.set(node.controlRecords, "nextOffset", offset);
        }
    }

    /** Of an even number of voters, the others may need the leader's vote. So it leaves its removal to the next one. */
    boolean resignsInsteadOf(Change change) {
        return change.node() == node.id()
                && node.voters().size() % 2 == 0
                && !node.hasBug(REMOVED_LEADER_NEVER_CAMPAIGNS);
    }

    /** No snapshot may end right before a change of the voters. */
    boolean allowsSnapshot(Snapshot snapshot) {
        return node.hasBug(SNAPSHOT_DROPS_VOTERS)
                || node.controlRecords.lastVoterSetOffset().orElse(-1) != snapshot.index();
    }

    /** A node that has lost an election forgets its vote for itself. It knows the leader, so it grants no other. */
    ElectionState restored(ElectionState state) {
        if (node.hasBug(FOLLOWER_RESTARTS_AS_CANDIDATE)
                || !state.hasLeader()
                || !state.isVotedCandidate(Voters.key(node.id()))) {
            return state;
        }
        return ElectionState.withElectedLeader(state.epoch(), state.leaderId(), Optional.empty(), Set.of());
    }

    /** An error gets the records without which it cannot be encoded. */
    void beforeEncoding(FetchSnapshotResponseData.PartitionSnapshot chunk) {
        if (chunk.unalignedRecords() == null && !node.hasBug(SNAPSHOT_ERROR_IS_NOT_SENT)) {
            chunk.setUnalignedRecords(MemoryRecords.EMPTY);
        }
    }

    /** Turns a response that Kafka would not survive, or after which it would not wait, into another error. */
    ApiMessage response(int sender, ApiMessage data) {
        QuorumState quorum = node.client.quorum();
        if (data instanceof FetchResponseData fetch
                && quorum.isUnattached()
                && quorum.hasLeader()
                && !node.hasBug(FETCH_STOPS_UNATTACHED_NODE)) {
            // With this error, Kafka follows the leader that the response names.
            fetch.responses().get(0).partitions().get(0).setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
        }
        boolean isFatal = data instanceof BeginQuorumEpochResponseData
                && !node.voters().contains(sender)
                && !node.hasBug(REMOVED_VOTER_STOPS_LEADER);
        boolean needsBackoff = isRefusalWithoutNews(data) && !node.hasBug(FETCH_HAS_NO_BACKOFF);
        return isFatal || needsBackoff
                ? RaftUtil.errorResponse(ApiKeys.forId(data.apiKey()), Errors.BROKER_NOT_AVAILABLE)
                : data;
    }

    private boolean isRefusalWithoutNews(ApiMessage data) {
        if (data instanceof FetchResponseData fetch) {
            var reply = fetch.responses().get(0).partitions().get(0);
            return reply.errorCode() != 0
                    && !isNews(
                            reply.currentLeader().leaderEpoch(),
                            reply.currentLeader().leaderId());
        } else if (data instanceof FetchSnapshotResponseData fetch) {
            var reply = fetch.topics().get(0).partitions().get(0);
            return reply.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
                    && !isNews(
                            reply.currentLeader().leaderEpoch(),
                            reply.currentLeader().leaderId());
        }
        return false;
    }

    private boolean isNews(int epoch, int leader) {
        QuorumState quorum = node.client.quorum();
        return quorum.epoch() < epoch || quorum.epoch() == epoch && 0 <= leader && !quorum.isFollower();
    }

    /** A leader resigns when its own removal is committed. */
    void afterPoll() {
        QuorumState quorum = node.client.quorum();
        if (quorum.isLeader()
                && !node.voters().contains(node.id())
                && !node.hasBug(REMOVED_LEADER_STAYS)
                && node.controlRecords.lastVoterSetOffset().orElseThrow()
                        < node.log.highWatermark().offset()) {
            node.client.resign(quorum.epoch());
        }
    }

    /** How long an observer sleeps although Kafka polls without a pause. */
    Duration pauseInBusyLoop() {
        if (node.hasBug(OBSERVER_SPINS) || node.client.quorum().isVoter()) {
            throw new IllegalStateException("Kafka's thread polls without a pause, although it has nothing to do");
        }
        return node.settings().heartbeatInterval();
    }
}
