import com.antithesis.sdk.Assert;
import com.antithesis.sdk.Lifecycle;
import com.antithesis.sdk.Random;
import com.fasterxml.jackson.databind.ObjectMapper;

/** States each kind of assertion, and is killed at once. The argument names the one that is false. */
public class Kinds {
    public static void main(String[] arguments) throws Exception {
        var wrong = arguments[0];
        var details = new ObjectMapper().createObjectNode().put("total", 299).put("owner", "Zo\u00eb");
        Lifecycle.setupComplete(details);
        Assert.sometimes(Random.getRandom() != Random.getRandom(), "often", details);
        Assert.sometimes(false, "never", details);
        Assert.reachable("here", details);
        Assert.always(!wrong.equals("always"), "kind: always", details);
        Assert.alwaysOrUnreachable(!wrong.equals("optional"), "kind: optional", details);
        if (wrong.equals("unreachable")) {
            Assert.unreachable("kind: unreachable", details);
        }
        new ProcessBuilder("sh", "-c", "kill -9 $PPID").start().waitFor();
    }
}
