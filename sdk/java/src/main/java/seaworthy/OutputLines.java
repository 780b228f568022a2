package seaworthy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Map;

/**
 * The lines for the simulator. They have the bytes that Gson would print, at a fraction of its cost. Gson itself prints
 * each unusual value, such as a fraction or a text with an escape.
 */
final class OutputLines {
    private final OutputStream stream;
    private byte[] buffer = new byte[1 << 14];
    private int end;
    /** The end of the last whole line. */
    private int complete;

    OutputLines(OutputStream stream) {
        this.stream = stream;
    }

    /** Adds a whole line, or nothing if it throws. */
    void add(JsonElement line) {
        end = complete;
        value(line);
        put('\n');
        complete = end;
    }

    void flush() throws IOException {
        stream.write(buffer, 0, complete);
        complete = 0;
    }

    private void value(JsonElement value) {
        if (value instanceof JsonPrimitive primitive) {
            primitive(primitive);
        } else if (value instanceof JsonObject object) {
            object(object);
        } else if (value instanceof JsonArray array) {
            array(array);
        } else {
            putPlain("null");
        }
    }

    private void object(JsonObject object) {
        put('{');
        int first = end;
        for (Map.Entry<String, JsonElement> field : object.entrySet()) {
            if (first < end) {
                put(',');
            }
            string(field.getKey());
            put(':');
            value(field.getValue());
        }
        put('}');
    }

    private void array(JsonArray array) {
        put('[');
        for (int i = 0; i < array.size(); i++) {
            if (i > 0) {
                put(',');
            }
            value(array.get(i));
        }
        put(']');
    }

    private void primitive(JsonPrimitive value) {
        if (value.isString()) {
            string(value.getAsString());
        } else if (value.isBoolean()) {
            putPlain(value.getAsBoolean() ? "true" : "false");
        } else if (value.getAsNumber() instanceof Long || value.getAsNumber() instanceof Integer) {
            putPlain(value.getAsNumber().toString());
        } else {
            printWithGson(value);
        }
    }

    private void string(String text) {
        put('"');
        if (putPlain(text)) {
            put('"');
        } else {
            end--;
            printWithGson(new JsonPrimitive(text));
        }
    }

    /** Adds the text only if it is ASCII and needs no escape, and returns whether it is. */
    private boolean putPlain(String text) {
        int length = text.length();
        byte[] bytes = reserve(length);
        int start = end;
        for (int i = 0; i < length; i++) {
            char character = text.charAt(i);
            if (character < ' ' || '~' < character || character == '"' || character == '\\') {
                return false;
            }
            bytes[start + i] = (byte) character;
        }
        end += length;
        return true;
    }

    private void printWithGson(JsonPrimitive value) {
        byte[] text = Codec.print(value).getBytes(UTF_8);
        System.arraycopy(text, 0, reserve(text.length), end, text.length);
        end += text.length;
    }

    private void put(char character) {
        reserve(1)[end++] = (byte) character;
    }

    private byte[] reserve(int length) {
        if (buffer.length - end < length) {
            buffer = Arrays.copyOf(buffer, 2 * (end + length));
        }
        return buffer;
    }
}
