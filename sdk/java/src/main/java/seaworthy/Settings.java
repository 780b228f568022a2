package seaworthy;

import java.time.Duration;

/** The settings of the scenario, which suit its network. Only a Raft needs more than the three times. */
public final class Settings {
    private final Json fields;

    Settings(Json fields) {
        this.fields = fields;
    }

    public Duration heartbeatInterval() {
        return Codec.duration(fields.get("heartbeat_interval").asLong());
    }

    public Duration electionTimeoutMin() {
        return Codec.duration(fields.get("election_timeout_min").asLong());
    }

    public Duration electionTimeoutMax() {
        return Codec.duration(fields.get("election_timeout_max").asLong());
    }

    /** Entries per message. Obey it: some bugs need small batches. */
    public int maxBatchEntries() {
        return limit("max_batch_entries");
    }

    /** Unacknowledged appends per follower. It may be ignored. */
    public int maxInflightMessages() {
        return limit("max_inflight_messages");
    }

    /** Bytes of a snapshot per message. It may be ignored. */
    public int maxChunkBytes() {
        return limit("max_chunk_bytes");
    }

    /** For a system with the feature {@code pre_vote}. */
    public boolean preVote() {
        return fields.get("pre_vote").asBoolean();
    }

    /** For a system with the feature {@code check_quorum}. */
    public boolean checkQuorum() {
        return fields.get("check_quorum").asBoolean();
    }

    private int limit(String name) {
        return (int) Math.min(fields.get(name).asLong(), Integer.MAX_VALUE);
    }
}
