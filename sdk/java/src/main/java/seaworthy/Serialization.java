package seaworthy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Turns a library's serializable messages into payloads and back. All nodes have the same classes, so a payload names
 * them without listing their fields, which makes it shorter and faster to read than Java's usual format.
 */
public final class Serialization {
    private static final Map<String, ObjectStreamClass> CLASSES = new ConcurrentHashMap<>();

    private Serialization() {}

    /** The bytes for {@link BaseNode#sendPayload}. */
    public static byte[] encode(Serializable value) {
        var bytes = new ByteArrayOutputStream(256);
        try (var output = new Output(bytes)) {
            output.writeObject(value);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
        return bytes.toByteArray();
    }

    /** A copy of the encoded value. As with any deserialization, the bytes must come from your own program. */
    public static <T> T decode(byte[] payload, Class<T> type) {
        try (var input = new Input(payload)) {
            return type.cast(input.readObject());
        } catch (IOException | ClassNotFoundException error) {
            throw new IllegalArgumentException("the payload does not come from Serialization.encode", error);
        }
    }

    private static final class Output extends ObjectOutputStream {
        Output(ByteArrayOutputStream bytes) throws IOException {
            super(bytes);
        }

        @Override
        protected void writeClassDescriptor(ObjectStreamClass descriptor) throws IOException {
            writeUTF(descriptor.getName());
        }
    }

    private static final class Input extends ObjectInputStream {
        Input(byte[] payload) throws IOException {
            super(new ByteArrayInputStream(payload));
        }

        @Override
        protected ObjectStreamClass readClassDescriptor() throws IOException, ClassNotFoundException {
            String name = readUTF();
            if (!CLASSES.containsKey(name)) {
                CLASSES.put(name, ObjectStreamClass.lookupAny(Class.forName(name)));
            }
            return CLASSES.get(name);
        }

        @Override
        protected Class<?> resolveClass(ObjectStreamClass descriptor) {
            return descriptor.forClass();
        }
    }
}
