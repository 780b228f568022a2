// A node with a blank disk takes part in no round until it has merged the states of all other nodes.
// That restores what it has promised and accepted, because the proposer of each round has saved the same before.
#include "files.h"
#include "paxos.h"
#include <err.h>
#include <unistd.h>

enum { PAGE_BYTES = 8192 };

static struct source {
    bool is_open;
    struct key last_key;
    uint64_t nonce;
    int64_t timer;
} sources[MAX_NODES + 1];

void rebuild_start(void) {
    if (bug("forgets_rebuild") ? slots_exist() : !access("complete", F_OK)) return;
    for (int peer = 1; peer <= node_count; peer++)
        sources[peer] = (struct source){.is_open = peer != self, .nonce = random_number()};
}

bool is_rebuilding(void) {
    for (int peer = 1; peer <= node_count; peer++)
        if (sources[peer].is_open) return true;
    return false;
}

static void ask_page(int peer) {
    struct source *source = &sources[peer];
    send_to(peer, (struct message){ASK_PAGE, .nonce = source->nonce, .key = source->last_key}, NO_BYTES);
    source->timer = deadline_in(RESEND_MS);
}

void rebuild_tick(void) {
    for (int peer = 1; peer <= node_count; peer++)
        if (sources[peer].is_open && is_due(sources[peer].timer)) ask_page(peer);
}

void on_ask_page(const struct message *message) {
    struct buffer page = {0};
    for (size_t i = table_after(&table, &message->key); i < table.count && page.size < PAGE_BYTES; i++) {
        const struct row *row = table.rows[i];
        if (row->state.promised) append_state(&page, &row->state);
    }
    send_to(message->from, (struct message){PAGE, .nonce = message->nonce}, view(page));
    release(&page);
}

void on_page(const struct message *message, struct bytes states) {
    struct source *source = &sources[message->from];
    if (!source->is_open || source->nonce != message->nonce) return;
    source->is_open = states.size;
    struct state state;
    while (take_state(&states, &state)) {
        struct row *row = table_row(&table, &state.key);
        if (merge_state(&row->state, &state)) slots_save(row);
        source->last_key = state.key;
    }
    if (source->is_open) {
        source->nonce = random_number();
        ask_page(message->from);
        if (bug("page_not_asked_again")) source->timer = INT64_MAX;
    } else if (!is_rebuilding()) {
        slots_sync();
        close(file_open("complete"));
        warnx("has copied the keys of all other nodes");
    }
}
