// The open requests of this node's clients. Each goes to the leader, and is answered from this node's own store.
#include "raft.h"
#include <stdlib.h>

static struct pending {
    struct pending *next;
    struct request *request;
    // Random, so that no entry from before a restart has it.
    uint64_t id;
    // 0 until it is sent.
    uint64_t sent_in_term;
    // It is answered once this entry is applied.
    uint64_t index;
    int64_t result;
} *first;

void requests_add(struct request *request) {
    struct pending *pending = allocate(sizeof *pending);
    *pending = (struct pending){first, request, .id = random_number(), .index = UINT64_MAX};
    first = pending;
}

void requests_forward(void) {
    if (!node.leader) return;
    for (struct pending *each = first; each; each = each->next) {
        const struct command *command = &each->request->command;
        bool is_read = command->operation == GET;
        if (each->sent_in_term == node.term) continue;
        // An update that an earlier leader has received may still commit.
        if (each->sent_in_term && !is_read && !bug("forwards_again")) continue;
        each->sent_in_term = node.term;
        struct message message = {is_read ? ASK_READ : PROPOSE, .request = each->id};
        send_to(node.leader, message, is_read ? NO_BYTES : command->encoded);
    }
}

static void settle(uint64_t id, uint64_t index, int64_t result) {
    for (struct pending *each = first; each; each = each->next) {
        if (each->id != id) continue;
        each->index = index;
        each->result = result;
    }
}

void on_read_at(const struct message *message) { settle(message->request, message->commit, 0); }

void on_applied(uint64_t request, int64_t result) { settle(request, node.applied, result); }

void requests_answer(void) {
    for (struct pending **link = &first, *each; (each = *link);) {
        struct request *request = each->request;
        if (each->index <= node.applied) {
            request_answer(request, each->result, store_value(&request->command.key));
        } else if (is_due(request->deadline)) {
            request_fail(request, each->sent_in_term);
        } else {
            link = &each->next;
            continue;
        }
        *link = each->next;
        free(each);
    }
}
