package libraryalone;

import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A store in which writes take effect at the next flush, all at once. */
final class MemoryStore implements RaftStore {
    private final List<Runnable> unflushed = new ArrayList<>();
    private final TreeMap<Long, LogEntry> log = new TreeMap<>();
    private final Map<Long, Map<Integer, SnapshotChunk>> chunks = new TreeMap<>();
    private RaftEndpointPersistentState endpoint;
    private RaftGroupMembersView founders;
    private RaftTermPersistentState term;
    private SnapshotEntry snapshot;
    private boolean losesPowerAfterSnapshot;

    /** The flush that completes the first snapshot is the last thing that the node does before its restart. */
    void losePowerAfterSnapshot() {
        losesPowerAfterSnapshot = true;
    }

    boolean hasPower() {
        return !losesPowerAfterSnapshot || snapshot == null;
    }

    RestoredRaftState recover() {
        unflushed.clear();
        losesPowerAfterSnapshot = false;
        long covered = snapshot == null ? 0 : snapshot.getIndex();
        return new RestoredRaftState(
                endpoint,
                founders,
                term,
                snapshot,
                List.copyOf(log.tailMap(covered + 1).values()));
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) {
        unflushed.add(() -> endpoint = state);
        flush();
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) {
        unflushed.add(() -> founders = members);
        flush();
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) {
        unflushed.add(() -> term = state);
        flush();
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) {
        entries.forEach(entry -> unflushed.add(() -> log.put(entry.getIndex(), entry)));
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) {
        unflushed.add(() -> add(chunk));
    }

    @Override
    public void truncateLogEntriesFrom(long index) {
        unflushed.add(() -> log.tailMap(index).clear());
    }

    @Override
    public void truncateLogEntriesUntil(long index) {
        unflushed.add(() -> log.headMap(index + 1).clear());
    }

    @Override
    public void deleteSnapshotChunks(long index, int count) {
        unflushed.add(() -> chunks.remove(index));
    }

    @Override
    public void flush() {
        if (hasPower()) {
            unflushed.forEach(Runnable::run);
        }
        unflushed.clear();
    }

    private void add(SnapshotChunk chunk) {
        var parts = chunks.computeIfAbsent(chunk.getIndex(), index -> new TreeMap<>());
        parts.put(chunk.getSnapshotChunkIndex(), chunk);
        if (parts.size() == chunk.getSnapshotChunkCount()) {
            snapshot = new DefaultRaftModelFactory()
                    .createSnapshotEntryBuilder()
                    .setIndex(chunk.getIndex())
                    .setTerm(chunk.getTerm())
                    .setGroupMembersView(chunk.getGroupMembersView())
                    .setSnapshotChunks(List.copyOf(parts.values()))
                    .build();
        }
    }
}
