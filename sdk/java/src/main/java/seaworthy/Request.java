package seaworthy;

/** A client's command. A repeated request has a new token, and the same client and sequence. */
public final class Request {
    private final Json input;

    Request(Json input) {
        this.input = input;
    }

    /** Names the request in {@link Node#reply} and {@link Node#refuse}, on this node until it crashes. */
    public long token() {
        return input.get("token").asLong();
    }

    public long client() {
        return input.get("client").asLong();
    }

    public long sequence() {
        return input.get("sequence").asLong();
    }

    /** An object with a {@code type}. */
    public Json command() {
        return input.get("command");
    }
}
