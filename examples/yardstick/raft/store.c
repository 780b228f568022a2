// The keys and their values, and the file `snapshot`.
#include "files.h"
#include "raft.h"
#include <assert.h>
#include <err.h>
#include <inttypes.h>

enum { SNAPSHOT_INTERVAL = 100, TRAILING_ENTRIES = 50 };

struct row {
    struct key key;
    struct buffer value;
};

static struct table table = {.row_size = sizeof(struct row)};

struct bytes store_value(const struct key *key) {
    const struct row *row = table_row(&table, key);
    return view(row->value);
}

static void set(const struct key *key, struct bytes value) {
    struct row *row = table_row(&table, key);
    struct buffer old = row->value;
    row->value = copy(value);
    release(&old);
}

void store_apply(void) {
    while (node.applied < node.commit) {
        const struct entry *entry = log_entry(++node.applied);
        struct command command;
        if (!entry->command.size || command_parse(view(entry->command), &command) != PARSED) continue;
        struct bytes value = store_value(&command.key);
        int64_t result = command_apply(&command, &value);
        set(&command.key, value);
        on_applied(entry->request, result);
    }
    if (log_base().index + TRAILING_ENTRIES + SNAPSHOT_INTERVAL <= node.applied) store_compact(TRAILING_ENTRIES);
}

struct buffer store_encode(void) {
    struct buffer snapshot = {0};
    struct position position = log_position(node.applied);
    append_record(&snapshot, BYTES_OF(position), NO_BYTES);
    for (size_t i = 0; i < table.count; i++) {
        const struct row *row = table.rows[i];
        if (row->value.at) append_record(&snapshot, BYTES_OF(row->key), view(row->value));
    }
    return snapshot;
}

// Empty bytes are the snapshot at index 0.
static struct position load(struct bytes snapshot) {
    if (!bug("snapshot_keeps_deleted_keys"))
        for (size_t i = 0; i < table.count; i++) set(table.rows[i], NO_BYTES);
    struct position position = {0};
    struct key key;
    struct bytes value;
    take_record(&snapshot, &position, sizeof position, &value);
    while (take_record(&snapshot, &key, sizeof key, &value)) set(&key, value);
    if (snapshot.size) errx(1, "the snapshot is damaged");
    node.commit = node.applied = position.index;
    return position;
}

void store_compact(uint64_t trailing_entries) {
    if (node.applied <= log_base().index + trailing_entries) return;
    struct buffer snapshot = store_encode();
    file_replace("snapshot", view(snapshot));
    log_compact(log_position(node.applied - trailing_entries));
    release(&snapshot);
}

void store_install(struct bytes snapshot) {
    // The durable term must not be older than that of the snapshot.
    log_sync();
    struct position position = load(snapshot);
    warnx("installs the snapshot at index %" PRIu64, position.index);
    if (bug("compacts_before_snapshot")) {
        log_compact(position);
        file_replace("snapshot", snapshot);
    } else {
        file_replace("snapshot", snapshot);
        log_compact(position);
    }
}

void store_recover(void) {
    struct buffer snapshot = file_recover("snapshot");
    struct position position = load(view(snapshot));
    assert(log_base().index <= position.index);
    // The process may have ended between the two steps of an installation.
    if (!log_has(position)) log_compact(position);
    release(&snapshot);
}
