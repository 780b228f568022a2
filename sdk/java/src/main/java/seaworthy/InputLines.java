package seaworthy;

import com.google.gson.JsonElement;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** The lines of the simulator, each parsed where it has arrived in the buffer. */
final class InputLines {
    /** A longer read of a file allocates native memory. */
    private static final int READ_BYTES = 8192;

    private final InputStream stream;
    private byte[] buffer = new byte[2 * READ_BYTES];
    // The bytes that have been read and not yet parsed.
    private int start;
    private int end;

    InputLines(InputStream stream) {
        this.stream = stream;
    }

    /** Waits for a line. Returns null when the stream has ended. */
    JsonElement next() throws IOException {
        int length = findNewline(start) - start;
        while (start + length == end && read()) {
            length = findNewline(start + length) - start;
        }
        if (start == end) {
            return null;
        }
        JsonElement line = JsonScanner.parse(buffer, start, start + length);
        start = Math.min(start + length + 1, end);
        return line;
    }

    private int findNewline(int from) {
        byte[] bytes = buffer;
        int at = from;
        for (int limit = end; at < limit && bytes[at] != '\n'; ) {
            at++;
        }
        return at;
    }

    private boolean read() throws IOException {
        if (start > 0) {
            System.arraycopy(buffer, start, buffer, 0, end - start);
            end -= start;
            start = 0;
        }
        if (buffer.length < end + READ_BYTES) {
            buffer = Arrays.copyOf(buffer, 2 * buffer.length);
        }
        int count = stream.read(buffer, end, READ_BYTES);
        end += Math.max(count, 0);
        return count > 0;
    }
}
