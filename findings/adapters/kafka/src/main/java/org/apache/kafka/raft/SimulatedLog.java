package org.apache.kafka.raft;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotReader;
import org.apache.kafka.snapshot.RawSnapshotWriter;
import seaworthy.Entry;
import seaworthy.RaftStart;
import seaworthy.Snapshot;

/** The log and its snapshots on the simulator's disk, in place of KafkaRaftLog. */
final class SimulatedLog implements RaftLog {
    private static final TopicPartition PARTITION = new TopicPartition("m", 0);

    private final KafkaNode node;
    private final NavigableMap<Long, RecordBatch> batches = new TreeMap<>();
    private final NavigableMap<OffsetAndEpoch, SnapshotFile> snapshots = new TreeMap<>();

    /** The first offset, with the epoch before it. */
    private OffsetAndEpoch base;

    private long highWatermark;

    SimulatedLog(KafkaNode node, RaftStart start) {
        this.node = node;
        base = new OffsetAndEpoch(start.baseIndex(), (int) start.baseTerm());
        Snapshot snapshot = start.snapshot();
        highWatermark = snapshot.index();
        snapshots.put(SnapshotFile.id(snapshot), SnapshotFile.of(snapshot, node.time));
        List<Entry> entries = start.log();
        while (end() - base.offset() < entries.size()) {
            Entry entry = entries.get((int) (end() - base.offset()));
            // After a snapshot these may not be the founders, but then Kafka never reads the first batch.
            RecordBatch batch = end() == 0
                    ? Batches.first((int) entry.term(), start.membership())
                    : Batches.fromEntry(end(), entry);
            batches.tailMap(batch.baseOffset()).clear();
            batches.put(batch.baseOffset(), batch);
        }
    }

    /** Stores the latest snapshot, and removes the whole batches before the offset. */
    void compact(long offset) {
        while (!batches.isEmpty() && batches.firstEntry().getValue().nextOffset() <= offset) {
            base = endOf(batches.pollFirstEntry().getValue());
        }
        snapshots.headMap(base).clear();
        node.writeSnapshot(snapshots.lastEntry().getValue().toRecord(base.offset()));
        node.hasSynced = true;
    }

    @Override
    public LogAppendInfo appendAsLeader(Records records, int epoch) {
        return appendAsFollower(records, epoch);
    }

    @Override
    public LogAppendInfo appendAsFollower(Records records, int epoch) {
        long first = end();
        List<Entry> entries = new ArrayList<>();
        for (RecordBatch batch : records.batches()) {
            if (batch.baseOffset() != end() || epoch < batch.partitionLeaderEpoch()) {
                throw new IllegalStateException("in epoch " + epoch + ", the offset " + end() + " gets " + batch);
            }
            batches.put(batch.baseOffset(), Batches.copy(batch).firstBatch());
            entries.addAll(Batches.toEntries(batch));
        }
        node.writeEntries(first + 1, entries);
        return new LogAppendInfo(first, end() - 1);
    }

    @Override
    public LogFetchInfo read(long offset, Isolation isolation, int maxBytes) {
        if (offset < base.offset() || end() < offset) {
            throw new IllegalArgumentException("the offset " + offset + " is not in the log");
        }
        long first = offset == end() ? offset : batches.floorKey(offset);
        long limit = Math.min(
                first + node.settings().maxBatchEntries(), isolation == Isolation.COMMITTED ? highWatermark : end());
        Collection<RecordBatch> found =
                batches.subMap(first, Math.max(first, limit)).values();
        int size = 0;
        for (RecordBatch batch : found) {
            size += batch.sizeInBytes();
        }
        ByteBuffer buffer = ByteBuffer.allocate(size);
        found.forEach(batch -> batch.writeTo(buffer));
        return new LogFetchInfo(MemoryRecords.readableRecords(buffer.flip()), new LogOffsetMetadata(first));
    }

    @Override
    public void truncateTo(long offset) {
        if (offset < highWatermark) {
            throw new IllegalArgumentException("truncation to " + offset + " is below the high watermark");
        }
        batches.tailMap(offset).clear();
        node.writeEntries(offset + 1, List.of());
        node.workarounds.afterTruncation(offset);
    }

    @Override
    public boolean truncateToLatestSnapshot() {
        if (snapshots.lastKey().compareTo(new OffsetAndEpoch(end(), lastFetchedEpoch())) <= 0) {
            return false;
        }
        batches.clear();
        base = snapshots.lastKey();
        highWatermark = base.offset();
        compact(base.offset());
        node.workarounds.afterTruncation(base.offset() - 1);
        return true;
    }

    @Override
    public OffsetAndEpoch endOffsetForEpoch(int epoch) {
        for (RecordBatch batch : batches.descendingMap().values()) {
            if (batch.partitionLeaderEpoch() <= epoch) {
                return endOf(batch);
            }
        }
        return base;
    }

    @Override
    public int lastFetchedEpoch() {
        return batches.isEmpty() ? base.epoch() : batches.lastEntry().getValue().partitionLeaderEpoch();
    }

    @Override
    public long startOffset() {
        return base.offset();
    }

    @Override
    public LogOffsetMetadata endOffset() {
        return new LogOffsetMetadata(end());
    }

    @Override
    public LogOffsetMetadata highWatermark() {
        return new LogOffsetMetadata(highWatermark);
    }

    @Override
    public void updateHighWatermark(LogOffsetMetadata offset) {
        highWatermark = offset.offset();
    }

    @Override
    public void flush(boolean includesEmptySegment) {
        node.hasSynced = true;
    }

    @Override
    public void initializeLeaderEpoch(int epoch) {}

    @Override
    public TopicPartition topicPartition() {
        return PARTITION;
    }

    @Override
    public Uuid topicId() {
        return Uuid.METADATA_TOPIC_ID;
    }

    @Override
    public Optional<RawSnapshotWriter> createNewSnapshot(OffsetAndEpoch id) {
        return id.offset() < base.offset() ? Optional.empty() : createNewSnapshotUnchecked(id);
    }

    @Override
    public Optional<RawSnapshotWriter> createNewSnapshotUnchecked(OffsetAndEpoch id) {
        return snapshots.containsKey(id)
                ? Optional.empty()
                : Optional.of(new SnapshotFile(id, file -> snapshots.put(id, file)));
    }

    @Override
    public Optional<RawSnapshotReader> readSnapshot(OffsetAndEpoch id) {
        return Optional.ofNullable(snapshots.get(id));
    }

    @Override
    public Optional<RawSnapshotReader> latestSnapshot() {
        return readSnapshot(snapshots.lastKey());
    }

    @Override
    public Optional<OffsetAndEpoch> latestSnapshotId() {
        return Optional.of(snapshots.lastKey());
    }

    /** Kafka's own log always begins at a snapshot, and the client needs only the id of that one. */
    @Override
    public Optional<OffsetAndEpoch> earliestSnapshotId() {
        return Optional.of(base);
    }

    @Override
    public void onSnapshotFrozen(OffsetAndEpoch id) {}

    @Override
    public boolean deleteBeforeSnapshot(OffsetAndEpoch id) {
        return false;
    }

    @Override
    public boolean maybeClean() {
        return false;
    }

    private long end() {
        return batches.isEmpty()
                ? base.offset()
                : batches.lastEntry().getValue().nextOffset();
    }

    private static OffsetAndEpoch endOf(RecordBatch batch) {
        return new OffsetAndEpoch(batch.nextOffset(), batch.partitionLeaderEpoch());
    }
}
