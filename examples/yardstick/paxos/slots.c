// The file `slots` has a slot for each key. A change goes to a free slot, so that a torn write leaves the old state.
// After an orderly stop, the file `map` says which slots are in use, so that the next start need not examine the
// others.
#include "files.h"
#include "paxos.h"
#include <err.h>
#include <errno.h>
#include <unistd.h>

enum { SLOT_SIZE = 2048 };
// A replaced slot becomes free when its successor is durable.
enum { FREE, USED, REPLACED };

// A byte for each slot.
static struct buffer map;
static int file;
static bool needs_sync;

static size_t add_slot(void) {
    char use = FREE;
    append(&map, BYTES_OF(use));
    return map.size - 1;
}

static size_t free_slot(void) {
    for (size_t slot = 0; slot < map.size; slot++)
        if (map.at[slot] == FREE) return slot;
    return add_slot();
}

static void assign(struct row *row, size_t slot) {
    if (row->has_slot) map.at[row->slot] = REPLACED;
    map.at[slot] = USED;
    row->slot = slot;
    row->has_slot = true;
}

static void free_replaced_slots(void) {
    for (size_t slot = 0; slot < map.size; slot++)
        if (map.at[slot] == REPLACED) map.at[slot] = FREE;
}

static void append_slot(struct buffer *buffer, struct state state) {
    static const char zeros[SLOT_SIZE];
    if (bug("receipts_not_saved"))
        for (int i = 0; i < MAX_NODES; i++) state.content.receipts[i] = (struct receipt){0};
    append_state(buffer, &state);
    append(buffer, (struct bytes){zeros, SLOT_SIZE - buffer->size % SLOT_SIZE});
}

void slots_save(struct row *row) {
    size_t slot = bug("overwrites_in_place") && row->has_slot ? row->slot : free_slot();
    struct buffer encoded = {0};
    append_slot(&encoded, row->state);
    if (file_write(file, slot * SLOT_SIZE, view(encoded))) assign(row, slot);
    else if (!bug("ignores_full_disk")) err(1, "write a slot");
    release(&encoded);
    needs_sync = true;
}

void slots_sync(void) {
    if (!needs_sync) return;
    if (fdatasync(file)) err(1, "sync the slots");
    free_replaced_slots();
    needs_sync = false;
}

void slots_defragment(void) {
    struct buffer content = {0};
    map.size = 0;
    for (size_t i = 0; i < table.count; i++) {
        struct row *row = table.rows[i];
        if (!row->has_slot) continue;
        row->has_slot = false;
        if (bug("defragment_drops_tombstones") && !row->state.content.has_value) continue;
        append_slot(&content, row->state);
        assign(row, add_slot());
    }
    file_replace("slots", view(content));
    release(&content);
    close(file);
    file = file_open("slots");
}

void slots_close(void) { file_replace("map", view(map)); }

bool slots_exist(void) { return !access("slots", F_OK); }

void slots_recover(void) {
    struct buffer content = file_recover("slots"), saved_map = file_recover("map");
    for (size_t offset = 0; offset < content.size; offset += SLOT_SIZE) {
        size_t slot = add_slot();
        if (saved_map.size && (saved_map.size <= slot || saved_map.at[slot] == FREE)) continue;
        struct bytes encoded = {content.at + offset, MIN(content.size - offset, SLOT_SIZE)};
        struct state state;
        if (!take_state(&encoded, &state)) continue;
        struct row *row = table_row(&table, &state.key);
        if (merge_state(&row->state, &state)) assign(row, slot);
        if (bug("restart_assumes_chosen")) row->chosen = row->state.accepted;
    }
    free_replaced_slots();
    release(&content);
    release(&saved_map);
    if (!bug("keeps_slot_map") && unlink("map") && errno != ENOENT) err(1, "remove the map");
    // This syncs the folder, so the map is gone before a slot changes.
    file = file_open("slots");
}
