// A backup, or the target of a move, takes updates and snapshots from the primary of its epoch.
#include "shards.h"

// The old copy stays until the whole snapshot has arrived, because this node may have to take over with it.
static struct transfer {
    struct version version;
    struct buffer received;
} transfers[SHARD_COUNT];

void backup_reset(struct shard *shard) {
    release(&transfers[shard->id].received);
    transfers[shard->id].version = (struct version){0};
}

static void reply(struct shard *shard, const struct message *message) {
    shard->is_following = true;
    const struct transfer *transfer = &transfers[shard->id];
    struct message progress = {PROGRESS, .round = message->round, .version = shard->version,
                               .snapshot = transfer->version, .offset = transfer->received.size};
    send_to(message->from, shard, progress, NO_BYTES);
}

void on_updates(struct shard *shard, const struct message *message, struct bytes updates) {
    struct update update;
    struct bytes value;
    if (is_same(message->version, shard->version))
        while (take_record(&updates, &update, sizeof update, &value)) wal_update(shard, update, value);
    reply(shard, message);
}

static void receive_chunk(struct shard *shard, const struct message *message, struct bytes chunk) {
    struct transfer *transfer = &transfers[shard->id];
    if (is_before(transfer->version, message->snapshot)) {
        backup_reset(shard);
        transfer->version = message->snapshot;
    }
    if (!is_same(transfer->version, message->snapshot) || message->offset != transfer->received.size) return;
    append(&transfer->received, chunk);
    if (transfer->received.size < message->size) return;
    report(INFO, "installing a snapshot: shard=%d bytes=%zu from=" VERSION_FORMAT " to=" VERSION_FORMAT, shard->id,
           transfer->received.size, VERSION_VALUES(shard->version), VERSION_VALUES(transfer->version));
    wal_install(shard, transfer->version, view(transfer->received));
    backup_reset(shard);
}

void on_chunk(struct shard *shard, const struct message *message, struct bytes chunk) {
    // A late snapshot must not undo updates that this node has confirmed.
    if (is_before(shard->version, message->snapshot)) receive_chunk(shard, message, chunk);
    reply(shard, message);
}
