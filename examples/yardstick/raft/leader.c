// What a leader does: it replicates (Raft §5.3), commits (Raft §5.4.2) and confirms reads (thesis §6.4).
#include "raft.h"
#include <err.h>
#include <inttypes.h>

enum { BATCH_ENTRIES = 16, MAX_READS = 256 };

// A follower gets its next message when it has answered the last one, or when a heartbeat is due.
static struct progress {
    uint64_t next, match, sent_commit, sent_sequence, answered_sequence;
    int64_t heartbeat;
    // Empty unless a transfer is under way.
    struct buffer snapshot;
    struct position snapshot_position;
    uint64_t offset;
} followers[MAX_NODES + 1];

static struct read {
    int origin;
    uint64_t request;
    // Only the reply to a later message shows that this node still led when the read arrived.
    uint64_t sequence;
    // A bit for each node.
    unsigned confirmations;
} reads[MAX_READS];

static size_t read_count;
static uint64_t sequence;

static void append_entry(uint64_t request, struct bytes command) {
    log_put((struct position){log_end().index + 1, node.term}, request, command);
}

void lead(void) {
    warnx("leads in term %" PRIu64, node.term);
    node.role = LEADER;
    node.leader = self;
    read_count = 0;
    for (int peer = 1; peer <= node_count; peer++) {
        release(&followers[peer].snapshot);
        followers[peer] = (struct progress){.next = log_end().index + 1};
    }
    append_entry(0, NO_BYTES);
}

void on_propose(const struct message *message, struct bytes command) { append_entry(message->request, command); }

void on_ask_read(const struct message *message) {
    if (read_count < MAX_READS)
        reads[read_count++] = (struct read){message->from, message->request, sequence, 1u << self};
}

void on_progress(const struct message *message) {
    struct progress *follower = &followers[message->from];
    if (message->sequence <= follower->answered_sequence) return;
    follower->answered_sequence = message->sequence;
    for (struct read *read = reads; read < reads + read_count; read++)
        if (read->sequence < message->sequence || bug("late_reply_confirms_read"))
            read->confirmations |= 1u << message->from;

    uint64_t index = message->position.index;
    if (message->type == RECEIVED) {
        if (bug("transfer_never_restarts") && message->offset < follower->offset) return;
        if (index == follower->snapshot_position.index) follower->offset = message->offset;
        return;
    }
    if (message->type == MATCHED) follower->match = MAX(follower->match, index);
    follower->next = MAX(follower->match, index) + 1;
    if (follower->snapshot_position.index <= follower->match) release(&follower->snapshot);
}

static void send_entries(int peer, const struct progress *follower) {
    struct buffer batch = {0};
    uint64_t last = MIN(log_end().index, follower->next + BATCH_ENTRIES - 1);
    for (uint64_t index = follower->next; index <= last && batch.size < BATCH_SIZE; index++) {
        const struct entry *entry = log_entry(index);
        struct entry_head head = {entry->term, entry->request};
        append_record(&batch, BYTES_OF(head), view(entry->command));
    }
    struct position previous = log_position(follower->next - 1);
    send_to(peer, (struct message){APPEND, .commit = node.commit, .sequence = sequence, .position = previous},
            view(batch));
    release(&batch);
}

static void send_chunk(int peer, struct progress *follower) {
    if (!follower->snapshot.size) {
        follower->snapshot = store_encode();
        follower->snapshot_position = log_position(node.applied);
        follower->offset = 0;
    }
    struct message message = {CHUNK, .sequence = sequence, .offset = follower->offset, .size = follower->snapshot.size,
                              .position = follower->snapshot_position};
    struct bytes chunk = {follower->snapshot.at + message.offset, MIN(message.size - message.offset, BATCH_SIZE)};
    send_to(peer, message, chunk);
}

static void replicate(int peer) {
    struct progress *follower = &followers[peer];
    bool has_news = follower->next <= log_end().index || follower->sent_commit < node.commit ||
                    (read_count && follower->sent_sequence <= reads[read_count - 1].sequence);
    bool has_answered = follower->answered_sequence == follower->sent_sequence;
    if (!(has_news && has_answered) && !is_due(follower->heartbeat)) return;
    follower->heartbeat = deadline_in(HEARTBEAT_MS);
    follower->sent_commit = node.commit;
    follower->sent_sequence = ++sequence;
    if (log_base().index < follower->next) send_entries(peer, follower);
    else send_chunk(peer, follower);
}

static void advance_commit(void) {
    for (uint64_t index = log_end().index; node.commit < index; index--) {
        if (log_entry(index)->term < node.term && !bug("commits_earlier_term")) return;
        int copies = 0;
        for (int peer = 1; peer <= node_count; peer++) copies += peer == self || index <= followers[peer].match;
        if (is_majority(copies)) node.commit = index;
    }
}

static void confirm_reads(void) {
    if (log_position(node.commit).term < node.term && !bug("reads_before_own_commit")) return;
    size_t kept = 0;
    for (struct read *read = reads; read < reads + read_count; read++) {
        if (!is_majority(__builtin_popcount(read->confirmations))) reads[kept++] = *read;
        else
            send_to(read->origin, (struct message){READ_AT, .commit = node.commit, .request = read->request}, NO_BYTES);
    }
    read_count = kept;
}

void leader_tick(void) {
    advance_commit();
    confirm_reads();
    for (int peer = 1; peer <= node_count; peer++)
        if (peer != self) replicate(peer);
}
