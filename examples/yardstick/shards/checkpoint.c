// The file `checkpoint` has the whole state of this node, in the records of the log, so that the log can begin anew.
#include "files.h"
#include "shards.h"
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

enum { WAL_SIZE_MIN = 65536, RETRY_MS = 1000 };
static uint64_t generation;
static size_t last_size;
static bool is_requested;
static int64_t retry_at;

// A former member keeps its copy until now, because it may soon be a member again.
static void drop_unused_copies(bool is_starting) {
    FOR_EACH_SHARD(shard) {
        if (!shard->version.sequence || (shard->assignment.members & only(self))) continue;
        // A copy from this epoch is that of a move's target, which may be a member without knowing it yet.
        // A target that is still catching up has an older version, and would have to begin again and again.
        bool is_incoming = shard->is_following || shard->version.epoch == shard->assignment.epoch;
        if (is_incoming && !(is_starting && bug("drops_incoming_copy"))) continue;
        report(INFO, "dropping an unused copy: shard=%d version=" VERSION_FORMAT, shard->id,
               VERSION_VALUES(shard->version));
        wal_install(shard, (struct version){0}, NO_BYTES);
    }
    wal_sync();
}

void checkpoint_recover(void) {
    struct buffer content = file_recover("checkpoint");
    struct bytes rest = view(content), body;
    struct change change;
    while (take_record(&rest, &change, sizeof change, &body)) {
        change_replay(&change, body);
        generation = change.generation;
    }
    if (rest.size) report(FATAL, "the checkpoint is damaged: offset=%zu", content.size - rest.size);
    if (generation) report(INFO, "loaded a checkpoint: generation=%" PRIu64 " bytes=%zu", generation, content.size);
    last_size = content.size;
    release(&content);
    wal_recover(generation);
    drop_unused_copies(true);
    FOR_EACH_SHARD(shard) {
        report(INFO, "recovered: shard=%d %s version=" VERSION_FORMAT, shard->id, describe(shard->assignment),
               VERSION_VALUES(shard->version));
    }
}

static struct buffer encode(uint64_t next_generation) {
    struct buffer content = {0};
    FOR_EACH_SHARD(shard) {
        struct change vote = {NEW_EPOCH_OR_VOTE, shard->id, next_generation, .assignment = shard->assignment,
                              .vote = shard->vote};
        append_record(&content, BYTES_OF(vote), NO_BYTES);
        struct change values = {NEW_COPY, shard->id, next_generation, .version = shard->version};
        struct buffer snapshot = copy_snapshot(shard);
        append_record(&content, BYTES_OF(values), view(snapshot));
        release(&snapshot);
    }
    return content;
}

// An error before the rename does no harm, because the old checkpoint and the log still have everything.
static bool save(struct bytes content) {
    int file = open("checkpoint.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    bool is_saved = file >= 0 && file_write(file, 0, content) && (bug("checkpoint_not_synced") || !fsync(file)) &&
                    !rename("checkpoint.new", "checkpoint");
    if (!is_saved)
        report(ERROR, "cannot save a checkpoint: bytes=%zu retry_ms=%d error=\"%m\"", content.size, RETRY_MS);
    if (file >= 0) close(file);
    // Opening it makes the new name durable.
    if (is_saved) close(file_open("checkpoint"));
    else unlink("checkpoint.new");
    return is_saved;
}

void checkpoint_request(void) {
    report(INFO, "the operator asks for a checkpoint: log_bytes=%zu", wal_size());
    is_requested = true;
}

void checkpoint_tick(void) {
    // A limit that grows with the state keeps the work for checkpoints in proportion to that for the log.
    if ((!is_requested && wal_size() < MAX(WAL_SIZE_MIN, last_size)) || !is_due(retry_at)) return;
    is_requested = false;
    drop_unused_copies(false);
    struct buffer content = encode(generation + 1);
    bool is_saved = save(view(content));
    if (is_saved) {
        last_size = content.size;
        report(INFO, "saved a checkpoint: generation=%" PRIu64 " bytes=%zu", ++generation, content.size);
    } else {
        retry_at = deadline_in(RETRY_MS);
    }
    if (is_saved || bug("empties_log_after_failed_checkpoint")) wal_restart(generation);
    release(&content);
}
