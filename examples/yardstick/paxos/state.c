// The state of a key, and its form in slots and messages.
#include "paxos.h"
#include <string.h>

struct table table = {.row_size = sizeof(struct row)};
static const size_t HEAD_SIZE = offsetof(struct state, content.value);

void append_state(struct buffer *buffer, const struct state *state) {
    struct bytes head = {(const char *)state, HEAD_SIZE}, value = {state->content.value, state->content.size};
    append_record(buffer, head, value);
}

bool take_state(struct bytes *input, struct state *state) {
    struct bytes value;
    if (!take_record(input, state, HEAD_SIZE, &value)) return false;
    if (value.size != state->content.size || MAX_VALUE_SIZE < value.size) return false;
    memcpy(state->content.value, value.at, value.size);
    return true;
}

bool merge_state(struct state *state, const struct state *other) {
    bool is_newer = state->promised < other->promised || state->accepted < other->accepted;
    state->promised = MAX(state->promised, other->promised);
    if (state->accepted < other->accepted) {
        state->accepted = other->accepted;
        state->content = other->content;
    }
    return is_newer;
}
