package seaworthy;

/**
 * The state after the entry at {@code index}. Storing it removes the log up to {@code compacted}. A system without
 * membership changes may leave {@code membership} null.
 */
public record Snapshot(long index, long term, Data data, long compacted, Membership membership) {}
