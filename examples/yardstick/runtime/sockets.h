// The event loop and its TCP connections. Output waits for `sockets_flush`, so that a server can sync first.
#pragma once
#include "bytes.h"

struct connection;
typedef void input_handler(struct connection *connection);

struct connection {
    // Never 0, and never used again.
    uint64_t id;
    int socket;
    struct buffer input, output;
    // Called in each turn of the loop while there is input, unless the connection is busy.
    input_handler *on_input;
    bool is_listener, is_busy, is_closed;
    // 0 once it is connected.
    int64_t connect_deadline;
};

// A socket that does not block, bound to the address of this node.
int socket_bind(int type, int port);
void sockets_listen(int port, input_handler *on_input);
// These return NULL if there is no such connection. A result is valid until the next wait.
struct connection *sockets_connect(int node, int port);
struct connection *sockets_find(uint64_t id);
// Waits for input, a deadline or a signal, and calls the handlers. Returns whether `other`, which may be -1, has input.
bool sockets_wait(int other);
void sockets_flush(void);
