package seaworthy;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** The loop that answers the lines of the simulator. */
final class Server {
    private record RunningNode(BaseNode node, SplittableRandom seeds) {}

    private final Hello hello;
    private final Seaworthy.NodeFactory<Json, BaseNode> factory;
    private final SharedRandomness randomness;
    private final Map<Long, Map<Integer, RunningNode>> runs = new HashMap<>();

    Server(Hello hello, Seaworthy.NodeFactory<Json, BaseNode> factory) throws ReflectiveOperationException {
        this.hello = hello;
        this.factory = factory;
        randomness = new SharedRandomness();
    }

    void answerAll() throws IOException {
        var inputs = new InputLines(new FileInputStream(FileDescriptor.in));
        var outputs = new OutputLines(new FileOutputStream(FileDescriptor.out));
        for (JsonElement line = inputs.next(); line != null; line = inputs.next()) {
            answerLine(new Json(line), outputs);
        }
        outputs.flush();
    }

    /** A method of its own is compiled much sooner than the body of a loop. */
    private void answerLine(Json input, OutputLines outputs) throws IOException {
        Json runNumber = input.get("run");
        long run = runNumber.isNull() ? 0 : runNumber.asLong();
        try {
            outputs.add(answer(run, input));
        } catch (Throwable error) {
            outputs.add(Codec.object("error", ErrorText.of(error)));
        }
        if (run == 0) {
            System.err.flush();
            outputs.flush();
        }
    }

    private JsonElement answer(long run, Json input) throws Throwable {
        String type = input.get("type").asString();
        return switch (type) {
            case "hello" -> hello.toTree();
            case "flush" -> Codec.object("flushed", true);
            case "reset" -> reset(run);
            default -> step(runs.computeIfAbsent(run, key -> new TreeMap<>()), type, input);
        };
    }

    private JsonElement reset(long run) throws Exception {
        if (runs.containsKey(run)) {
            for (RunningNode running : runs.remove(run).values()) {
                running.node.close();
            }
        }
        return new JsonObject();
    }

    private JsonElement step(Map<Integer, RunningNode> nodes, String type, Json input) throws Throwable {
        int id = input.get("node").asInt();
        if (type.equals("start")) {
            if (nodes.containsKey(id)) {
                nodes.remove(id).node.close();
            }
            SplittableRandom seeds = new SplittableRandom(input.get("seed").asLong()).split();
            randomness.seed(seeds);
            nodes.put(id, new RunningNode(factory.create(input), seeds));
        }
        RunningNode running = nodes.get(id);
        if (running == null) {
            return Codec.object("error", "node " + id + " has not been started");
        }
        randomness.seed(running.seeds);
        return running.node.step(type, input);
    }
}
