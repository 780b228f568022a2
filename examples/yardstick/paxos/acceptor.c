// How a node answers the rounds of the others.
#include "paxos.h"

static bool rejects(const struct message *message, const struct row *row) {
    if (row->state.promised <= message->ballot) return false;
    send_to(message->from, (struct message){REJECTED, .nonce = message->nonce, .ballot = row->state.promised},
            NO_BYTES);
    return true;
}

void on_prepare(const struct message *message) {
    struct row *row = table_row(&table, &message->key);
    if (rejects(message, row)) return;
    if (row->state.promised < message->ballot) {
        row->state.promised = message->ballot;
        if (!bug("promise_not_saved")) slots_save(row);
    }
    struct buffer body = {0};
    append_state(&body, &row->state);
    send_to(message->from, (struct message){PROMISED, .nonce = message->nonce}, view(body));
    release(&body);
}

void on_accept(const struct message *message, struct bytes body) {
    struct row *row = table_row(&table, &message->key);
    struct state proposed;
    if (!take_state(&body, &proposed) || rejects(message, row)) return;
    if (merge_state(&row->state, &proposed)) slots_save(row);
    send_to(message->from, (struct message){ACCEPTED, .nonce = message->nonce}, NO_BYTES);
}
