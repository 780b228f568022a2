package org.apache.kafka.raft;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.KRaftVersionRecord;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import seaworthy.Data;
import seaworthy.Entry;
import seaworthy.Membership;

/**
 * Kafka's batches of records as entries, and back. A control record is a no-op entry, unless it changes the voters.
 * The data of that entry is its whole batch.
 */
final class Batches {
    private Batches() {}

    static MemoryRecords copy(RecordBatch batch) {
        ByteBuffer buffer = ByteBuffer.allocate(batch.sizeInBytes());
        batch.writeTo(buffer);
        return MemoryRecords.readableRecords(buffer.flip());
    }

    static List<Entry> toEntries(RecordBatch batch) {
        List<Entry> entries = new ArrayList<>();
        int epoch = batch.partitionLeaderEpoch();
        for (var record : batch) {
            if (!batch.isControlBatch()) {
                entries.add(new Entry(epoch, Data.of(Utils.toArray(record.value()))));
            } else if (ControlRecord.of(record.key(), record.value()).message() instanceof VotersRecord voters
                    && batch.baseOffset() > 0) {
                Data data = Data.of(Utils.toArray(copy(batch).buffer()));
                entries.add(new Entry(epoch, data, Voters.membership(VoterSet.fromVotersRecord(voters))));
            } else {
                entries.add(new Entry(epoch, Data.EMPTY));
            }
        }
        return entries;
    }

    /** The first batch of each log: its leader repeats the version and the voters of the bootstrap snapshot. */
    static RecordBatch first(int epoch, Membership founders) {
        try (var builder = MemoryRecords.builder(
                ByteBuffer.allocate(512),
                RecordBatch.CURRENT_MAGIC_VALUE,
                Compression.NONE,
                TimestampType.CREATE_TIME,
                0,
                1,
                RecordBatch.NO_PRODUCER_ID,
                RecordBatch.NO_PRODUCER_EPOCH,
                RecordBatch.NO_SEQUENCE,
                false,
                true,
                epoch)) {
            builder.appendLeaderChangeMessage(1, new LeaderChangeMessage());
            builder.appendKRaftVersionMessage(1, new KRaftVersionRecord().setKRaftVersion(Voters.VERSIONS.max()));
            builder.appendVotersMessage(1, Voters.of(founders).toVotersRecord((short) 0));
            return builder.build().firstBatch();
        }
    }

    /** The batch that ends with this entry. */
    static RecordBatch fromEntry(long offset, Entry entry) {
        int epoch = (int) entry.term();
        byte[] bytes = entry.data().bytes();
        MemoryRecords records;
        if (entry.membership() != null) {
            records = MemoryRecords.readableRecords(ByteBuffer.wrap(bytes));
        } else if (entry.data().isEmpty()) {
            records = MemoryRecords.withLeaderChangeMessage(
                    offset, 1, epoch, ByteBuffer.allocate(128), new LeaderChangeMessage());
        } else {
            records = MemoryRecords.withRecords(offset, Compression.NONE, epoch, new SimpleRecord(1, bytes));
        }
        return records.firstBatch();
    }
}
