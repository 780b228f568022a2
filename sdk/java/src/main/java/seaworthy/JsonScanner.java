package seaworthy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;

/**
 * Parses the usual line of the simulator directly from its bytes, at a fraction of Gson's cost. Each method returns null
 * for anything unusual, such as an escape, a fraction, a space or a mistake. Gson then parses the whole line.
 */
final class JsonScanner {
    /** Gson compares a longer number that it has parsed as a double, so a Long would not behave the same. */
    private static final int MAX_DIGITS = 15;

    private final byte[] bytes;
    private final int end;
    private int at;

    private JsonScanner(byte[] bytes, int start, int end) {
        this.bytes = bytes;
        this.end = end;
        at = start;
    }

    static JsonElement parse(byte[] bytes, int start, int end) {
        JsonScanner scanner = new JsonScanner(bytes, start, end);
        JsonElement value = scanner.value();
        if (value != null && scanner.at == end) {
            return value;
        }
        return JsonParser.parseString(new String(bytes, start, end - start, UTF_8));
    }

    private JsonElement value() {
        return switch (at < end ? bytes[at] : 0) {
            case '{' -> object();
            case '[' -> array();
            case '"' -> {
                String text = string();
                yield text == null ? null : new JsonPrimitive(text);
            }
            case 't' -> word("true", new JsonPrimitive(true));
            case 'f' -> word("false", new JsonPrimitive(false));
            case 'n' -> word("null", JsonNull.INSTANCE);
            default -> number();
        };
    }

    private JsonObject object() {
        JsonObject object = new JsonObject();
        at++;
        if (skip('}')) {
            return object;
        }
        do {
            String name = string();
            JsonElement value = name != null && skip(':') ? value() : null;
            if (value == null) {
                return null;
            }
            object.add(name, value);
        } while (skip(','));
        return skip('}') ? object : null;
    }

    private JsonArray array() {
        JsonArray array = new JsonArray();
        at++;
        if (skip(']')) {
            return array;
        }
        do {
            JsonElement item = value();
            if (item == null) {
                return null;
            }
            array.add(item);
        } while (skip(','));
        return skip(']') ? array : null;
    }

    private String string() {
        if (!skip('"')) {
            return null;
        }
        byte[] line = bytes;
        int start = at;
        for (int i = start, limit = end; i < limit && line[i] != '\\'; i++) {
            if (line[i] == '"') {
                at = i + 1;
                return new String(line, start, i - start, UTF_8);
            }
        }
        return null;
    }

    private JsonElement number() {
        boolean isNegative = skip('-');
        int start = at;
        long value = 0;
        while (at < end && '0' <= bytes[at] && bytes[at] <= '9') {
            value = 10 * value + bytes[at++] - '0';
        }
        int digits = at - start;
        if (digits == 0 || MAX_DIGITS < digits || bytes[start] == '0' && (isNegative || digits > 1)) {
            return null;
        }
        return new JsonPrimitive(isNegative ? -value : value);
    }

    private JsonElement word(String word, JsonElement value) {
        for (int i = 0; i < word.length(); i++) {
            if (!skip(word.charAt(i))) {
                return null;
            }
        }
        return value;
    }

    private boolean skip(char expected) {
        if (at < end && bytes[at] == expected) {
            at++;
            return true;
        }
        return false;
    }
}
