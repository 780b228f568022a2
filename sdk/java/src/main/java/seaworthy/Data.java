package seaworthy;

import java.io.Serializable;
import java.util.HexFormat;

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
