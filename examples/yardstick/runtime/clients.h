// The requests of clients. A connection has one open request at a time.
#pragma once
#include "command.h"

struct request {
    uint64_t connection;
    int64_t deadline;
    struct command command;
    char encoded[];
};

// `on_request` gets the commands on keys. `on_other` gets the name of any other, and returns its reply or NULL.
void clients_listen(size_t max_value_size, void (*on_request)(struct request *), const char *(*on_other)(struct bytes));
// Each of these frees the request. `result` and `value` are those of `command_apply`.
void request_answer(struct request *request, int64_t result, struct bytes value);
void request_fail(struct request *request, bool may_take_effect);
