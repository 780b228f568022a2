// A round takes the newest state of a majority, applies a command to it, and has a majority accept the result.
// This node promises and accepts before it asks the others, so it never uses a ballot twice.
#include "paxos.h"
#include <stdlib.h>
#include <string.h>

enum { BALLOTS_PER_ROUND = MAX_NODES + 1, BACKOFF_MS = 40 };

// In the order of arrival. All but the first of a key are queued.
static struct proposal {
    struct proposal *next;
    struct request *request;
    struct row *row;
    enum phase { QUEUED, BACKING_OFF, PREPARING, ACCEPTING, CHOSEN } phase;
    // It is greater than that of each earlier request of this node for the key.
    uint64_t id;
    uint64_t ballot, nonce, rounds;
    int64_t timer;
    bool is_proposed, has_replied[MAX_NODES + 1];
    int replies;
    struct state state;
} *first;

void proposer_add(struct request *request) {
    struct proposal **link = &first;
    while (*link) link = &(*link)->next;
    *link = allocate(sizeof **link);
    (*link)->request = request;
    (*link)->row = table_row(&table, &request->command.key);
}

static void ask_peers(struct proposal *proposal) {
    struct message message = {PREPARE, .nonce = proposal->nonce, .ballot = proposal->ballot,
                              .key = proposal->state.key};
    struct buffer body = {0};
    if (proposal->phase == ACCEPTING) {
        message.type = ACCEPT;
        append_state(&body, &proposal->state);
    }
    for (int peer = 1; peer <= node_count; peer++)
        if (!proposal->has_replied[peer]) send_to(peer, message, view(body));
    release(&body);
    proposal->timer = deadline_in(RESEND_MS);
}

static void begin_phase(struct proposal *proposal, enum phase phase) {
    proposal->row->state = proposal->state;
    slots_save(proposal->row);
    proposal->phase = phase;
    proposal->nonce = random_number();
    for (int peer = 1; peer <= node_count; peer++) proposal->has_replied[peer] = peer == self;
    proposal->replies = 1;
    ask_peers(proposal);
}

static uint64_t timestamp(void) {
    static uint64_t last;
    struct timespec time;
    clock_gettime(CLOCK_REALTIME, &time);
    return last = MAX(last + 1, (uint64_t)time.tv_sec * 1000000 + time.tv_nsec / 1000);
}

static void prepare(struct proposal *proposal) {
    proposal->state = proposal->row->state;
    // A request that has lost more often takes a greater step, so that no node always wins.
    uint64_t round = MAX(proposal->ballot, proposal->state.promised) / BALLOTS_PER_ROUND + ++proposal->rounds;
    proposal->state.promised = proposal->ballot = round * BALLOTS_PER_ROUND + self;
    if (!proposal->id) proposal->id = bug("request_id_from_wall_clock") ? timestamp() : proposal->ballot;
    begin_phase(proposal, PREPARING);
}

static void back_off(struct proposal *proposal) {
    proposal->phase = BACKING_OFF;
    proposal->timer = deadline_in(1 + random_number() % (BACKOFF_MS << MIN(proposal->rounds, 4)));
}

static struct bytes value_of(const struct content *content) {
    return content->has_value ? (struct bytes){content->value, content->size} : NO_BYTES;
}

static void apply_once(struct proposal *proposal) {
    struct content *content = &proposal->state.content;
    struct receipt *receipt = &content->receipts[self - 1];
    if (proposal->id <= receipt->request) return;
    struct bytes value = value_of(content);
    *receipt = (struct receipt){proposal->id, command_apply(&proposal->request->command, &value)};
    content->has_value = value.at != NULL;
    content->size = value.size;
    if (value.at) memmove(content->value, value.at, value.size);
}

static void propose(struct proposal *proposal) {
    bool is_read = proposal->request->command.operation == GET;
    if (is_read && proposal->state.accepted == proposal->row->chosen) {
        proposal->phase = CHOSEN;
    } else if (proposal->ballot < proposal->row->state.promised) {
        back_off(proposal);
    } else {
        if (!is_read) apply_once(proposal);
        proposal->state.accepted = proposal->ballot;
        proposal->is_proposed = true;
        begin_phase(proposal, ACCEPTING);
    }
}

void on_reply(const struct message *message, struct bytes body) {
    struct proposal *proposal = first;
    while (proposal && proposal->nonce != message->nonce) proposal = proposal->next;
    if (!proposal || (proposal->phase != PREPARING && proposal->phase != ACCEPTING)) return;
    if (message->type == REJECTED) {
        proposal->ballot = message->ballot;
        back_off(proposal);
        return;
    }
    if (proposal->has_replied[message->from] && !bug("counts_duplicate_replies")) return;
    if (message->type == PROMISED) {
        struct state state;
        if (!take_state(&body, &state)) return;
        merge_state(&proposal->state, &state);
    }
    proposal->has_replied[message->from] = true;
    if (!is_majority(++proposal->replies)) return;
    if (proposal->phase == PREPARING) {
        propose(proposal);
    } else {
        proposal->row->chosen = proposal->ballot;
        proposal->phase = CHOSEN;
    }
}

// Returns whether the request is still open.
static bool advance(struct proposal *proposal) {
    struct request *request = proposal->request;
    if (proposal->phase == CHOSEN) {
        const struct content *content = &proposal->state.content;
        int64_t result = request->command.operation == GET ? 0 : content->receipts[self - 1].result;
        request_answer(request, result, value_of(content));
        return false;
    }
    if (is_due(request->deadline)) {
        request_fail(request, proposal->is_proposed);
        return false;
    }
    if (proposal->phase == QUEUED) {
        if (proposal->row->has_proposal || is_rebuilding()) return true;
        proposal->row->has_proposal = true;
        prepare(proposal);
    } else if (is_due(proposal->timer)) {
        if (proposal->phase == BACKING_OFF) prepare(proposal);
        else ask_peers(proposal);
    }
    return true;
}

void proposer_tick(void) {
    for (struct proposal **link = &first, *each; (each = *link);) {
        if (advance(each)) {
            link = &each->next;
            continue;
        }
        if (each->phase != QUEUED) each->row->has_proposal = false;
        *link = each->next;
        free(each);
    }
}

void proposer_stop(void) {
    for (struct proposal *each = first; each; each = each->next)
        request_fail(each->request, each->is_proposed && !bug("stop_refuses_proposed_update"));
}
