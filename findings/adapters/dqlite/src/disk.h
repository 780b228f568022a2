// The storage half of `raft_io`: writes become records, and complete when the simulator says that they are durable.
#pragma once

#include "messages.h"

#include <deque>
#include <functional>
#include <optional>
#include <utility>

class Disk {
  public:
    struct PendingWrite {
        uint64_t record;
        // The node's term when the write began.
        raft_term term;
        std::function<void()> complete;
    };

    explicit Disk(const Json &start) : term(shifted(start["term"])), base(shifted(start["base"]["index"])) {
        const Json &stored = start["snapshot"];
        bool has_other = has(start, "other");
        snapshot = {shifted(stored["index"]), shifted(stored["term"]), std::string(text(stored["data"])),
                    Configuration::read(start["membership"], has_other ? text(start["other"]["spares"]) : ""),
                    has_other ? shifted(start["other"]["configuration_index"]) : BOOTSTRAP};
        configurations[snapshot.configuration_index] = snapshot.configuration;
        records.begin_array();
    }

    void load_log(const Json &log, raft_index &first, raft_entry *&entries, size_t &count) {
        entries = allocate<raft_entry>(log.Size() + 1);
        count = 0;
        if (snapshot.index == BOOTSTRAP) {
            entries[count++] = {BOOTSTRAP, RAFT_CHANGE, snapshot.configuration.to_entry(), nullptr};
        }
        first = base + 1 - count;
        for (const Json &entry : log.GetArray()) entries[count++] = read_entry(entry);
        last = first - 1;
        extend(entries, count);
    }

    // The last durable one, or null.
    raft_snapshot *load_snapshot() const {
        if (snapshot.index == BOOTSTRAP) return nullptr;
        raft_buffer *data = new (allocate<raft_buffer>()) raft_buffer(to_buffer(snapshot.data));
        return new (allocate<raft_snapshot>()) raft_snapshot{
            snapshot.index, snapshot.term, snapshot.configuration.to_library(), snapshot.configuration_index, data, 1};
    }

    void set_term(raft_term new_term) {
        term = new_term;
        set_vote(0);
    }

    void set_vote(raft_id vote) {
        begin_record("term").shifted("term", term);
        if (vote != 0) records.number("vote", vote);
        records.end_object();
        last_term_record = written;
    }

    void append(const raft_entry *entries, unsigned count, std::function<void()> complete) {
        write_entries(begin_record("append").shifted("index", last + 1), entries, count);
        records.end_object();
        extend(entries, count);
        pending.push_back({written, term, std::move(complete)});
    }

    void truncate(raft_index from) {
        write_entries(begin_record("append").shifted("index", from), nullptr, 0);
        records.end_object();
        last = from - 1;
        configurations.erase(configurations.lower_bound(from), configurations.end());
    }

    // Without trailing entries, the snapshot comes from the leader and replaces the whole log.
    void put_snapshot(const raft_snapshot &given, unsigned trailing, std::function<void()> complete) {
        Snapshot next{given.index, given.term, std::string(bytes_of(given.bufs[0])),
                      Configuration::from_library(given.configuration), given.configuration_index};
        base = std::max(base, next.index - trailing);
        if (trailing == 0) {
            last = next.index;
            configurations = {{next.configuration_index, next.configuration}};
        }
        begin_record("snapshot").shifted("index", next.index).shifted("term", next.term).text("data", next.data);
        next.configuration.write_membership(records.shifted("compacted", base));
        records.end_object();
        begin_record("other").key("value").begin_object().text("spares", next.configuration.spares());
        records.shifted("configuration_index", next.configuration_index).end_object().end_object();
        is_atomic = true;
        auto replace = [this, next, complete] {
            snapshot = next;
            complete();
        };
        pending.push_back({written, term, replace});
    }

    void write_output(JsonWriter &out) {
        out.drain("writes", records);
        if (std::exchange(is_atomic, false)) out.flag("atomic", true);
    }

    void on_persisted(uint64_t count) { durable = count; }

    std::optional<PendingWrite> pop_durable() {
        if (pending.empty() || durable < pending.front().record) return std::nullopt;
        PendingWrite write = std::move(pending.front());
        pending.pop_front();
        return write;
    }

    bool is_term_durable() const { return last_term_record <= durable; }

    // The last configuration that was written up to `index`, after its own index.
    const std::pair<const raft_index, Configuration> &configuration_at(raft_index index) const {
        return *std::prev(configurations.upper_bound(index));
    }
    const std::pair<const raft_index, Configuration> &last_configuration() const { return *configurations.rbegin(); }

  private:
    struct Snapshot {
        raft_index index;
        raft_term term;
        std::string data;
        Configuration configuration;
        raft_index configuration_index;
    };

    JsonWriter &begin_record(const char *type) {
        written++;
        return records.begin_object().text("type", type);
    }

    void extend(const raft_entry *entries, size_t count) {
        for (size_t i = 0; i < count; i++) {
            last++;
            if (entries[i].type == RAFT_CHANGE) configurations[last] = Configuration::from_entry(entries[i].buf);
        }
    }

    raft_term term;
    // The log, including pending writes, has the entries after `base` up to `last`.
    raft_index base, last = 0;
    std::map<raft_index, Configuration> configurations;
    Snapshot snapshot;

    JsonWriter records;
    bool is_atomic = false;
    // Counts of records since the start.
    uint64_t written = 0, durable = 0, last_term_record = 0;
    std::deque<PendingWrite> pending;
};
