package seaworthy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.Serializable;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PayloadTest {
    private record Append(Role role, Long commit, List<Object> entries) implements Serializable {}

    @Test
    void aSerializedMessageArrivesEqual() {
        var message = new Append(Role.LEADER, null, List.of(new Data("0a"), new ArrayList<>(List.of(1, "é"))));
        assertEquals(message, Serialization.decode(Serialization.encode(message), Append.class));
    }

    @Test
    void otherObjectsAndBytesAreRefused() {
        var message = new Append(Role.LEADER, 1L, List.of(new Object()));
        assertThrows(UncheckedIOException.class, () -> Serialization.encode(message));
        assertThrows(IllegalArgumentException.class, () -> Serialization.decode(new byte[3], Append.class));
    }

    @Test
    void chunksJoinToTheirData() {
        var data = new Data("010203");
        assertEquals(List.of(new Data("0102"), new Data("03")), data.split(2));
        assertEquals(data, Data.join(data.split(1)));
        assertEquals(List.of(data), data.split(Integer.MAX_VALUE));
        assertEquals(List.of(Data.EMPTY), Data.EMPTY.split(1));
        assertThrows(IllegalArgumentException.class, () -> data.split(0));
    }
}
