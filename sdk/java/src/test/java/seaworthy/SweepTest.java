package seaworthy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scripted.AgreeingNode;

class SweepTest {
    @Test
    void aCorrectSystemPasses() {
        assertDoesNotThrow(sweep().scenarios("swarm").seeds(2).options("--jobs=1")::run);
    }

    @Test
    void aViolationFailsWithACommandThatReplaysIt() throws Exception {
        Sweep sweep =
                Sweep.of(AgreeingNode.class, "each its own").scenarios("swarm").options("--jobs=1");
        String report = assertThrows(AssertionError.class, sweep::run).getMessage();
        var replay = Pattern.compile("Replay: +\\S+ (.*)").matcher(report);
        assertTrue(report.startsWith("VIOLATION ") && report.contains("the winner") && replay.find(), report);
        Process process =
                new ProcessBuilder("sh", "-c", "\"$0\" " + replay.group(1), Sweep.program(System.getenv())).start();
        assertTrue(new String(process.getInputStream().readAllBytes(), UTF_8).contains("the winner"));
    }

    @Test
    void theFirstLineNamesTheViolation() {
        String report = "1/200 runs in 10s\nstaged seed 2: VIOLATION other\nVIOLATION a\nVIOLATION b";
        assertEquals("VIOLATION a\n\n" + report, Sweep.withHeadline(report));
        assertEquals("error: a\nb", Sweep.withHeadline("error: a\nb"));
    }

    @Test
    void noVerdictIsAFailure() {
        var error = assertThrows(IllegalStateException.class, sweep().options("--no-such-flag")::run);
        assertTrue(error.getMessage().contains("exit code 2"), error.getMessage());
    }

    @Test
    void optionsReplaceTheDefaults() {
        assertEquals("--test-defaults", words(sweep()));
        assertEquals("a --test-defaults", words(sweep().scenarios("a")));
        assertEquals(
                "--test-defaults --seeds=3 --swarm-seeds=4",
                words(sweep().seeds(3).swarmSeeds(4)));
        assertEquals("--seeds 5 --test-defaults", words(sweep().seeds(3).options("--seeds", "5")));
    }

    @Test
    void theVariableComesBeforeThePath(@TempDir Path folder) throws IOException {
        String path = folder.toString();
        assertThrows(IllegalStateException.class, () -> Sweep.program(Map.of("PATH", path)));
        Files.createSymbolicLink(folder.resolve("seaworthy"), Files.createFile(folder.resolve("other")));
        assertTrue(folder.resolve("other").toFile().setExecutable(true));
        assertEquals("seaworthy", Sweep.program(Map.of("PATH", path)));
        assertEquals("other", Sweep.program(Map.of("PATH", path, "SEAWORTHY", "other")));
        assertThrows(IllegalStateException.class, () -> Sweep.program(Map.of("PATH", path, "SEAWORTHY", "missing")));
    }

    @Test
    void aClassWithoutMainIsRefused() {
        assertThrows(IllegalArgumentException.class, () -> Sweep.of(String.class));
    }

    @Test
    void aMainNeedsNoArgumentsAndNeedNotBePublic() {
        Sweep.of(ShortMain.class)
                .scenarios("swarm")
                .seeds(1)
                .options("--jobs=1")
                .run();
    }

    static final class ShortMain {
        static void main() {
            AgreeingNode.main(new String[0]);
        }
    }

    private static Sweep sweep() {
        return Sweep.of(AgreeingNode.class);
    }

    private static String words(Sweep sweep) {
        return String.join(" ", sweep.arguments());
    }
}
