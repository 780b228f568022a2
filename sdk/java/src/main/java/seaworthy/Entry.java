package seaworthy;

/** An entry of a Raft's log. {@code membership} is null, unless the entry changes the configuration. */
public record Entry(long term, Data data, Membership membership) {
    public Entry(long term, Data data) {
        this(term, data, null);
    }
}
