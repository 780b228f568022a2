// Commands in the protocol of Redis, and what they do to a value.
#pragma once
#include "bytes.h"
#include "table.h"

enum operation { OTHER, GET, SET, COMPARE_AND_SET, DELETE, INCREMENT };
enum parse_result { PARSED, INCOMPLETE, MALFORMED };
#define NOT_A_NUMBER INT64_MIN

// It borrows from the input.
struct command {
    enum operation operation;
    struct key key;
    struct bytes encoded, name, value, expected;
};

enum parse_result command_parse(struct bytes input, struct command *command);
bool is_word(struct bytes bytes, const char *word);
// Returns the sum or NOT_A_NUMBER for an increment, and otherwise whether the command had an effect.
// The new value is valid until the next call, and as long as the old one and the command are.
int64_t command_apply(const struct command *command, struct bytes *value);
