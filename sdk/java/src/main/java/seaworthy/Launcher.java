package seaworthy;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes a shell script for {@code seaworthy --system}. It starts a main class with the current class path, in a JVM
 * whose options make runs repeat. The variable {@code SEAWORTHY_JAVA_OPTIONS} adds options, such as a profiler.
 */
public final class Launcher {
    private Launcher() {}

    /** Usage: {@code java -cp CLASS_PATH seaworthy.Launcher SCRIPT MAIN_CLASS [JVM_OPTION]...}. */
    public static void main(String[] arguments) throws IOException {
        if (arguments.length < 2) {
            System.err.println("usage: java -cp CLASS_PATH seaworthy.Launcher SCRIPT MAIN_CLASS [JVM_OPTION]...");
            System.exit(2);
        }
        write(Path.of(arguments[0]), arguments[1], Arrays.copyOfRange(arguments, 2, arguments.length));
    }

    static void write(Path script, String mainClass, String... options) throws IOException {
        List<String> java = Jvm.command();
        java.addAll(List.of(options));
        String program = shellWords(List.of("-cp", classPath(), Jvm.class.getName(), mainClass));
        String debugger = " ${SEAWORTHY_BREAK:+" + Jvm.DEBUGGER + "}";
        String command = shellWords(java) + debugger + " $SEAWORTHY_JAVA_OPTIONS " + program;
        // Another test may be running the script.
        Path folder = script.toAbsolutePath().getParent();
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(folder);
        }
        Path draft = Files.createTempFile(folder, "launcher", null);
        Files.writeString(draft, "#!/bin/sh\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(draft, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.move(draft, script, StandardCopyOption.ATOMIC_MOVE);
    }

    static String shellWords(List<String> words) {
        return words.stream()
                .map(word -> word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
    }

    private static String classPath() {
        // Surefire may start its JVM with a jar that it deletes after the tests.
        String classes = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        return Stream.of(classes, System.getProperty("jdk.module.path", ""))
                .flatMap(path -> Stream.of(path.split(File.pathSeparator)))
                .filter(entry -> !entry.isEmpty())
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
    }
}
