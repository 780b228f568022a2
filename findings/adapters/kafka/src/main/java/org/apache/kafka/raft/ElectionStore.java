package org.apache.kafka.raft;

import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.server.common.KRaftVersion;
import seaworthy.Json;

/** The file quorum-state: a `term` record, and the leader in an `other` record. */
final class ElectionStore implements QuorumStateStore {
    private record Other(Integer leader) {}

    private final KafkaNode node;
    private ElectionState state;

    ElectionStore(KafkaNode node, int epoch, Integer vote, Json other) {
        this.node = node;
        Json leader = other.get("leader");
        state = new ElectionState(
                epoch,
                leader.isNull() ? OptionalInt.empty() : OptionalInt.of(leader.asInt()),
                Optional.ofNullable(vote).map(Voters::key),
                Set.of());
    }

    @Override
    public Optional<ElectionState> readElectionState() {
        return Optional.of(node.workarounds.restored(state));
    }

    @Override
    public void writeElectionState(ElectionState next, KRaftVersion version) {
        state = next;
        node.writeOther(new Other(next.hasLeader() ? next.leaderId() : null));
        node.writeTerm(next.epoch(), next.hasVoted() ? next.votedKey().id() : null);
        node.atomic();
        node.hasSynced = true;
    }

    @Override
    public Path path() {
        return Path.of("quorum-state");
    }

    @Override
    public void clear() {
        throw new UnsupportedOperationException("KafkaRaftClient never deletes the file");
    }
}
