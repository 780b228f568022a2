package seaworthy;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Makes one JVM behave like the next. */
final class Jvm {
    private static final String HAS_OPTIONS = "seaworthy.launched";
    private static final String NEVER_COMPILE = "-XX:CompileCommand=exclude,java.util.ImmutableCollections$";

    /** The option with which a debugger on this machine can attach to the process. */
    static final String DEBUGGER = "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,quiet=y,address=127.0.0.1:0";

    private static final List<String> OPTIONS = List.of(
            "-D" + HAS_OPTIONS + "=true",
            "-ea",
            // A sweep starts many short processes, one per core.
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:CompileThresholdScaling=3",
            "-XX:-UsePerfData",
            "-Xms64m",
            // Stdout belongs to the protocol.
            "-XX:+DisplayVMOutputToStderr",
            "-Xlog:disable",
            // Each identity hash code is 1, so a HashMap with such keys, like enums, has the same order in each run.
            "-XX:+UnlockExperimentalVMOptions",
            "-XX:hashCode=2",
            "-XX:-OmitStackTraceInFastThrow",
            "-Duser.timezone=UTC",
            "-Duser.language=en",
            "-Duser.country=US",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "--add-opens=java.base/java.util=ALL-UNNAMED",
            "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
            // Code that is compiled before `prepare` would keep the random order of Set.of and Map.of.
            "-XX:CompileCommand=quiet",
            NEVER_COMPILE + "Set12$1::next",
            NEVER_COMPILE + "Set12::toArray",
            NEVER_COMPILE + "Set12::forEach",
            NEVER_COMPILE + "SetN$SetNIterator::*",
            NEVER_COMPILE + "MapN$MapNIterator::*");

    private Jvm() {}

    /** Calls the main class in the first argument, whose static fields then already see a prepared JVM. */
    public static void main(String[] arguments) throws Throwable {
        prepare();
        Method main = mainOf(Class.forName(arguments[0]));
        main.setAccessible(true);
        try {
            if (main.getParameterCount() == 0) {
                main.invoke(null);
            } else {
                main.invoke(null, (Object) Arrays.copyOfRange(arguments, 1, arguments.length));
            }
        } catch (InvocationTargetException error) {
            throw error.getCause();
        }
    }

    /** As for the command {@code java}, it need not be public, and one with arguments comes before one without. */
    static Method mainOf(Class<?> mainClass) {
        for (Class<?>[] parameters : new Class<?>[][] {{String[].class}, {}}) {
            for (Class<?> type = mainClass; type != null; type = type.getSuperclass()) {
                for (Method method : type.getDeclaredMethods()) {
                    if (isStaticMain(method) && Arrays.equals(method.getParameterTypes(), parameters)) {
                        return method;
                    }
                }
            }
        }
        throw new IllegalArgumentException(mainClass.getName() + " needs a static main that calls Seaworthy.serve");
    }

    private static boolean isStaticMain(Method method) {
        int modifiers = method.getModifiers();
        return method.getName().equals("main") && Modifier.isStatic(modifiers) && !Modifier.isPrivate(modifiers);
    }

    static boolean hasOptions() {
        return Boolean.getBoolean(HAS_OPTIONS);
    }

    /** This Java with the options, in a new list. */
    static List<String> command() {
        List<String> words = new ArrayList<>(OPTIONS);
        words.add(0, Path.of(System.getProperty("java.home"), "bin", "java").toString());
        return words;
    }

    /** Returns the exit code of the second JVM. */
    static int runAgainWithOptions() throws IOException {
        List<String> words = command();
        List<String> arguments = ownArguments();
        // A JVM refuses two garbage collectors.
        if (arguments.stream().anyMatch(word -> word.matches("-XX:\\+Use\\w+GC"))) {
            words.remove("-XX:+UseSerialGC");
        }
        if (System.getenv("SEAWORTHY_BREAK") != null) {
            words.add(DEBUGGER);
        }
        words.addAll(arguments);
        return new ProcessBuilder(words).inheritIO().start().onExit().join().exitValue();
    }

    /** Sends System.out to stderr, and fixes the order of Set.of and Map.of, for which the JVM has no option. */
    static void prepare() throws ReflectiveOperationException {
        System.setErr(new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8));
        System.setOut(System.err);
        Class<?> collections = Class.forName("java.util.ImmutableCollections");
        setConstant(collections.getDeclaredField("SALT32L"), "putLong", 0L);
        setConstant(collections.getDeclaredField("REVERSE"), "putBoolean", true);
    }

    private static void setConstant(Field field, String setter, Object value) throws ReflectiveOperationException {
        Class<?> type = Class.forName("jdk.internal.misc.Unsafe");
        Object unsafe = type.getMethod("getUnsafe").invoke(null);
        Object base = type.getMethod("staticFieldBase", Field.class).invoke(unsafe, field);
        Object offset = type.getMethod("staticFieldOffset", Field.class).invoke(unsafe, field);
        type.getMethod(setter, Object.class, long.class, field.getType()).invoke(unsafe, base, offset, value);
    }

    private static List<String> ownArguments() throws IOException {
        // On Linux, ProcessHandle has no arguments if they are longer than a page, as a class path often is.
        Path file = Path.of("/proc/self/cmdline");
        if (Files.exists(file)) {
            List<String> words = List.of(Files.readString(file).split("\0", -1));
            return words.subList(1, words.size() - 1);
        }
        Optional<String[]> words = ProcessHandle.current().info().arguments();
        return List.of(
                words.orElseThrow(() -> new IOException("start this program by a script of seaworthy.Launcher")));
    }
}
