// What a follower does with the entries (Raft §5.3) and the snapshots (Raft §7) of its leader.
#include "raft.h"

static void reply(const struct message *message, enum message_type type, uint64_t index, uint64_t offset) {
    struct message reply = {type, .sequence = message->sequence, .offset = offset, .position.index = index};
    send_to(message->from, reply, NO_BYTES);
}

void on_append(const struct message *message, struct bytes entries) {
    follow(message->from);
    struct position position = message->position;
    if (position.index < log_base().index) {
        reply(message, MATCHED, node.commit, 0);
        return;
    }
    if (!log_has(position)) {
        reply(message, MISMATCHED, log_end().index < position.index ? log_end().index : node.commit, 0);
        return;
    }
    struct entry_head head;
    struct bytes command;
    while (take_record(&entries, &head, sizeof head, &command)) {
        position = (struct position){position.index + 1, head.term};
        if (!log_has(position)) log_put(position, head.request, command);
    }
    node.commit = MAX(node.commit, MIN(message->commit, position.index));
    reply(message, MATCHED, position.index, 0);
}

void on_chunk(const struct message *message, struct bytes chunk) {
    // The snapshots of all nodes at one index have the same bytes, so a transfer may go on under another leader.
    static struct buffer snapshot;
    static uint64_t index;
    follow(message->from);
    if (node.commit < message->position.index) {
        if (index != message->position.index) release(&snapshot);
        index = message->position.index;
        if (message->offset == snapshot.size) append(&snapshot, chunk);
        if (snapshot.size < message->size) {
            reply(message, RECEIVED, index, snapshot.size);
            return;
        }
        store_install(view(snapshot));
        release(&snapshot);
    }
    reply(message, MATCHED, node.commit, 0);
}
