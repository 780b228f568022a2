package seaworthy;

import com.google.gson.JsonObject;

/** A message of this step, which can be changed until the step ends. */
public final class Outgoing {
    private final JsonObject fields;

    Outgoing(JsonObject fields) {
        this.fields = fields;
    }

    /** Sets a field, such as the {@code last_index} that the checkers read in a Raft's {@code RequestVote}. */
    public Outgoing with(String name, Object value) {
        if (name.equals("to") || name.equals("type") || name.equals("early")) {
            throw new IllegalArgumentException(
                    "the simulator uses the field `" + name + "` of a message: rename yours");
        }
        fields.add(name, Codec.toTree(value));
        return this;
    }

    /** The message leaves at once, and does not wait for the disk. */
    public Outgoing early() {
        fields.addProperty("early", true);
        return this;
    }
}
