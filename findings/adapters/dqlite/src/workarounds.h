// What the adapter does about the library's defects, so that a sweep can find the next one. The workarounds change or
// drop messages, and set fields of `struct raft`. Each has an injected bug that switches it off, and a scenario
// of that name in `findings/adapters/scenarios/dqlite`.
#pragma once

#include "disk.h"

#include <algorithm>
#include <set>
#include <vector>

constexpr std::string_view BUGS[] = {
    "sends_early", // A plain mistake of the adapter, not a defect of the library.
    "commits_earlier_term",
    "acknowledges_stale_entries",
    "acknowledges_to_next_leader",
    "acknowledges_unwritten_snapshot",
    "skips_needed_snapshot",
    "next_index_at_match_index",
    "leads_on_hanging_disk",
    "campaigns_while_writing",
    "votes_twice_in_transfer",
    "pre_vote_hides_term",
    "promoted_node_refuses_vote",
    "removed_node_never_campaigns",
    "changes_before_first_commit",
    "keeps_truncated_configuration",
    "snapshots_uncommitted_configuration",
};

// A voter that does not exist: see `with_right_to_campaign`.
constexpr raft_id ABSENT_VOTER = ~raft_id{0};

class Workarounds {
  public:
    Workarounds(raft &library, const Disk &disk, const Json &names) : library(library), disk(disk) {
        for (const Json &name : names.GetArray()) bugs.emplace(text(name));
    }

    bool has_bug(std::string_view name) const { return bugs.count(name) != 0; }

    // Gives a message to the library, or drops it.
    void receive(raft_message &message, raft_io_recv_cb deliver) {
        switch (message.type) {
        case RAFT_IO_APPEND_ENTRIES:
            return receive_entries(message, deliver);
        case RAFT_IO_INSTALL_SNAPSHOT:
            return receive_snapshot(message, deliver);
        case RAFT_IO_REQUEST_VOTE:
            return receive_vote_request(message, deliver);
        case RAFT_IO_APPEND_ENTRIES_RESULT:
            return receive_reply(message, deliver);
        case RAFT_IO_REQUEST_VOTE_RESULT:
            return with_right_to_campaign([&] { deliver(library.io, &message); });
        case RAFT_IO_TIMEOUT_NOW:
            if (!may_campaign()) return;
            break;
        }
        deliver(library.io, &message);
    }

    // When a write ends, the library acknowledges it to its current leader, which may never have sent these entries.
    void complete(const Disk::PendingWrite &write) {
        if (write.term != library.current_term && !has_bug("acknowledges_to_next_leader")) acknowledgeable = 0;
        write.complete();
        writing_since.reset();
        acknowledgeable.reset();
    }

    void after_step() {
        if (!writing_since && library.last_stored < raft_last_index(&library)) writing_since = now();
    }

    void before_send(raft_message &message) const {
        if (message.type == RAFT_IO_APPEND_ENTRIES_RESULT) {
            auto &reply = message.append_entries_result;
            if (reply.rejected == 0 && acknowledgeable) {
                reply.last_log_index = std::min(reply.last_log_index, *acknowledgeable);
            }
            // A follower refuses entries that follow a compacted one, and the leader then goes back even further.
            bool is_compacted = reply.rejected != 0 && reply.rejected < library.log.snapshot.last_index;
            if (is_compacted && !has_bug("next_index_at_match_index")) {
                reply = {reply.term, 0, std::min(library.commit_index, library.last_stored)};
            }
        }
        // The library refuses a pre-vote of an outdated term without telling the newer one.
        if (message.type == RAFT_IO_REQUEST_VOTE_RESULT && !has_bug("pre_vote_hides_term")) {
            message.request_vote_result.term = std::max(message.request_vote_result.term, library.current_term);
        }
    }

    // The library begins to use a received configuration when it is durable, but only if the node is still a follower.
    bool may_campaign() const {
        return library.last_stored == raft_last_index(&library) || has_bug("campaigns_while_writing");
    }

    // A voter must campaign until its removal is committed, because it may have the longest log (thesis §4.2.2).
    bool campaigns_without_vote() const {
        raft_index index = disk.last_configuration().first;
        if (index <= std::max(library.commit_index, library.log.snapshot.last_index)) return false;
        const auto &before = disk.configuration_at(index - 1).second.roles;
        bool was_voter = before.count(library.id) && before.at(library.id) == RAFT_VOTER;
        return was_voter && !is_voter(library, library.id) && !has_bug("removed_node_never_campaigns");
    }

    // Such a node is a voter for the time of the call. An absent voter cancels its own vote, which must not count.
    void with_right_to_campaign(const std::function<void()> &call) {
        if (library.state == RAFT_LEADER || !campaigns_without_vote()) return call();
        raft_configuration actual = library.configuration;
        std::vector<raft_server> servers(actual.servers, actual.servers + actual.n);
        if (raft_server *own = find_server(library, library.id)) servers[own - actual.servers].role = RAFT_VOTER;
        else servers.push_back({library.id, library.address, RAFT_VOTER});
        servers.push_back({ABSENT_VOTER, library.address, RAFT_VOTER});
        library.configuration = {servers.data(), static_cast<unsigned>(servers.size())};
        call();
        library.configuration = actual;
    }

    // Changes of one member are safe only after the leader has committed an entry of its term (Ongaro, raft-dev, 2015).
    bool may_change_membership() const {
        return term_at(library, library.commit_index) == library.current_term || has_bug("changes_before_first_commit");
    }

    // Possible after `receive_reply`. The library does not expect it when it takes a snapshot or commits as a follower.
    bool is_disk_behind_commit() const { return library.last_stored < library.commit_index; }

    // The library puts its newest configuration into a snapshot, even one from beyond the snapshot's index.
    void before_snapshot(raft_snapshot &snapshot) const {
        if (!has_bug("snapshots_uncommitted_configuration")) set_configuration(snapshot.configuration, snapshot.index);
    }

    // Undoes the change of `receive_snapshot`.
    raft_snapshot before_put(raft_snapshot snapshot) {
        if (true_snapshot_term) snapshot.term = library.log.snapshot.last_term = *true_snapshot_term;
        return snapshot;
    }

    // The library cannot return to the configuration before a truncated one after a restart or a snapshot.
    void before_truncate(raft_index from) {
        if (from <= disk.last_configuration().first && !has_bug("keeps_truncated_configuration")) {
            set_configuration(library.configuration, from - 1);
        }
    }

  private:
    void receive_entries(raft_message &message, raft_io_recv_cb deliver) {
        // The library acknowledges its whole log, although the message vouches only for a part of it.
        auto &append = message.append_entries;
        if (!has_bug("acknowledges_stale_entries")) acknowledgeable = append.prev_log_index + append.n_entries;
        if (is_disk_behind_commit()) append.leader_commit = 0;
        // With this field at 0, the library leaves the rollback to `before_truncate`.
        bool rolls_back = !has_bug("keeps_truncated_configuration");
        if (rolls_back) library.configuration_uncommitted_index = 0;
        deliver(library.io, &message);
        raft_index newest = disk.last_configuration().first;
        if (rolls_back && library.last_applied < newest) library.configuration_uncommitted_index = newest;
        acknowledgeable.reset();
    }

    void receive_reply(raft_message &message, raft_io_recv_cb deliver) {
        if (!has_bug("next_index_at_match_index")) ignore_outdated_refusal(message);
        // A leader counts the replicas only of its own last durable entry. If its disk hangs, it gets another to count.
        auto &reply = message.append_entries_result;
        raft_index stored = library.last_stored;
        bool disk_hangs = writing_since && *writing_since + 2 * library.election_timeout <= now();
        if (disk_hangs && !has_bug("leads_on_hanging_disk")) library.last_stored = reply.last_log_index;
        ignore_early_acknowledgement(reply);
        deliver(library.io, &message);
        library.last_stored = stored;
    }

    void receive_snapshot(raft_message &message, raft_io_recv_cb deliver) {
        // The library acknowledges a snapshot at once if its last entry is in memory.
        if (!has_bug("acknowledges_unwritten_snapshot")) acknowledgeable = library.last_stored;
        // It also does so if it has an entry of a higher term there. A still higher term makes it install the snapshot.
        auto &install = message.install_snapshot;
        raft_term own_term = term_at(library, install.last_index);
        if (install.last_term < own_term && !has_bug("skips_needed_snapshot")) {
            true_snapshot_term = std::exchange(install.last_term, own_term + 1);
        }
        deliver(library.io, &message);
        acknowledgeable.reset();
        true_snapshot_term.reset();
    }

    void receive_vote_request(raft_message &message, raft_io_recv_cb deliver) {
        // The library votes for the target of its transfer even if it has voted for another node in that term.
        const auto &request = message.request_vote;
        bool has_voted = request.term == library.current_term && library.voted_for != 0;
        if (library.transfer && has_voted && !request.pre_vote && !has_bug("votes_twice_in_transfer")) return;

        if (is_voter(library, library.id) || library.state == RAFT_LEADER || has_bug("promoted_node_refuses_vote")) {
            return deliver(library.io, &message);
        }
        // A node that has not heard of its promotion must vote (thesis §4.1). In the library it does not, and it never
        // gives up its leader. So it is a voter for the time of this call.
        if (library.state == RAFT_FOLLOWER && library.election_timer_start + library.election_timeout <= now()) {
            library.follower_state.current_leader.id = 0;
        }
        raft_server voter{library.id, library.address, RAFT_VOTER};
        raft_configuration actual = std::exchange(library.configuration, {&voter, 1});
        deliver(library.io, &message);
        library.configuration = actual;
    }

    // A leader commits its last durable entry by counting replicas, whatever its term is (against Raft §5.4.2).
    void ignore_early_acknowledgement(raft_append_entries_result &reply) const {
        bool is_uncommitted = library.commit_index < library.last_stored;
        bool is_earlier = term_at(library, library.last_stored) != library.current_term;
        if (reply.rejected == 0 && is_uncommitted && is_earlier && !has_bug("commits_earlier_term")) {
            reply.last_log_index = 0;
        }
    }

    // While a leader probes, it follows a refusal even to entries that the follower has acknowledged.
    void ignore_outdated_refusal(raft_message &message) const {
        auto &reply = message.append_entries_result;
        const raft_server *server = find_server(library, message.server_id);
        if (library.state != RAFT_LEADER || !server || reply.rejected == 0) return;
        raft_index matched = library.leader_state.progress[server - library.configuration.servers].match_index;
        if (reply.rejected <= matched) reply = {reply.term, 0, matched};
        else reply.last_log_index = std::max(reply.last_log_index, matched);
    }

    raft_time now() const { return library.io->time(library.io); }

    void set_configuration(raft_configuration &target, raft_index index) const {
        raft_configuration_close(&target);
        target = disk.configuration_at(index).second.to_library();
    }

    raft &library;
    const Disk &disk;
    std::set<std::string, std::less<>> bugs;
    // During a call of the library: the highest index that it may acknowledge.
    std::optional<raft_index> acknowledgeable;
    std::optional<raft_term> true_snapshot_term;
    // Since when the node waits for a write, without any write having ended.
    std::optional<raft_time> writing_since;
};
