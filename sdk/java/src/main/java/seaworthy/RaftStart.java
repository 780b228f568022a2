package seaworthy;

import java.util.List;

/** What a {@link RaftNode} starts from, at first and after each crash. Term, vote and commit are in its fields. */
public final class RaftStart {
    final Json input;

    RaftStart(Json input) {
        if (input.get("log").isNull()) {
            throw new IllegalStateException("a Raft declares no guarantee and has clients: call serve for others");
        }
        this.input = input;
    }

    /** The members at the snapshot. A node that is added later starts with the founders. */
    public Membership membership() {
        return input.get("membership").as(Membership.class);
    }

    /** The last durable snapshot; at first that of the empty log, with the index 0. */
    public Snapshot snapshot() {
        Snapshot stored = input.get("snapshot").as(Snapshot.class);
        return new Snapshot(stored.index(), stored.term(), stored.data(), baseIndex(), membership());
    }

    /** The index of the entry before {@link #log}. */
    public long baseIndex() {
        return input.get("base").get("index").asLong();
    }

    /** The term of the entry before {@link #log}. */
    public long baseTerm() {
        return input.get("base").get("term").asLong();
    }

    /** The durable entries, in a new list. */
    public List<Entry> log() {
        return input.get("log").asList(Entry.class);
    }

    /** The last durable value of {@link RaftNode#writeOther}, or JSON's null. */
    public Json other() {
        return input.get("other");
    }
}
