package seaworthy;

import com.google.gson.JsonObject;
import java.util.Map;

/** An answer of this step, which can be changed until the step ends. */
public final class Reply {
    private final JsonObject fields;

    Reply(JsonObject fields) {
        this.fields = fields;
    }

    /** With convergence: the versions that an update has reached, or a read reflects. See {@link Node#showVersions}. */
    public Reply versions(Map<String, ?> versions) {
        fields.add("versions", Codec.toTree(versions));
        return this;
    }

    /** The answer leaves at once, and does not wait for the disk. */
    public Reply early() {
        fields.addProperty("early", true);
        return this;
    }
}
