package seaworthy;

import com.google.gson.JsonObject;
import java.util.List;
import java.util.Map;

/** A node of a system other than Raft. It answers its clients itself, and has a disk of keys and values. */
public abstract non-sealed class Node extends BaseNode {
    /** Whether faults that aim at the leader should hit this node. */
    protected boolean leads;

    private final List<Integer> peers;

    protected Node(Start start) {
        super(start.input);
        List<Integer> nodes = start.nodes();
        nodes.remove(start.input.get("node").as(Integer.class));
        peers = List.copyOf(nodes);
    }

    /** A client's command arrives. Pass its token to {@link #reply} or {@link #refuse}, in this step or a later one. */
    protected void onRequest(Request request) throws Exception {
        throw missingHandler("onRequest");
    }

    /** All other nodes. */
    public final List<Integer> peers() {
        return peers;
    }

    /** Answers a request when all writes so far and of this step are durable, unless it is {@link Reply#early}. */
    public final Reply reply(long token, Object answer) {
        return new Reply(add("replies", Codec.object("token", token, "answer", answer)));
    }

    /** Promises that the request never takes effect. */
    public final void refuse(long token) {
        refuse(token, null);
    }

    /** The same, and the client asks the leader next, unless that is null. */
    public final void refuse(long token, Integer leader) {
        add("replies", Codec.object("token", token, "refused", true, "leader", leader));
    }

    /** Stores a value; null removes the key. Writes become durable later, in order. */
    public final void write(String key, Object value) {
        addRecord(Codec.object("key", key, "value", value));
    }

    /** The same, and traces show the text instead of the value. */
    public final void write(String key, Object value, String text) {
        addRecord(Codec.object("key", key, "value", value, "text", text));
    }

    /** Sets the node's term until it restarts. With {@link Hello#oneLeaderPerTerm}, no two nodes may lead in one term. */
    public final void showTerm(long term) {
        set("shown_term", term);
    }

    /** With convergence: what must become equal on all nodes. The order of a collection counts, so sort a set. */
    public final void showValue(Object value) {
        set("value", value);
    }

    /** With convergence: which updates the node has. Each version is a whole number, or a list of them. */
    public final void showVersions(Map<String, ?> versions) {
        set("versions", versions);
    }

    @Override
    final void dispatchInput(String type, Json input) throws Exception {
        if (type.equals("request")) {
            onRequest(new Request(input));
        }
    }

    @Override
    final void addState(JsonObject output) {
        if (leads) {
            output.addProperty("leads", true);
        }
    }
}
