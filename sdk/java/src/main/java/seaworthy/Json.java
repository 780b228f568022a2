package seaworthy;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An immutable JSON value, such as a command or a value on the disk.
 *
 * <p>Where the SDK takes an {@code Object}, Gson copies it to JSON at once: a record, a collection, a map, a string, a
 * number, a boolean, an enum or null. The field {@code lastIndex} has the name {@code last_index} in JSON.
 */
public final class Json {
    final JsonElement tree;

    Json(JsonElement tree) {
        this.tree = tree == null ? JsonNull.INSTANCE : tree;
    }

    /** A copy of a value. */
    public static Json of(Object value) {
        return new Json(Codec.toTree(value));
    }

    /** The value as a new object, usually a record. Unknown fields are ignored, and JSON's null is null. */
    public <T> T as(Class<T> type) {
        return Codec.fromTree(tree, type);
    }

    /** The items of an array in a new list, which is empty for null. */
    public <T> List<T> asList(Class<T> type) {
        List<T> items = new ArrayList<>();
        if (!isNull()) {
            for (JsonElement item : tree.getAsJsonArray()) {
                items.add(Codec.fromTree(item, type));
            }
        }
        return items;
    }

    /** The fields of an object in a new map, which is empty for null. */
    public <T> SortedMap<String, T> asMap(Class<T> type) {
        SortedMap<String, T> fields = new TreeMap<>();
        if (!isNull()) {
            tree.getAsJsonObject().asMap().forEach((name, value) -> fields.put(name, Codec.fromTree(value, type)));
        }
        return fields;
    }

    /** A field of an object. A missing one {@link #isNull}, and so is each field of null. */
    public Json get(String name) {
        return isNull() ? this : new Json(tree.getAsJsonObject().get(name));
    }

    public boolean isNull() {
        return tree.isJsonNull();
    }

    public boolean asBoolean() {
        return present().getAsBoolean();
    }

    public int asInt() {
        return Math.toIntExact(asLong());
    }

    public long asLong() {
        return present().getAsLong();
    }

    public String asString() {
        return present().getAsString();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Json json && tree.equals(json.tree);
    }

    @Override
    public int hashCode() {
        // Gson gives a parsed number another hash code than an equal Long.
        return Objects.hashCode(JsonParser.parseString(toString()));
    }

    @Override
    public String toString() {
        return Codec.print(tree);
    }

    private JsonElement present() {
        if (isNull()) {
            throw new IllegalStateException("the JSON value is null or missing");
        }
        return tree;
    }
}
