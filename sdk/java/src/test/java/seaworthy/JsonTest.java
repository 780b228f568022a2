package seaworthy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonParser;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonTest {
    record Ballot(long lastRound, Integer node) {}

    record Promise(Map<Ballot, Data> accepted, Map<Integer, Long> counts, Duration lease, Json command) {}

    @Test
    void aRecordComesBackEqual() {
        var accepted = Map.of(new Ballot(Long.MAX_VALUE, null), Data.of(new byte[] {0, -1}));
        var promise = new Promise(accepted, Map.of(1, 2L), Duration.ofMillis(1500), Json.of(List.of(1, "a")));
        Promise copy = new Json(JsonParser.parseString(Json.of(promise).toString())).as(Promise.class);
        assertEquals(promise, copy);
        assertEquals(promise.hashCode(), copy.hashCode());
    }

    @Test
    void fieldsHaveTheNamesOfTheProtocol() {
        assertEquals(
                "{\"last_round\":1,\"node\":null}", Json.of(new Ballot(1, null)).toString());
    }

    @Test
    void aValueThatWouldBeLostIsRefused() {
        assertThrows(IllegalArgumentException.class, () -> Json.of(new Object() {}));
        assertThrows(IllegalArgumentException.class, () -> Json.of(List.of(new Object() {})));
        assertThrows(IllegalArgumentException.class, () -> Json.of(Double.NaN));
    }

    @Test
    void aMissingFieldIsEmptyButNoNumber() {
        Json missing = Json.of(Map.of()).get("a").get("b");
        assertEquals(List.of(), missing.asList(String.class));
        assertThrows(IllegalStateException.class, missing::asLong);
    }
}
