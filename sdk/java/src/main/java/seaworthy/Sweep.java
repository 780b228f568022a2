package seaworthy;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs {@code seaworthy sweep} in a test, for JUnit 5 or any other runner: {@code Sweep.of(MyNode.class).run()}.
 *
 * <p>The defaults are those of {@code seaworthy sweep --test-defaults}.
 *
 * <p>The program is that in the variable {@code SEAWORTHY}, or else {@code seaworthy} on the path. The system is a
 * script of the {@link Launcher} in {@code target/seaworthy}, which stays there for the commands in a report.
 */
public final class Sweep {
    private static final int EXIT_VIOLATION = 1;
    private static final int EXIT_NOT_DETERMINISTIC = 5;

    private final Class<?> mainClass;
    private final List<String> mainArguments;
    private final List<String> scenarios = new ArrayList<>();
    private final List<String> options = new ArrayList<>();
    private final Map<String, Integer> seedFlags = new TreeMap<>();

    private Sweep(Class<?> mainClass, List<String> mainArguments) {
        this.mainClass = mainClass;
        this.mainArguments = mainArguments;
    }

    /** A sweep of the system that the {@code main} of this class serves, given these arguments. */
    public static Sweep of(Class<?> mainClass, String... arguments) {
        Jvm.mainOf(mainClass);
        return new Sweep(mainClass, List.of(arguments));
    }

    /** Adds files, folders or names. Without any, the bundled scenarios and random ones run. */
    public Sweep scenarios(String... names) {
        scenarios.addAll(List.of(names));
        return this;
    }

    /** The seeds per scenario. */
    public Sweep seeds(int count) {
        seedFlags.put("--seeds", count);
        return this;
    }

    /** About 100 random scenarios run for each of these seeds. */
    public Sweep swarmSeeds(int count) {
        seedFlags.put("--swarm-seeds", count);
        return this;
    }

    /** Adds flags of the sweep, such as {@code "--for", "1m"}. */
    public Sweep options(String... words) {
        options.addAll(List.of(words));
        return this;
    }

    /**
     * Returns if all runs are as expected.
     *
     * @throws AssertionError with the first report, and the command that replays it
     * @throws IllegalStateException if there is no verdict, for example because nothing was run
     */
    public void run() {
        String program = program(System.getenv());
        Path script = Path.of("target", "seaworthy", mainClass.getName().replace('$', '.'));
        List<String> system = new ArrayList<>(mainArguments);
        system.add(0, script.toString());
        List<String> command = new ArrayList<>(List.of(program, "--system", Launcher.shellWords(system), "sweep"));
        command.addAll(arguments());
        try {
            Launcher.write(script, mainClass.getName());
            execute(command);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the sweep was interrupted", error);
        }
    }

    List<String> arguments() {
        Map<String, Integer> flags = new TreeMap<>(seedFlags);
        options.forEach(option -> flags.remove(option.split("=", 2)[0]));
        List<String> words = new ArrayList<>(scenarios);
        words.addAll(options);
        words.add("--test-defaults");
        flags.forEach((flag, value) -> words.add(flag + "=" + value));
        return words;
    }

    static String program(Map<String, String> environment) {
        String named = environment.getOrDefault("SEAWORTHY", "");
        String program = named.isEmpty() ? "seaworthy" : named;
        String folders = program.contains("/") ? "" : environment.getOrDefault("PATH", "");
        for (String folder : folders.split(File.pathSeparator)) {
            Path file = Path.of(folder).resolve(program);
            if (Files.isRegularFile(file) && Files.isExecutable(file)) {
                return program;
            }
        }
        throw new IllegalStateException(
                named.isEmpty()
                        ? "the program seaworthy is not on the path: install it, or set the variable SEAWORTHY"
                        : "the variable SEAWORTHY names " + named + ", which is no program");
    }

    /** The summary of a test runner may show only the first line, and progress comes before the violation. */
    static String withHeadline(String report) {
        Matcher headline = Pattern.compile("(?md)^(VIOLATION |error: ).*").matcher(report);
        return headline.find() && headline.start() > 0 ? headline.group() + "\n\n" + report : report;
    }

    private static void execute(List<String> command) throws IOException, InterruptedException {
        // The timeout of a test could not interrupt a read from a pipe.
        Path log = Files.createTempFile("seaworthy", ".log");
        Path errorLog = Files.createTempFile("seaworthy", ".log");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectError(errorLog.toFile()).redirectOutput(log.toFile());
        builder.environment().put("SEAWORTHY_COMMAND", Launcher.shellWords(command.subList(0, 1)));
        Process process = null;
        try {
            process = builder.start();
            process.getOutputStream().close();
            int code = process.waitFor();
            String notes = new String(Files.readAllBytes(errorLog), UTF_8);
            String report = (notes + new String(Files.readAllBytes(log), UTF_8)).strip();
            if (code == EXIT_VIOLATION || code == EXIT_NOT_DETERMINISTIC) {
                throw new AssertionError(withHeadline(report));
            }
            if (code != 0) {
                throw new IllegalStateException(
                        Launcher.shellWords(command) + " has ended with exit code " + code + ":\n" + report);
            }
            // The warnings, and the checks that the system does not get.
            System.err.print(notes);
        } finally {
            if (process != null) {
                process.destroy();
            }
            Files.delete(log);
            Files.delete(errorLog);
        }
    }
}
