package seaworthy;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.List;

/**
 * A node that does consensus only. The simulator applies committed entries, and answers the clients.
 *
 * <p>The checkers see the five protected fields after each step. They begin as the disk has them. An adapter of a
 * library sets them in {@link #observe}.
 */
public abstract non-sealed class RaftNode extends BaseNode {
    protected Role role = Role.FOLLOWER;

    /** The current term, which is also the default of the field {@code term} of a message. */
    protected long term;

    /** The vote in this term, or null. */
    protected Integer vote;

    /** The leader to which clients are sent, or null. */
    protected Integer leader;

    /** The commit index. */
    protected long commit;

    private JsonArray earlierStates = new JsonArray();
    private Membership shownMembership;

    protected RaftNode(RaftStart start) {
        super(start.input);
        term = start.input.get("term").asLong();
        vote = start.input.get("vote").as(Integer.class);
        commit = start.input.get("commit").asLong();
    }

    /** The leader gets a client's request. It appends it in this step, or drops it. */
    protected abstract void onPropose(Data data) throws Exception;

    /** The node acts as if its election timeout had passed. */
    protected abstract void onCampaign() throws Exception;

    /** With the feature {@code reads}: call {@link #confirmRead}, in this step or a later one. */
    protected void onRead(String readId) throws Exception {
        throw missingHandler("onRead");
    }

    /** With the feature {@code snapshots}: the state after all applied entries, for {@link #writeSnapshot}. */
    protected void onSnapshot(Snapshot snapshot) throws Exception {
        throw missingHandler("onSnapshot");
    }

    /** With the feature {@code transfers}: an operator asks for another leader. */
    protected void onTransfer(int to) throws Exception {
        throw missingHandler("onTransfer");
    }

    /** With the feature {@code step_down}: an operator asks the leader to become a follower. */
    protected void onStepDown() throws Exception {
        throw missingHandler("onStepDown");
    }

    /** With the feature {@code membership_changes}: an operator asks until {@link #showMembership} has the result. */
    protected void onChangeMembership(List<Change> changes) throws Exception {
        throw missingHandler("onChangeMembership");
    }

    /** Stores the term, and the vote or null. Writes become durable later, in order. */
    public final void writeTerm(long term, Integer vote) {
        addRecord(Codec.object("type", "term", "term", term, "vote", vote));
    }

    /** The same, with the commit index. */
    public final void writeTerm(long term, Integer vote, long commit) {
        addRecord(Codec.object("type", "term", "term", term, "vote", vote, "commit", commit));
    }

    /** Removes all stored entries from the index on, which counts from 1, and appends these. */
    public final void writeEntries(long index, List<Entry> entries) {
        addRecord(Codec.object("type", "append", "index", index, "entries", entries));
    }

    /** Stores a snapshot. The whole log is removed if it lacks the snapshot's last entry. */
    public final void writeSnapshot(Snapshot snapshot) {
        JsonObject record = Codec.toTree(snapshot).getAsJsonObject();
        record.addProperty("type", "snapshot");
        addRecord(record);
    }

    /** Stores any value, which the next start has as {@link RaftStart#other}. */
    public final void writeOther(Object value) {
        addRecord(Codec.object("type", "other", "value", value));
    }

    /** The read may be answered when the index is applied. */
    public final void confirmRead(String readId, long index) {
        add("reads", Codec.object("id", readId, "index", index));
    }

    /** Asks for {@link #onSnapshot}. Call it in {@link #observe}, for as long as one is needed. */
    public final void requestSnapshot() {
        set("wants_snapshot", true);
    }

    /** In {@link #observe} of a leader: with it, a wrong match index is found at once. */
    public final void showFollower(int node, long matchIndex, long nextIndex) {
        add("followers", Codec.object("node", node, "match_index", matchIndex, "next_index", nextIndex));
    }

    /** In {@link #observe}: how far the log may be applied, if that is less than the commit index. */
    public final void showApplied(long index) {
        set("applied", index);
    }

    /** Names the configuration in use from now on. */
    public final void showMembership(Membership membership) {
        if (!membership.equals(shownMembership)) {
            shownMembership = membership;
            set("membership", membership);
        }
    }

    /** Shows the checkers a state in the middle of a step, such as that of a leader that is about to step down. */
    public final void endState() {
        earlierStates.add(takeOutput());
    }

    @Override
    final JsonElement step(String type, Json input) throws Throwable {
        JsonElement last = super.step(type, input);
        if (earlierStates.isEmpty()) {
            return last;
        }
        JsonArray states = earlierStates;
        earlierStates = new JsonArray();
        states.add(last);
        return states;
    }

    @Override
    final void dispatchInput(String type, Json input) throws Exception {
        switch (type) {
            case "propose" -> onPropose(new Data(input.get("data").asString()));
            case "campaign" -> onCampaign();
            case "read" -> onRead(input.get("id").asString());
            case "snapshot" -> onSnapshot(input.as(Snapshot.class));
            case "transfer" -> onTransfer(input.get("to").asInt());
            case "step_down" -> onStepDown();
            case "change_membership" -> onChangeMembership(input.get("changes").asList(Change.class));
            default -> {}
        }
    }

    @Override
    final void addState(JsonObject output) {
        output.addProperty("role", role.protocolName);
        output.addProperty("term", term);
        output.addProperty("vote", vote);
        output.addProperty("leader", leader);
        output.addProperty("commit", commit);
    }

    @Override
    final JsonObject newMessage(int to, String kind) {
        return Codec.object("to", to, "type", kind, "term", term);
    }
}
