#include "clients.h"
#include "settings.h"
#include "sockets.h"
#include "timers.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { REQUEST_TIMEOUT_MS = 1500 };
static size_t value_limit;
static void (*handle_request)(struct request *);
static const char *(*handle_other)(struct bytes);

static void append_line(struct connection *connection, struct bytes line) {
    append(&connection->output, line);
    append(&connection->output, text("\r\n"));
}

static void dispatch(struct connection *connection, const struct command *command) {
    if (command->operation == OTHER) {
        const char *reply = is_word(command->name, "PING") ? "+PONG" : handle_other(command->name);
        append_line(connection, text(reply ? reply : "-ERR unknown command, or wrong arguments"));
    } else if (value_limit < command->value.size || value_limit < command->expected.size) {
        append_line(connection, text("-ERR the value is too long"));
    } else {
        struct request *request = allocate(sizeof *request + command->encoded.size);
        request->connection = connection->id;
        request->deadline = deadline_in(REQUEST_TIMEOUT_MS);
        memcpy(request->encoded, command->encoded.at, command->encoded.size);
        command_parse((struct bytes){request->encoded, command->encoded.size}, &request->command);
        connection->is_busy = true;
        handle_request(request);
    }
}

static void read_commands(struct connection *connection) {
    while (!connection->is_busy) {
        struct command command;
        enum parse_result result = command_parse(view(connection->input), &command);
        if (result == MALFORMED) {
            append_line(connection, text("-ERR protocol error"));
            connection->is_closed = true;
        }
        if (result != PARSED) return;
        dispatch(connection, &command);
        drop_front(&connection->input, command.encoded.size);
    }
}

void clients_listen(size_t max_value_size, void (*on_request)(struct request *),
                    const char *(*on_other)(struct bytes)) {
    value_limit = max_value_size;
    handle_request = on_request;
    handle_other = on_other;
    sockets_listen(CLIENT_PORT, read_commands);
}

static void finish(struct request *request, const char *line, struct bytes value) {
    struct connection *connection = sockets_find(request->connection);
    if (connection) {
        append_line(connection, text(line));
        if (value.at) append_line(connection, value);
        connection->is_busy = false;
        // A command that is in the buffer already would not end the next wait.
        if (connection->input.size) deadline_in(0);
    }
    free(request);
}

void request_answer(struct request *request, int64_t result, struct bytes value) {
    enum operation operation = request->command.operation;
    char line[32] = "$-1";
    if (result == NOT_A_NUMBER) strcpy(line, "-ERR not a number of 64 bits");
    else if (operation == DELETE || operation == INCREMENT) snprintf(line, sizeof line, ":%" PRId64, result);
    else if (operation == GET && value.at) snprintf(line, sizeof line, "$%zu", value.size);
    else if (result) strcpy(line, "+OK");
    finish(request, line, operation == GET ? value : NO_BYTES);
}

void request_fail(struct request *request, bool may_take_effect) {
    finish(request, may_take_effect ? "-TIMEOUT the outcome is unknown" : "-TRYAGAIN nothing was changed", NO_BYTES);
}
