// One node: the library, with the simulator as its `raft_io` and `raft_fsm`.
#pragma once

#include "workarounds.h"

#include <random>

// The only voter of a cluster leads without an election, in the term that it has. The checkers allow no such leader.
constexpr unsigned MIN_VOTERS = 2;

class Node {
  public:
    explicit Node(const Json &start)
        : disk(start), workarounds(library, disk, start["bugs"]), random(number(start["seed"])) {
        sends.begin_array();
        connect_disk();
        connect_network_and_clock();
        connect_state_machine();
    }

    // Writes an array of outputs.
    void step(const Json &next_input, JsonWriter &out) {
        heap.select();
        input = &next_input;
        outputs = &out.begin_array();
        now = number(field("now")) + UPTIME;
        std::string_view type = text(field("type"));
        if (type == "message") receive();
        else if (type == "persisted") persisted();
        else if (type == "timeout") tick();
        else if (type == "propose") propose();
        else if (type == "campaign") campaign();
        else if (type == "snapshot") finish_snapshot();
        else if (type == "transfer") raft_transfer(&library, &transfer, number(field("to")), nullptr);
        else if (type == "change_membership") change_membership();
        else if (type == "start") start();
        else throw std::runtime_error("unknown input " + std::string(type));
        append_barrier_if_elected();
        for (; !callbacks.empty(); callbacks.pop_front()) callbacks.front()();
        workarounds.after_step();
        write_output(out);
        out.end_array();
    }

  private:
    // The library takes the time 0 for "long ago". It only compares times, so it gets microseconds for milliseconds.
    static constexpr raft_time UPTIME = 3'600'000'000;

    const Json &field(const char *name) const { return (*input)[name]; }

    // Inputs

    void start() {
        const Json &settings = field("settings");
        raft_id id = number(field("node"));
        unsigned timeout = number(settings["election_timeout_min"]);
        election_timeout_max = number(settings["election_timeout_max"]);
        expect_ok(raft_init(&library, &io, &fsm, id, std::to_string(id).c_str()));
        raft_set_election_timeout(&library, timeout);
        raft_set_heartbeat_timeout(&library, number(settings["heartbeat_interval"]));
        raft_set_pre_vote(&library, settings["pre_vote"].GetBool());
        raft_set_install_snapshot_timeout(&library, 2 * timeout);
        raft_set_max_catch_up_round_duration(&library, 5 * timeout);
        raft_set_snapshot_threshold(&library, 1);
        expect_ok(raft_start(&library));
    }

    void receive() {
        const Json &json = field("message");
        raft_message message = read_message(json, number(field("from")));
        bool is_snapshot = message.type == RAFT_IO_INSTALL_SNAPSHOT;
        if (is_snapshot || has_uncommitted_entries()) cancel_snapshot();
        workarounds.receive(message, on_message);
        bool is_from_leader = is_snapshot || message.type == RAFT_IO_APPEND_ENTRIES;
        if (is_from_leader && shifted(json["term"]) == library.current_term) leader_term = library.current_term;
    }

    void persisted() {
        disk.on_persisted(number(field("count")));
        while (auto write = disk.pop_durable()) {
            if (has_uncommitted_entries()) cancel_snapshot();
            workarounds.complete(*write);
        }
    }

    void tick() {
        if (library.state != RAFT_LEADER && !workarounds.may_campaign()) return;
        workarounds.with_right_to_campaign([&] { on_tick(&io); });
    }

    void campaign() {
        library.election_timer_start = now - election_timeout(library);
        tick();
    }

    // The library refuses during a transfer.
    void propose() {
        raft_buffer data = to_buffer(text(field("data")));
        auto on_applied = [](struct raft_apply *request, int, void *) { raft_free(request); };
        int status = raft_apply(&library, allocate<struct raft_apply>(), &data, 1, on_applied);
        if (status != RAFT_NOTLEADER) expect_ok(status);
    }

    // This version leaves the first entry of a term (Raft §8) to its user.
    void append_barrier_if_elected() {
        if (library.state != RAFT_LEADER || term_at(library, raft_last_index(&library)) == library.current_term) return;
        leader_term = library.current_term;
        int status = raft_barrier(&library, &barrier, nullptr);
        if (status != RAFT_NOTLEADER) expect_ok(status);
    }

    // The library changes one member at a time, and refuses while it is busy. A new member begins as a spare.
    void change_membership() {
        if (!workarounds.may_change_membership()) return;
        unsigned voters = 0;
        for (auto [id, role] : Configuration::from_library(library.configuration).roles) voters += role == RAFT_VOTER;
        for (const Json &wanted : field("changes").GetArray()) {
            raft_id id = number(wanted["node"]);
            std::string_view becomes = text(wanted["becomes"]);
            if (is_voter(library, id) && voters <= MIN_VOTERS) continue;
            int role = becomes == "voter" ? RAFT_VOTER : RAFT_STANDBY;
            int status = becomes == "removed" ? raft_remove(&library, &change, id, nullptr)
                         : find_server(library, id)
                             ? raft_assign(&library, &change, id, role, nullptr)
                             : raft_add(&library, &change, id, std::to_string(id).c_str(), nullptr);
            if (status == 0) return;
        }
    }

    // The library cannot be asked for a snapshot. So it begins an asynchronous one whenever it has applied entries. The
    // adapter finishes it if the simulator offers that state, and cancels it before more entries can be applied.
    void finish_snapshot() {
        raft_snapshot &snapshot = library.snapshot.pending;
        missed_snapshot =
            !snapshot_work || snapshot.index != shifted(field("index")) || workarounds.is_disk_behind_commit();
        if (missed_snapshot) return;
        raft_set_snapshot_trailing(&library, std::max<raft_index>(1, snapshot.index - shifted(field("compacted"))));
        workarounds.before_snapshot(snapshot);
        raft_io_async_work *work = std::exchange(snapshot_work, nullptr);
        work->cb(work, work->work(work));
    }

    void cancel_snapshot() {
        if (raft_io_async_work *work = std::exchange(snapshot_work, nullptr)) work->cb(work, RAFT_CANCELED);
    }

    bool has_uncommitted_entries() { return library.commit_index < raft_last_index(&library); }

    // Outputs

    void write_output(JsonWriter &out) {
        if (library.state == RAFT_UNAVAILABLE) throw std::runtime_error("the library has shut itself down");
        out.begin_object().text("role", role()).shifted("term", library.current_term);
        out.shifted("commit", commit_index());
        if (library.voted_for != 0) out.number("vote", library.voted_for);
        if (raft_id id = leader()) out.number("leader", id);
        if (auto time = deadline()) out.number("deadline", std::max(*time, now + 1) - UPTIME);
        if (library.state == RAFT_LEADER) write_followers(out);
        if (std::exchange(missed_snapshot, false)) out.flag("wants_snapshot", true);
        write_membership(out);
        disk.write_output(out);
        out.drain("sends", sends).end_object();
    }

    // The simulator installs a snapshot when its write begins, the library when it ends. So the snapshot counts too,
    // unless that hides a fall.
    raft_index commit_index() {
        raft_index index = library.commit_index;
        return index < std::exchange(last_commit, index) ? index : std::max(index, library.log.snapshot.last_index);
    }

    const char *role() const {
        if (library.state == RAFT_CANDIDATE) return library.candidate_state.in_pre_vote ? "pre_candidate" : "candidate";
        return library.state == RAFT_LEADER ? "leader" : "follower";
    }

    // `raft_leader` names the last known leader, which may be that of an earlier term.
    raft_id leader() {
        raft_id id;
        const char *address;
        raft_leader(&library, &id, &address);
        return leader_term == library.current_term ? id : 0;
    }

    // The time of the first tick at which the library will act.
    std::optional<raft_time> deadline() const {
        std::optional<raft_time> first;
        auto consider = [&](raft_time time) { first = std::min(first.value_or(time), time); };
        if (library.state == RAFT_LEADER) {
            consider(library.election_timer_start + library.election_timeout);
            for (unsigned i = 0; i < library.configuration.n; i++) {
                if (is_follower(i)) consider(library.leader_state.progress[i].last_send + library.heartbeat_timeout);
            }
        } else if (!workarounds.may_campaign()) {
            return std::nullopt;
        } else if (is_voter(library, library.id) || workarounds.campaigns_without_vote()) {
            consider(library.election_timer_start + election_timeout(library));
        }
        if (library.transfer) consider(library.transfer->start + library.election_timeout);
        return first;
    }

    bool is_follower(unsigned position) const {
        const raft_server &server = library.configuration.servers[position];
        return server.id != library.id && (server.role != RAFT_SPARE || server.id == library.leader_state.promotee_id);
    }

    void write_followers(JsonWriter &out) const {
        out.key("followers").begin_array();
        for (unsigned i = 0; i < library.configuration.n; i++) {
            if (!is_follower(i)) continue;
            const raft_progress &progress = library.leader_state.progress[i];
            out.begin_object().number("node", library.configuration.servers[i].id);
            out.shifted("match_index", progress.match_index);
            // The bootstrap entry has no index in the simulator, so the entry after it stands in.
            bool lacks_bootstrap = progress.match_index == 0 && progress.next_index == BOOTSTRAP;
            out.shifted("next_index", progress.next_index + lacks_bootstrap).end_object();
        }
        out.end_array();
    }

    // A follower uses a configuration only when it is durable. Until then, the one that it is writing is shown.
    void write_membership(JsonWriter &out) {
        const auto &[index, written] = disk.last_configuration();
        bool is_writing = library.state != RAFT_LEADER && library.last_stored < index;
        Configuration current = is_writing ? written : Configuration::from_library(library.configuration);
        if (current.roles != shown_configuration.roles) current.write_membership(out);
        shown_configuration = std::move(current);
    }

    // The library's interfaces

    static Node &of(raft_io *io) { return *static_cast<Node *>(io->impl); }

    void connect_disk() {
        io.load = [](raft_io *io, raft_term *term, raft_id *vote, raft_snapshot **snapshot, raft_index *first,
                     raft_entry **entries, size_t *count) {
            const Json &start = *of(io).input;
            *term = shifted(start["term"]);
            *vote = has(start, "vote") ? number(start["vote"]) : 0;
            *snapshot = of(io).disk.load_snapshot();
            of(io).disk.load_log(start["log"], *first, *entries, *count);
            return 0;
        };
        io.set_term = [](raft_io *io, raft_term term) {
            of(io).disk.set_term(term);
            return 0;
        };
        io.set_vote = [](raft_io *io, raft_id vote) {
            of(io).disk.set_vote(vote);
            return 0;
        };
        io.append = [](raft_io *io, raft_io_append *request, const raft_entry *entries, unsigned count, auto done) {
            of(io).disk.append(entries, count, [=] { done(request, 0); });
            // One reply can make a leader promote a node and then commit by the new configuration.
            bool changes_as_leader = of(io).library.state == RAFT_LEADER && entries->type == RAFT_CHANGE;
            if (changes_as_leader) of(io).write_output(*of(io).outputs);
            return 0;
        };
        io.truncate = [](raft_io *io, raft_index from) {
            of(io).workarounds.before_truncate(from);
            of(io).disk.truncate(from);
            return 0;
        };
        io.snapshot_put = [](raft_io *io, unsigned trailing, auto *request, const raft_snapshot *snapshot, auto done) {
            of(io).disk.put_snapshot(of(io).workarounds.before_put(*snapshot), trailing, [=] { done(request, 0); });
            return 0;
        };
        io.snapshot_get = [](raft_io *io, raft_io_snapshot_get *request, auto done) {
            of(io).callbacks.push_back([=] { done(request, of(io).disk.load_snapshot(), 0); });
            return 0;
        };
    }

    void connect_network_and_clock() {
        io.version = 2;
        io.impl = this;
        io.init = [](raft_io *, raft_id, const char *) { return 0; };
        io.start = [](raft_io *io, unsigned, raft_io_tick_cb on_tick, raft_io_recv_cb on_message) {
            of(io).on_tick = on_tick;
            of(io).on_message = on_message;
            return 0;
        };
        io.send = [](raft_io *io, raft_io_send *request, const raft_message *message, auto done) {
            of(io).send(*message);
            if (done) of(io).callbacks.push_back([=] { done(request, 0); });
            return 0;
        };
        io.time = [](raft_io *io) { return of(io).now; };
        io.random = [](raft_io *io, int min, int max) -> int {
            return min + of(io).random() % (std::min(max, of(io).election_timeout_max) - min + 1);
        };
        io.async_work = [](raft_io *io, raft_io_async_work *work, auto done) {
            work->cb = done;
            of(io).snapshot_work = work;
            return 0;
        };
    }

    // The simulator applies entries and installs snapshots.
    void connect_state_machine() {
        fsm.version = 3;
        fsm.data = this;
        fsm.apply = [](raft_fsm *, const raft_buffer *, void **result) {
            *result = nullptr;
            return 0;
        };
        fsm.restore = [](raft_fsm *, raft_buffer *data) {
            raft_free(data->base);
            return 0;
        };
        fsm.snapshot = [](raft_fsm *, raft_buffer **, unsigned *) { return 0; };
        fsm.snapshot_async = [](raft_fsm *fsm, raft_buffer **buffers, unsigned *count) {
            *buffers = allocate<raft_buffer>();
            **buffers = to_buffer(text(static_cast<Node *>(fsm->data)->field("data")));
            *count = 1;
            return 0;
        };
    }

    // `set_term` and `set_vote` are synchronous, so messages wait for them. For all else the library must wait itself.
    void send(raft_message message) {
        // A write that ends during an election is acknowledged to "no leader". A real transport finds no such server.
        if (message.server_id == 0) return;
        if (message.server_id == ABSENT_VOTER) return;
        workarounds.before_send(message);
        write_message(sends.begin_object(), message);
        if (disk.is_term_durable() || workarounds.has_bug("sends_early")) sends.flag("early", true);
        sends.end_object();
    }

    Heap heap;
    raft library{};
    raft_io io{};
    raft_fsm fsm{};
    Disk disk;
    Workarounds workarounds;

    const Json *input = nullptr;
    JsonWriter *outputs = nullptr;
    raft_time now = 0;
    std::mt19937 random;
    int election_timeout_max = 0;
    raft_io_tick_cb on_tick = nullptr;
    raft_io_recv_cb on_message = nullptr;
    // The library expects no callback before the call that has caused it returns.
    std::deque<std::function<void()>> callbacks;

    // The library has at most one request of each of these kinds.
    struct raft_barrier barrier {};
    struct raft_change change {};
    struct raft_transfer transfer {};
    raft_io_async_work *snapshot_work = nullptr;

    JsonWriter sends;
    bool missed_snapshot = false;
    raft_index last_commit = 0;
    Configuration shown_configuration;
    // The last term whose leader this node has known.
    raft_term leader_term = 0;
};
