package seaworthy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Lines are read and written as Gson would do it. */
class LinesTest {
    private static final String USUAL =
            "{\"a\":[0,-7,10,999999999999999,true,false,null,[],{}],\"\":{\"é→😀\":\"x y\",\"b\":\"\"},\"a2\":1}";

    @Test
    void aLineWithAnyEditIsParsedOrRefusedAsByGson() {
        Random random = new Random(1);
        String characters = "{}[]\",:\\ -.0019eEntu\t";
        for (int i = 0; i < 5000; i++) {
            StringBuilder line = new StringBuilder(USUAL);
            for (int edits = i % 3; edits > 0; edits--) {
                int at = random.nextInt(line.length());
                int character = random.nextInt(characters.length());
                line.replace(
                        at, at + random.nextInt(2), characters.substring(character, character + random.nextInt(2)));
            }
            byte[] bytes = line.toString().getBytes(UTF_8);
            int end = i % 10 == 9 ? random.nextInt(bytes.length) : bytes.length;
            String text = new String(bytes, 0, end, UTF_8);
            assertEquals(
                    outcome(() -> JsonParser.parseString(text)), outcome(() -> JsonScanner.parse(bytes, 0, end)), text);
        }
    }

    @Test
    void linesArriveWholeInReadsOfAnySize() throws IOException {
        List<String> lines = List.of("1", USUAL, '"' + "long".repeat(20_000) + '"', "[]", "\"no newline\"");
        for (int size : new int[] {1, 2, 7, 5000, 100_000}) {
            var inputs = new InputLines(
                    new ByteArrayInputStream(String.join("\n", lines).getBytes(UTF_8)) {
                        @Override
                        public int read(byte[] buffer, int offset, int length) {
                            return super.read(buffer, offset, Math.min(length, size));
                        }
                    });
            for (String line : lines) {
                assertEquals(line, inputs.next().toString());
            }
            assertNull(inputs.next());
        }
    }

    @Test
    void outputsHaveTheBytesThatGsonPrints() throws IOException {
        List<Object> values = new ArrayList<>(List.of(Long.MIN_VALUE, -1, 1.0, 1e300, (short) 2, "a".repeat(50_000)));
        for (char character : "\u2028\ud800😀".toCharArray()) {
            values.add("a" + character);
        }
        for (char character = 0; character < 300; character++) {
            values.add(Codec.object("a" + character, character + "b"));
        }
        values.add(JsonParser.parseString(USUAL));
        JsonElement line = Codec.toTree(values);
        var bytes = new ByteArrayOutputStream();
        var outputs = new OutputLines(bytes);
        outputs.add(line);
        outputs.flush();
        assertArrayEquals((line + "\n").getBytes(UTF_8), bytes.toByteArray());
    }

    @Test
    void anOutputThatIsRefusedLeavesNothing() throws IOException {
        var bytes = new ByteArrayOutputStream();
        var outputs = new OutputLines(bytes);
        var wrong = new JsonArray();
        wrong.add(Double.NaN);
        outputs.add(Codec.toTree(1));
        assertThrows(IllegalArgumentException.class, () -> outputs.add(wrong));
        outputs.add(Codec.toTree(2));
        outputs.flush();
        outputs.flush();
        assertEquals("1\n2\n", bytes.toString(UTF_8));
    }

    private static String outcome(Supplier<JsonElement> parser) {
        try {
            return parser.get().toString();
        } catch (JsonParseException error) {
            return "refused: " + error.getMessage();
        }
    }
}
