package seaworthy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scripted.TrapNode;

/** One process from the launcher, which is asked for each trap of determinism. */
class ProcessTest {
    private static Process process;

    @BeforeAll
    static void launch(@TempDir Path folder) throws IOException {
        Path script = folder.resolve("a node's script");
        Launcher.write(script, TrapNode.class.getName());
        ProcessBuilder builder = new ProcessBuilder(script.toString());
        builder.environment().putAll(Map.of("TZ", "Asia/Tokyo", "JAVA_TOOL_OPTIONS", "-Duser.language=tr"));
        process = builder.start();
    }

    @AfterAll
    static void endsDespiteItsThreadAndHasLoggedToStderr() throws Exception {
        process.getOutputStream().close();
        assertTrue(process.waitFor(5, TimeUnit.MINUTES));
        assertEquals(0, process.exitValue());
        assertTrue(process.errorReader().lines().anyMatch("a banner"::equals));
    }

    @Test
    void immutableCollectionsHaveAFixedOrder() throws IOException {
        assertEquals(
                "[[1,2,3,4,5,6,7,8],[2,1],[1,2,3]]",
                start("immutable", 1).get("value").toString());
    }

    @Test
    void identityHashCodesAreConstant() throws IOException {
        assertEquals(
                List.of(TimeUnit.values()) + " java.lang.Object@1",
                start("identity", 1).get("value").asString());
    }

    @Test
    void sharedGeneratorsFollowTheSeed() throws IOException {
        for (String trap : List.of("math", "thread-local", "shuffle")) {
            Json first = start(trap, 1);
            assertNotEquals(first, start(trap, 2));
            assertEquals(first, start(trap, 1));
        }
    }

    @Test
    void zoneLocaleAndClockAreNotThoseOfTheMachine() throws IOException {
        assertEquals(
                "UTC en_US 2001-09-09T01:46:40.000005Z",
                start("place", 1).get("value").asString());
    }

    @Test
    void tasksRunInOrderAndAnEndlessDelayIsNoDeadline() throws IOException {
        Json output = start("tasks", 1);
        assertEquals(List.of("a", "b", "c"), output.get("notes").asList(String.class));
        assertTrue(output.get("deadline").isNull());
    }

    @Test
    void aCallFromAnotherThreadFailsEvenIfItIsCaught() throws IOException {
        assertError("thread", "(?s)IllegalStateException: another thread .*");
    }

    @Test
    void aBareAssertionNamesItsPlace() throws IOException {
        assertError("assert", "AssertionError at (scripted.*TrapNode.java:\\d+.)\n  at \\1");
    }

    @Test
    void aStackOverflowShowsOnlyTheRecursion() throws IOException {
        assertError("recursion", "StackOverflowError at .*ping.*\n.*ping.*\n.*pong.*");
    }

    @Test
    void anErrorHasItsCauseAndNoAddress() throws IOException {
        assertError("cause", "IOException: outer .*Lambda@1\n.*\ncaused by IllegalStateException: inner\n.*");
    }

    @Test
    void aFieldCannotReplaceTheKindOfAMessage() throws IOException {
        assertError("clash", "(?s).*the field `type`.*");
    }

    private static void assertError(String trap, String pattern) throws IOException {
        String error = start(trap, 1).get("error").asString();
        assertTrue(error.matches(pattern), error);
    }

    private static Json start(String trap, int seed) throws IOException {
        var input = Map.of("type", "start", "node", 1, "now", 5, "seed", seed, "nodes", List.of(1), "role", trap);
        process.outputWriter().append(Json.of(input) + "\n").flush();
        return new Json(JsonParser.parseString(process.inputReader().readLine()));
    }
}
