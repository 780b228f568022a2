package seaworthy;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What a {@link Node} starts from, at first and after each crash. */
public final class Start {
    final Json input;

    Start(Json input) {
        if (input.get("nodes").isNull()) {
            throw new IllegalStateException("declare a guarantee or clients(false) in Hello, or call serveRaft");
        }
        this.input = input;
    }

    /** All nodes, including this one. */
    public List<Integer> nodes() {
        return input.get("nodes").asList(Integer.class);
    }

    /** The role of this node; empty in a system without roles. */
    public String role() {
        return input.get("role").asString();
    }

    /** The nodes of each role. */
    public Map<String, List<Integer>> roles() {
        Map<String, List<Integer>> roles = new TreeMap<>();
        input.get("roles").asMap(Json.class).forEach((name, nodes) -> roles.put(name, nodes.asList(Integer.class)));
        return roles;
    }

    /** An object with the durable values by their keys. */
    public Json disk() {
        return input.get("disk");
    }
}
