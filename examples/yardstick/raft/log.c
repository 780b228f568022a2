// The log and the vote. The file `log` is a series of their changes, which compaction writes anew.
#include "files.h"
#include "raft.h"
#include <assert.h>
#include <err.h>
#include <string.h>
#include <unistd.h>

struct change {
    enum { NEW_BASE, NEW_VOTE, NEW_ENTRY } kind;
    int vote;
    struct position position;
    uint64_t request;
};

static struct position base;
static struct entry *entries;
static size_t count, file_size;
static int file;
static struct buffer unwritten;

struct position log_base(void) { return base; }

struct position log_end(void) { return log_position(base.index + count); }

struct position log_position(uint64_t index) {
    return index == base.index ? base : (struct position){index, log_entry(index)->term};
}

bool log_has(struct position position) {
    if (position.index < base.index || base.index + count < position.index) return false;
    return log_position(position.index).term == position.term;
}

const struct entry *log_entry(uint64_t index) {
    assert(base.index < index && index <= base.index + count);
    return &entries[index - base.index - 1];
}

static void put_in_memory(struct position position, uint64_t request, struct bytes command) {
    assert(base.index < position.index && position.index <= base.index + count + 1);
    while (position.index <= base.index + count) release(&entries[--count].command);
    entries = resize(entries, (count + 1) * sizeof *entries);
    entries[count++] = (struct entry){position.term, request, copy(command)};
}

static void save(struct change change, struct bytes body) { append_record(&unwritten, BYTES_OF(change), body); }

static void save_entry(uint64_t index) {
    const struct entry *entry = log_entry(index);
    save((struct change){NEW_ENTRY, .position = log_position(index), .request = entry->request}, view(entry->command));
}

void log_put(struct position position, uint64_t request, struct bytes command) {
    assert(node.commit < position.index);
    put_in_memory(position, request, command);
    save_entry(position.index);
}

void log_save_vote(void) { save((struct change){NEW_VOTE, .vote = node.vote, .position.term = node.term}, NO_BYTES); }

void log_sync(void) {
    if (!unwritten.size) return;
    if (!file_write(file, file_size, view(unwritten))) err(1, "write the log");
    if (fdatasync(file) && !bug("ignores_failed_sync")) err(1, "sync the log");
    file_size += unwritten.size;
    unwritten.size = 0;
}

void log_compact(struct position position) {
    size_t dropped = log_has(position) ? position.index - base.index : count;
    for (size_t i = 0; i < dropped; i++) release(&entries[i].command);
    count -= dropped;
    if (count) memmove(entries, entries + dropped, count * sizeof *entries);
    base = position;

    unwritten.size = 0;
    save((struct change){NEW_BASE, .position = base}, NO_BYTES);
    log_save_vote();
    for (size_t i = 1; i <= count; i++) save_entry(base.index + i);
    file_replace("log", view(unwritten));
    file_size = unwritten.size;
    unwritten.size = 0;
    close(file);
    file = file_open("log");
}

void log_recover(void) {
    struct buffer content = file_recover("log");
    struct bytes rest = view(content), body;
    struct change change;
    while (take_record(&rest, &change, sizeof change, &body)) {
        if (change.kind == NEW_BASE) base = change.position;
        if (change.kind == NEW_ENTRY) put_in_memory(change.position, change.request, body);
        if (change.kind == NEW_VOTE) {
            node.term = change.position.term;
            node.vote = change.vote;
        }
    }
    file = file_open("log");
    file_size = content.size;
    if (rest.size && !bug("keeps_torn_tail")) {
        warnx("drops a torn tail of %zu bytes", rest.size);
        file_size -= rest.size;
        if (ftruncate(file, file_size) || fsync(file)) err(1, "truncate the log");
    }
    release(&content);
}
