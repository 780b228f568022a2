// Messages between nodes, as UDP datagrams.
#include "paxos.h"
#include "sockets.h"

enum { MAX_MESSAGES_PER_TURN = 256 };

static int peer_socket;
static struct datagram {
    int peer;
    struct buffer content;
} *unsent;
static size_t unsent_count;

int peers_listen(void) { return peer_socket = socket_bind(SOCK_DGRAM, PEER_PORT); }

static void dispatch(const struct message *message, struct bytes body) {
    if (message->type == ASK_PAGE) on_ask_page(message);
    else if (message->type == PAGE) on_page(message, body);
    else if (is_rebuilding()) return;
    else if (message->type == PREPARE) on_prepare(message);
    else if (message->type == ACCEPT) on_accept(message, body);
    else on_reply(message, body);
}

void peers_receive(void) {
    for (int i = 0; i < MAX_MESSAGES_PER_TURN; i++) {
        char block[65536];
        ssize_t size = recv(peer_socket, block, sizeof block, 0);
        if (size < 0) return;
        struct bytes input = {block, size}, body;
        struct message message;
        if (take_record(&input, &message, sizeof message, &body) && is_peer(message.from)) dispatch(&message, body);
    }
}

void send_to(int peer, struct message message, struct bytes body) {
    struct datagram datagram = {.peer = peer};
    message.from = self;
    append_record(&datagram.content, BYTES_OF(message), body);
    unsent = resize(unsent, (unsent_count + 1) * sizeof *unsent);
    unsent[unsent_count++] = datagram;
}

void peers_flush(void) {
    for (size_t i = 0; i < unsent_count; i++) {
        struct sockaddr_in address = address_of(unsent[i].peer, PEER_PORT);
        struct buffer *content = &unsent[i].content;
        // An error is the same as a loss.
        sendto(peer_socket, content->at, content->size, 0, (struct sockaddr *)&address, sizeof address);
        release(content);
    }
    unsent_count = 0;
}
