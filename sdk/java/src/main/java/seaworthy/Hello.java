package seaworthy;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * What a system declares. The methods have the names of the fields of {@code hello} in the process protocol. One that
 * takes several values adds them to those of earlier calls.
 */
public final class Hello {
    /** What a system other than Raft promises its clients. */
    public enum Guarantee {
        LINEARIZABILITY,
        CONVERGENCE
    }

    /** When a property must be true. */
    public enum Holds {
        ALWAYS,
        EVENTUALLY,
        EVENTUALLY_ALWAYS,
        AT_END
    }

    /** When a node begins to use a configuration in its log. */
    public enum Activation {
        WHEN_APPENDED,
        WHEN_APPLIED
    }

    /** Whether a client sends an update again until it has an answer. */
    public enum Requests {
        AT_MOST_ONCE,
        RETRIED
    }

    /** What the nodes of a role lack. */
    public enum Without {
        DISK,
        STATE,
        CLIENTS
    }

    private final Map<String, Object> fields = new LinkedHashMap<>();
    private final Map<String, List<Object>> lists = new LinkedHashMap<>();

    /** The name appears in reports and saved failures. */
    public Hello(String name) {
        set("protocol", 1).set("name", name).batches(true);
    }

    /** Such as {@code persisted} or {@code snapshots}. Random scenarios use only what is declared. */
    public Hello features(String... names) {
        return add("features", List.of(names));
    }

    /** Deliberate mistakes, for {@link BaseNode#hasBug}. */
    public Hello bugs(String... names) {
        return add("bugs", List.of(names));
    }

    /** The names for {@link BaseNode#mark}. */
    public Hello marks(String... names) {
        return add("marks", List.of(names));
    }

    /** The names for {@link BaseNode#faultPoint}. */
    public Hello faultPoints(String... names) {
        return add("fault_points", List.of(names));
    }

    /** Adds a property for {@link BaseNode#unmet}. */
    public Hello property(String name, Holds holds) {
        return add("properties", List.of(Codec.object("name", name, "holds", word(holds))));
    }

    /** The smallest cluster, from 1 to 15. The default is 2. */
    public Hello minVoters(int count) {
        return set("min_voters", count);
    }

    /** The system works only with these numbers of voters. */
    public Hello clusterSizes(int... sizes) {
        return add("cluster_sizes", Arrays.stream(sizes).boxed().toList());
    }

    /** {@code ordered_links} and {@code no_duplicates}, for a system that needs TCP. */
    public Hello assumes(String... names) {
        return add("assumes", List.of(names));
    }

    /** Faults that the system is not meant to survive, such as {@code clock_jump}. */
    public Hello unsupportedFaults(String... names) {
        return add("unsupported_faults", List.of(names));
    }

    /** Properties or rules that the system is not meant to keep. */
    public Hello unchecked(String... names) {
        return add("unchecked", List.of(names));
    }

    /** Whether a process serves several runs at once, which is faster and the default. */
    public Hello batches(boolean value) {
        return set("batches", value);
    }

    /** After a step with writes, the node gets no input until they are durable. */
    public Hello blockingSync() {
        return set("blocking_sync", true);
    }

    /** The system has fixed timeouts, to which scenarios are scaled. */
    public Hello timeouts(Duration heartbeatInterval, Duration electionTimeoutMin, Duration electionTimeoutMax) {
        JsonObject times = Codec.object("heartbeat_interval", heartbeatInterval);
        times.add("election_timeout_min", Codec.toTree(electionTimeoutMin));
        times.add("election_timeout_max", Codec.toTree(electionTimeoutMax));
        return set("timeouts", times);
    }

    /** For a Raft. The default is {@link Activation#WHEN_APPENDED}. */
    public Hello activation(Activation activation) {
        return set("activation", word(activation));
    }

    /** For a Raft: adds the quorums for one number of voters, if they are not majorities. */
    public Hello quorums(int voters, int election, int commit) {
        return add("quorums", List.of(Codec.object("voters", voters, "election", election, "commit", commit)));
    }

    /** A Raft cannot switch off {@code pre_vote} or {@code check_quorum}. */
    public Hello alwaysOn(String... features) {
        return add("always_on", List.of(features));
    }

    /** A Raft may campaign as soon as a node starts. */
    public Hello campaignsAtBoot() {
        return set("campaigns_at_boot", true);
    }

    /** A Raft may append a proposal in a later step. */
    public Hello lateProposals() {
        return set("late_proposals", true);
    }

    /** The leader of a Raft must not receive reads until it has committed an entry of its own term. */
    public Hello noEarlyReads() {
        return set("no_early_reads", true);
    }

    /** A Raft drops its vote once the term has a leader, or stores that leader as its vote. */
    public Hello leaderReplacesVote() {
        return set("leader_replaces_vote", true);
    }

    /** A candidate of a Raft may ask for votes before its own vote is durable. */
    public Hello earlyVoteRequests() {
        return set("early_vote_requests", true);
    }

    /** A node of a Raft names only the leader of its current term. Without this, it may name any node as a hint. */
    public Hello namesCurrentLeader() {
        return set("names_current_leader", true);
    }

    /** No operator may add a removed node to a Raft again. */
    public Hello removalIsFinal() {
        return set("removal_is_final", true);
    }

    /** A learner of a Raft may campaign after a candidate with an older log has asked for its vote. */
    public Hello learnersCampaign() {
        return set("learners_campaign", true);
    }

    /** No two nodes lead in the same term, which they show with {@link Node#showTerm}. */
    public Hello oneLeaderPerTerm() {
        return set("one_leader_per_term", true);
    }

    /** Every node replies to every request. Without this, only a steady leader must reply. */
    public Hello answersEveryRequest() {
        return set("answers_every_request", true);
    }

    /** After its faults, a cluster soon answers writes at least half as often as before them. */
    public Hello recoversAnswerRate() {
        return set("recovers_answer_rate", true);
    }

    /** A node may go back to the old version after an upgrade. */
    public Hello downgrades() {
        return set("downgrades", true);
    }

    /** For a Raft. With false, every run begins with empty disks. */
    public Hello initialLogs(boolean value) {
        return set("initial_logs", value);
    }

    /** A system other than Raft needs it, unless it has no clients. */
    public Hello guarantee(Guarantee guarantee) {
        return set("guarantee", word(guarantee));
    }

    /** With false, the system gets no requests, and is no Raft. */
    public Hello clients(boolean value) {
        return set("clients", value);
    }

    /** Maps or records with a {@code type}. Clients replace {@code $key}, {@code $small} and {@code $random}. */
    public Hello commands(Object... commands) {
        return add("commands", List.of(commands));
    }

    /** The default is {@link Requests#AT_MOST_ONCE}. */
    public Hello requests(Requests requests) {
        return set("requests", word(requests));
    }

    /** With convergence: {@code read_your_writes} and {@code monotonic_reads}. */
    public Hello sessionGuarantees(String... names) {
        return add("session_guarantees", List.of(names));
    }

    /** With convergence: no two acknowledged updates have the same versions. */
    public Hello uniqueVersions() {
        return set("unique_versions", true);
    }

    /** Adds a role for a number of nodes. */
    public Hello role(String name, int count, Without... lacks) {
        return addRole(Codec.object("name", name, "count", count), lacks);
    }

    /** Adds the last role, which all other nodes have. */
    public Hello role(String name, Without... lacks) {
        return addRole(Codec.object("name", name), lacks);
    }

    /** Commands become JSON only here, when the order of a {@code Map.of} is fixed. */
    JsonElement toTree() {
        Map<String, Object> all = new LinkedHashMap<>(fields);
        all.putAll(lists);
        return Codec.toTree(all);
    }

    private Hello addRole(JsonObject role, Without... lacks) {
        for (Without lack : lacks) {
            role.addProperty(word(lack), false);
        }
        return add("roles", List.of(role));
    }

    private Hello set(String field, Object value) {
        fields.put(field, value);
        return this;
    }

    private Hello add(String field, List<?> items) {
        lists.computeIfAbsent(field, key -> new ArrayList<>()).addAll(items);
        return this;
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
