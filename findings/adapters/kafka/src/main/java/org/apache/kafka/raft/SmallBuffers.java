package org.apache.kafka.raft;

import java.nio.ByteBuffer;
import org.apache.kafka.common.memory.MemoryPool;

/** Kafka asks for 8 MiB per batch, which takes longer to clear than a whole run. It enlarges a buffer that is full. */
final class SmallBuffers implements MemoryPool {
    @Override
    public ByteBuffer tryAllocate(int size) {
        return ByteBuffer.allocate(1024);
    }

    @Override
    public void release(ByteBuffer buffer) {}

    @Override
    public long size() {
        return Long.MAX_VALUE;
    }

    @Override
    public long availableMemory() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean isOutOfMemory() {
        return false;
    }
}
