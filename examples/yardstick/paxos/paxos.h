// What the files of the Paxos server share. No message or answer leaves before the slots are synced.
#pragma once
#include "clients.h"
#include "settings.h"
#include "timers.h"
#include <sys/param.h>

enum { RESEND_MS = 100, MAX_VALUE_SIZE = 1200 };

// The last update of a key that one node has proposed. By this, a later round sees that it has taken effect.
struct receipt {
    uint64_t request;
    int64_t result;
};

// What the nodes agree on for one key.
struct content {
    struct receipt receipts[MAX_NODES];
    uint32_t has_value, size;
    char value[MAX_VALUE_SIZE];
};

// What an acceptor must remember of one key. Neither ballot ever decreases.
struct state {
    struct key key;
    uint64_t promised, accepted;
    struct content content;
};

struct row {
    struct state state;
    // The last ballot that this node has seen a majority accept.
    uint64_t chosen;
    bool has_slot, has_proposal;
    size_t slot;
};

// state.c
extern struct table table;
void append_state(struct buffer *buffer, const struct state *state);
bool take_state(struct bytes *input, struct state *state);
// Takes over what is newer in `other`, and returns whether there was any.
bool merge_state(struct state *state, const struct state *other);

// slots.c
bool slots_exist(void);
void slots_recover(void);
void slots_save(struct row *row);
void slots_sync(void);
void slots_defragment(void);
void slots_close(void);

// peers.c
enum message_type {
    PREPARE,  // ballot
    PROMISED, // The body is the state of the acceptor.
    ACCEPT,   // ballot; the body is the proposed state
    ACCEPTED,
    REJECTED, // ballot: the higher one that the acceptor has promised
    ASK_PAGE, // key: the last one that has arrived
    PAGE,     // The body has the states of the next keys, or is empty at the end.
};

struct message {
    uint32_t type, from;
    // A random number, which the reply repeats.
    uint64_t nonce;
    uint64_t ballot;
    struct key key;
};

// Returns the socket.
int peers_listen(void);
void peers_receive(void);
// A message may be lost, late or duplicated.
void send_to(int peer, struct message message, struct bytes body);
void peers_flush(void);

// acceptor.c
void on_prepare(const struct message *message);
void on_accept(const struct message *message, struct bytes body);

// proposer.c
void proposer_add(struct request *request);
void proposer_tick(void);
void proposer_stop(void);
void on_reply(const struct message *message, struct bytes body);

// rebuild.c
void rebuild_start(void);
bool is_rebuilding(void);
void rebuild_tick(void);
void on_ask_page(const struct message *message);
void on_page(const struct message *message, struct bytes states);
