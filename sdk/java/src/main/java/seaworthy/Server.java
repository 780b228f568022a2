package seaworthy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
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
        var inputs = new BufferedReader(new InputStreamReader(System.in, UTF_8), 1 << 16);
        var outputs = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);
        for (String line = inputs.readLine(); line != null; line = inputs.readLine()) {
            Json input = new Json(JsonParser.parseString(line));
            long run = input.get("run").isNull() ? 0 : input.get("run").asLong();
            String output;
            try {
                output = Codec.print(answer(run, input));
            } catch (Throwable error) {
                output = Codec.print(Codec.object("error", ErrorText.of(error)));
            }
            outputs.write(output.getBytes(UTF_8));
            outputs.write('\n');
            if (run == 0) {
                System.err.flush();
                outputs.flush();
            }
        }
        outputs.flush();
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
