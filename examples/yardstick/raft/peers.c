// Messages between nodes, over one TCP connection for each direction.
#include "raft.h"
#include "sockets.h"

static void dispatch(const struct message *message, struct bytes body) {
    if (node.term < message->term) enter_term(message->term);
    if (message->term < node.term) {
        send_to(message->from, (struct message){.type = STALE}, NO_BYTES);
        return;
    }
    uint32_t type = message->type;
    if (type == ASK_VOTE) on_ask_vote(message);
    else if (type == VOTE) on_vote();
    else if (type == APPEND) on_append(message, body);
    else if (type == CHUNK) on_chunk(message, body);
    else if (type == READ_AT) on_read_at(message);
    else if (node.role != LEADER) return;
    else if (type == MATCHED || type == MISMATCHED || type == RECEIVED) on_progress(message);
    else if (type == PROPOSE) on_propose(message, body);
    else if (type == ASK_READ) on_ask_read(message);
}

static void read_messages(struct connection *connection) {
    struct bytes rest = view(connection->input), body;
    struct message message;
    while (take_record(&rest, &message, sizeof message, &body))
        if (is_peer(message.from)) dispatch(&message, body);
    drop_front(&connection->input, connection->input.size - rest.size);
}

void peers_listen(void) { sockets_listen(PEER_PORT, read_messages); }

void send_to(int peer, struct message message, struct bytes body) {
    static uint64_t connection_ids[MAX_NODES + 1];
    message.from = self;
    message.term = node.term;
    if (peer == self) {
        dispatch(&message, body);
        return;
    }
    struct connection *connection = sockets_find(connection_ids[peer]);
    if (!connection) connection = sockets_connect(peer, PEER_PORT);
    if (!connection) return;
    connection_ids[peer] = connection->id;
    append_record(&connection->output, BYTES_OF(message), body);
}
