#include "command.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_WORDS = 8, MAX_WORD_SIZE = 1 << 20, NUMBER_SIZE = 24 };

static int64_t number(struct bytes bytes) {
    char digits[NUMBER_SIZE] = {0}, *end;
    if (!bytes.size || sizeof digits <= bytes.size) return NOT_A_NUMBER;
    memcpy(digits, bytes.at, bytes.size);
    errno = 0;
    int64_t result = strtoll(digits, &end, 10);
    return errno || end != digits + bytes.size ? NOT_A_NUMBER : result;
}

// Reads a line such as "$5".
static enum parse_result take_length(const char **at, const char *end, char prefix, int64_t limit, int64_t *length) {
    if (*at == end) return INCOMPLETE;
    if (**at != prefix) return MALFORMED;
    const char *line_end = memmem(*at, end - *at, "\r\n", 2);
    if (!line_end) return end - *at < NUMBER_SIZE ? INCOMPLETE : MALFORMED;
    *length = number((struct bytes){*at + 1, line_end - *at - 1});
    *at = line_end + 2;
    return 0 <= *length && *length <= limit ? PARSED : MALFORMED;
}

static enum operation operation_of(const struct bytes *words, int count) {
    if (!words[1].size || sizeof(struct key) <= words[1].size || memchr(words[1].at, 0, words[1].size)) return OTHER;
    if (count == 2 && is_word(words[0], "GET")) return GET;
    if (count == 2 && is_word(words[0], "DEL")) return DELETE;
    if (count == 3 && is_word(words[0], "INCRBY")) return INCREMENT;
    if (!is_word(words[0], "SET")) return OTHER;
    if ((count == 4 && is_word(words[3], "NX")) || (count == 5 && is_word(words[3], "IFEQ"))) return COMPARE_AND_SET;
    return count == 3 ? SET : OTHER;
}

enum parse_result command_parse(struct bytes input, struct command *command) {
    const char *at = input.at, *end = at + input.size;
    struct bytes words[MAX_WORDS] = {0};
    int64_t count, size;
    enum parse_result result = take_length(&at, end, '*', MAX_WORDS, &count);
    if (result != PARSED) return result;
    for (int i = 0; i < count; i++) {
        result = take_length(&at, end, '$', MAX_WORD_SIZE, &size);
        if (result != PARSED) return result;
        if (end - at < size + 2) return INCOMPLETE;
        if (memcmp(at + size, "\r\n", 2)) return MALFORMED;
        words[i] = (struct bytes){at, size};
        at += size + 2;
    }
    *command = (struct command){.operation = operation_of(words, count),
                                .encoded = {input.at, at - input.at},
                                .name = words[0],
                                .value = words[2],
                                .expected = words[4]};
    if (command->operation != OTHER) memcpy(command->key.name, words[1].at, words[1].size);
    return PARSED;
}

bool is_word(struct bytes bytes, const char *word) {
    return bytes.size == strlen(word) && !strncasecmp(bytes.at, word, bytes.size);
}

static bool are_equal(struct bytes a, struct bytes b) {
    return a.at && b.at ? a.size == b.size && !memcmp(a.at, b.at, a.size) : a.at == b.at;
}

static int64_t increment(struct bytes *value, int64_t amount) {
    static char digits[NUMBER_SIZE];
    int64_t sum = value->at ? number(*value) : 0;
    if (sum == NOT_A_NUMBER || amount == NOT_A_NUMBER) return NOT_A_NUMBER;
    if (__builtin_add_overflow(sum, amount, &sum) || sum == NOT_A_NUMBER) return NOT_A_NUMBER;
    snprintf(digits, sizeof digits, "%" PRId64, sum);
    *value = text(digits);
    return sum;
}

int64_t command_apply(const struct command *command, struct bytes *value) {
    if (command->operation == GET) return false;
    if (command->operation == INCREMENT) return increment(value, number(command->value));
    if (command->operation == DELETE && !value->at) return false;
    if (command->operation == COMPARE_AND_SET && !are_equal(*value, command->expected)) return false;
    *value = command->operation == DELETE ? NO_BYTES : command->value;
    return true;
}
