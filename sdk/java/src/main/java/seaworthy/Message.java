package seaworthy;

import java.util.Base64;

/** A message that has arrived. */
public final class Message {
    private final Json fields;

    Message(Json fields) {
        this.fields = fields;
    }

    /** The simple name of the record that was sent, or the kind that the sender has named. */
    public String kind() {
        return fields.get("type").asString();
    }

    /** Whether a record of this class was sent. */
    public boolean is(Class<? extends Record> type) {
        return kind().equals(type.getSimpleName());
    }

    /** The fields as a new object, usually of the class that was sent. */
    public <T> T as(Class<T> type) {
        return fields.as(type);
    }

    /** One field, by its name in JSON. */
    public Json get(String name) {
        return fields.get(name);
    }

    /** The bytes that the sender has passed to {@link BaseNode#sendPayload}. */
    public byte[] payload() {
        return Base64.getDecoder().decode(fields.get("payload").asString());
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
