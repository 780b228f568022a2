package seaworthy;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/** The immutable bytes of an entry or a snapshot, which a Raft passes on unchanged. */
public final class Data implements Serializable {
    /** The data of a no-op entry. */
    public static final Data EMPTY = new Data("");

    private static final long serialVersionUID = 1;

    private final String hex;

    Data(String hex) {
        this.hex = hex;
    }

    public static Data of(byte[] bytes) {
        return new Data(HexFormat.of().formatHex(bytes));
    }

    /** The reverse of {@link #split}. */
    public static Data join(List<Data> chunks) {
        return new Data(chunks.stream().map(chunk -> chunk.hex).collect(Collectors.joining()));
    }

    /** One chunk or more, for {@link Settings#maxChunkBytes}. */
    public List<Data> split(int maxBytes) {
        if (maxBytes < 1) {
            throw new IllegalArgumentException("a chunk needs at least one byte, not " + maxBytes);
        }
        List<Data> chunks = new ArrayList<>();
        long digits = 2L * maxBytes;
        for (long at = 0; at < hex.length() || at == 0; at += digits) {
            chunks.add(new Data(hex.substring((int) at, (int) Math.min(hex.length(), at + digits))));
        }
        return chunks;
    }

    /** A new array. */
    public byte[] bytes() {
        return HexFormat.of().parseHex(hex);
    }

    public boolean isEmpty() {
        return hex.isEmpty();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Data data && hex.equals(data.hex);
    }

    @Override
    public int hashCode() {
        return hex.hashCode();
    }

    /** Two hexadecimal digits per byte, as in JSON. */
    @Override
    public String toString() {
        return hex;
    }
}
