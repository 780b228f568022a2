package seaworthy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;

/** An exception as a text that is the same in each process. */
final class ErrorText {
    private static final int MAX_FRAMES = 30;
    private static final Pattern LAMBDA_ADDRESS = Pattern.compile("(?<=\\$\\$Lambda)(\\$\\d+)?/0x\\p{XDigit}+");

    /** The SDK, and the classes of reflection, which depend on what the process has done before. */
    private static final Pattern HIDDEN_CLASS =
            Pattern.compile("seaworthy\\.[^.]+|(jdk\\.internal|java\\.lang)\\.reflect\\..*|.*\\$Proxy\\d+");

    private ErrorText() {}

    /** The message, then the calls from the innermost on. The same follows for each cause. */
    static String of(Throwable error) {
        List<Throwable> seen = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        for (Throwable each = error; each != null && !seen.contains(each); each = each.getCause()) {
            List<String> frames = frames(each);
            // A sweep groups failures by the first line, which must tell two bare assertions apart.
            String place = frames.isEmpty() ? "" : " at " + frames.get(0);
            String message = each.getMessage() == null ? place : ": " + each.getMessage();
            lines.add((seen.isEmpty() ? "" : "caused by ") + each.getClass().getSimpleName() + message);
            frames.stream().limit(MAX_FRAMES).forEach(frame -> lines.add("  at " + frame));
            seen.add(each);
        }
        return LAMBDA_ADDRESS.matcher(String.join("\n", lines)).replaceAll("");
    }

    private static List<String> frames(Throwable error) {
        List<String> frames = new ArrayList<>();
        for (StackTraceElement frame : error.getStackTrace()) {
            if (frame.getClassName().equals(Server.class.getName())) {
                break;
            }
            if (!HIDDEN_CLASS.matcher(frame.getClassName()).matches()) {
                String place = frame.getFileName() + ":" + frame.getLineNumber();
                frames.add(frame.getClassName() + "." + frame.getMethodName() + "(" + place + ")");
            }
        }
        if (error instanceof StackOverflowError) {
            // Where the stack ends depends on the JIT compiler. The calls of the recursion do not.
            return frames.stream()
                    .distinct()
                    .filter(frame -> Collections.frequency(frames, frame) > 5)
                    .sorted()
                    .toList();
        }
        return frames;
    }
}
