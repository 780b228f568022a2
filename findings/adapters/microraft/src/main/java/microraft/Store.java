package microraft;

import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import seaworthy.Entry;
import seaworthy.Membership;
import seaworthy.RaftNode;
import seaworthy.RaftStart;
import seaworthy.Snapshot;

/** MicroRaft's store on the simulated disk. */
final class Store implements RaftStore {
    /**
     * The record {@code other}. It has the last complete snapshot, because MicroRaft flushes that before it cuts its log,
     * and the record {@code snapshot} would hide a crash in between.
     */
    private record Metadata(Membership founders, boolean voting, Snapshot snapshot, long membersIndex) {}

    private final RaftNode node;
    private final Map<Long, Map<Integer, SnapshotChunk>> chunks = new TreeMap<>();
    private Metadata metadata;
    private long compacted;
    private boolean hasFlushed;

    Store(RaftNode node, RaftStart start) {
        this.node = node;
        compacted = start.baseIndex();
        metadata = start.other().as(Metadata.class);
        if (metadata == null) {
            metadata = new Metadata(
                    start.membership(), start.membership().voters().contains(node.id()), start.snapshot(), 0);
        }
    }

    RestoredRaftState restore(RaftStart start, long term, Integer vote) {
        Snapshot snapshot = metadata.snapshot();
        List<LogEntry> entries = new ArrayList<>();
        for (Entry entry : recoverLog(start, snapshot)) {
            entries.add(Model.logEntry(snapshot.index() + entries.size() + 1, entry));
        }
        boolean voting = metadata.voting() || Workarounds.votesBySnapshot(node, snapshot);
        return new RestoredRaftState(
                Model.FACTORY
                        .createRaftEndpointPersistentStateBuilder()
                        .setLocalEndpoint(Model.peer(node.id()))
                        .setVoting(voting)
                        .build(),
                Model.view(metadata.founders(), 0),
                Model.FACTORY
                        .createRaftTermPersistentStateBuilder()
                        .setTerm((int) term)
                        .setVotedFor(Model.peer(vote))
                        .build(),
                snapshot.index() == 0
                        ? null
                        : Model.snapshotEntry(
                                snapshot,
                                metadata.membersIndex(),
                                node.settings().maxChunkBytes()),
                entries);
    }

    /** The entries after the snapshot. If a crash came before the log was cut, the checkers get the snapshot here. */
    private List<Entry> recoverLog(RaftStart start, Snapshot snapshot) {
        List<Entry> log = start.log();
        int covered = (int) Math.min(log.size(), snapshot.index() - start.baseIndex());
        List<Entry> rest = log.subList(covered, log.size());
        if (start.snapshot().index() < snapshot.index()) {
            node.atomic();
            truncateLogEntriesUntil(snapshot.index());
            if (!rest.isEmpty() && log.get(covered - 1).term() != snapshot.term()) {
                if (Workarounds.dropsConflictingLog(node)) {
                    return List.of();
                }
                node.writeEntries(snapshot.index() + 1, rest);
            }
        }
        return rest;
    }

    /** Whether MicroRaft has waited for its disk in this step. */
    boolean hasFlushed() {
        return hasFlushed;
    }

    void endStep() {
        hasFlushed = false;
    }

    @Override
    public void flush() {
        hasFlushed = true;
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) {
        metadata = new Metadata(metadata.founders(), state.isVoting(), metadata.snapshot(), metadata.membersIndex());
        node.writeOther(metadata);
        flush();
    }

    /** The founders are in the record of the endpoint, which MicroRaft has just written. */
    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView founders) {
        flush();
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) {
        node.writeTerm(state.getTerm(), Model.id(state.getVotedFor()));
        flush();
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) {
        node.writeEntries(
                entries.get(0).getIndex(), entries.stream().map(Model::entry).toList());
    }

    @Override
    public void truncateLogEntriesFrom(long index) {
        node.writeEntries(index, List.of());
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) {
        var parts = chunks.computeIfAbsent(chunk.getIndex(), index -> new TreeMap<>());
        parts.put(chunk.getSnapshotChunkIndex(), chunk);
        if (parts.size() == chunk.getSnapshotChunkCount()) {
            Snapshot snapshot = Model.snapshot(List.copyOf(parts.values()));
            long membersIndex = chunk.getGroupMembersView().getLogIndex();
            metadata = new Metadata(metadata.founders(), metadata.voting(), snapshot, membersIndex);
            node.writeOther(metadata);
            chunks.remove(chunk.getIndex());
        }
    }

    @Override
    public void deleteSnapshotChunks(long index, int count) {
        chunks.remove(index);
    }

    @Override
    public void truncateLogEntriesUntil(long index) {
        Snapshot last = metadata.snapshot();
        compacted = Math.max(compacted, index);
        node.writeSnapshot(new Snapshot(last.index(), last.term(), last.data(), compacted, last.membership()));
    }
}
