package org.apache.kafka.raft;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.UnalignedMemoryRecords;
import org.apache.kafka.common.record.internal.UnalignedRecords;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.raft.internals.IdentitySerde;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotReader;
import org.apache.kafka.snapshot.RawSnapshotWriter;
import org.apache.kafka.snapshot.RecordsSnapshotWriter;
import org.apache.kafka.snapshot.SnapshotWriter;
import seaworthy.Data;
import seaworthy.Membership;
import seaworthy.Snapshot;

/** A snapshot in Kafka's format, in memory. Its one record that is no control record has the simulator's data. */
final class SnapshotFile implements RawSnapshotWriter, RawSnapshotReader {
    /** The control records alone take about this much. */
    static final int MIN_CHUNK_BYTES = 400;

    private final OffsetAndEpoch id;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final Consumer<SnapshotFile> onFrozen;
    private boolean isFrozen;

    SnapshotFile(OffsetAndEpoch id, Consumer<SnapshotFile> onFrozen) {
        this.id = id;
        this.onFrozen = onFrozen;
    }

    static OffsetAndEpoch id(Snapshot snapshot) {
        return new OffsetAndEpoch(snapshot.index(), (int) snapshot.term());
    }

    /** That of the empty log becomes the bootstrap snapshot, which `kafka-storage format` writes. */
    static SnapshotFile of(Snapshot snapshot, Time time) {
        SnapshotFile file = new SnapshotFile(id(snapshot), frozen -> {});
        var builder = new RecordsSnapshotWriter.Builder()
                .setRawSnapshotWriter(file)
                .setTime(time)
                .setMemoryPool(new SmallBuffers())
                .setMaxBatchSizeBytes(KafkaRaftClient.MAX_BATCH_SIZE_BYTES)
                .setVoterSet(Optional.of(Voters.of(snapshot.membership())));
        fill(builder.build(IdentitySerde.INSTANCE), snapshot.data());
        return file;
    }

    static void fill(SnapshotWriter<ByteBuffer> writer, Data data) {
        try (writer) {
            writer.append(List.of(ByteBuffer.wrap(data.bytes())));
            writer.freeze();
        }
    }

    /** The record for the disk, with the voters that Kafka has written. */
    Snapshot toRecord(long compacted) {
        Data data = Data.EMPTY;
        Membership membership = null;
        for (RecordBatch batch : records().batches()) {
            for (var record : batch) {
                if (!batch.isControlBatch()) {
                    data = Data.of(Utils.toArray(record.value()));
                } else if (ControlRecord.of(record.key(), record.value()).message() instanceof VotersRecord voters) {
                    membership = Voters.membership(VoterSet.fromVotersRecord(voters));
                }
            }
        }
        return new Snapshot(id.offset(), id.epoch(), data, compacted, membership);
    }

    @Override
    public OffsetAndEpoch snapshotId() {
        return id;
    }

    @Override
    public long sizeInBytes() {
        return bytes.size();
    }

    @Override
    public void append(MemoryRecords records) {
        bytes.writeBytes(Utils.toArray(records.buffer()));
    }

    @Override
    public void append(UnalignedMemoryRecords records) {
        bytes.writeBytes(Utils.toArray(records.buffer()));
    }

    @Override
    public boolean isFrozen() {
        return isFrozen;
    }

    @Override
    public void freeze() {
        isFrozen = true;
        onFrozen.accept(this);
    }

    @Override
    public void close() {}

    @Override
    public UnalignedRecords slice(long position, int size) {
        int length = (int) Math.min(size, bytes.size() - position);
        return new UnalignedMemoryRecords(ByteBuffer.wrap(bytes.toByteArray()).slice((int) position, length));
    }

    @Override
    public Records records() {
        return MemoryRecords.readableRecords(ByteBuffer.wrap(bytes.toByteArray()));
    }
}
