#include "sockets.h"
#include "settings.h"
#include "timers.h"
#include <err.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

enum { MAX_CONNECTIONS = 512, MAX_BUFFERED = 4 << 20, CONNECT_TIMEOUT_MS = 1000, SEND_TIMEOUT_MS = 2000 };
static struct connection connections[MAX_CONNECTIONS];
static size_t count;

static void set_option(int socket, int level, int name, int value) {
    if (setsockopt(socket, level, name, &value, sizeof value)) err(1, "setsockopt");
}

static struct connection *add(int socket, input_handler *on_input) {
    static uint64_t last_id;
    if (count == MAX_CONNECTIONS) {
        close(socket);
        return NULL;
    }
    set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
    connections[count] = (struct connection){.id = ++last_id, .socket = socket, .on_input = on_input};
    return &connections[count++];
}

int socket_bind(int type, int port) {
    int bound = socket(AF_INET, type | SOCK_NONBLOCK, 0);
    if (bound < 0) err(1, "socket");
    if (type == SOCK_STREAM && port) set_option(bound, SOL_SOCKET, SO_REUSEADDR, 1);
    struct sockaddr_in address = address_of(self, port);
    if (bind(bound, (struct sockaddr *)&address, sizeof address)) err(1, "bind port %d", port);
    return bound;
}

void sockets_listen(int port, input_handler *on_input) {
    struct connection *listener = add(socket_bind(SOCK_STREAM, port), on_input);
    if (!listener || listen(listener->socket, SOMAXCONN)) err(1, "listen");
    listener->is_listener = true;
}

struct connection *sockets_connect(int node, int port) {
    struct connection *connection = add(socket_bind(SOCK_STREAM, 0), NULL);
    if (!connection) return NULL;
    // Otherwise the backoff of TCP would keep a link silent for long after a partition.
    set_option(connection->socket, IPPROTO_TCP, TCP_USER_TIMEOUT, SEND_TIMEOUT_MS);
    connection->connect_deadline = deadline_in(CONNECT_TIMEOUT_MS);
    struct sockaddr_in address = address_of(node, port);
    if (connect(connection->socket, (struct sockaddr *)&address, sizeof address) && errno != EINPROGRESS)
        connection->is_closed = true;
    return connection;
}

struct connection *sockets_find(uint64_t id) {
    for (size_t i = 0; i < count; i++)
        if (connections[i].id == id && !connections[i].is_closed) return &connections[i];
    return NULL;
}

static void remove_dead_connections(void) {
    size_t kept = 0;
    for (struct connection *each = connections; each < connections + count; each++) {
        bool is_late = each->connect_deadline && is_due(each->connect_deadline);
        if (each->is_closed || is_late || MAX_BUFFERED < each->input.size + each->output.size) {
            close(each->socket);
            release(&each->input);
            release(&each->output);
        } else {
            connections[kept++] = *each;
        }
    }
    count = kept;
}

static void receive(struct connection *connection) {
    if (connection->is_listener) {
        int socket = accept4(connection->socket, NULL, NULL, SOCK_NONBLOCK);
        if (socket >= 0) add(socket, connection->on_input);
        return;
    }
    char block[1 << 18];
    ssize_t size = read(connection->socket, block, sizeof block);
    if (size > 0) append(&connection->input, (struct bytes){block, size});
    else if (size == 0 || errno != EAGAIN) connection->is_closed = true;
}

bool sockets_wait(int other) {
    remove_dead_connections();
    struct pollfd polls[MAX_CONNECTIONS + 1];
    size_t polled = count;
    for (size_t i = 0; i < polled; i++)
        polls[i] = (struct pollfd){connections[i].socket, POLLIN | (connections[i].output.size ? POLLOUT : 0), 0};
    polls[polled] = (struct pollfd){other, POLLIN, 0};
    sigset_t none;
    sigemptyset(&none);
    struct timespec timeout = timers_before_wait();
    if (ppoll(polls, polled + 1, &timeout, &none) < 0 && errno != EINTR) err(1, "poll");
    timers_after_wait();
    for (size_t i = 0; i < polled; i++) {
        struct connection *each = &connections[i];
        if (polls[i].revents & POLLOUT) each->connect_deadline = 0;
        if (polls[i].revents & ~POLLOUT) receive(each);
        if (each->input.size && each->on_input && !each->is_busy) each->on_input(each);
    }
    return polls[polled].revents;
}

void sockets_flush(void) {
    for (struct connection *each = connections; each < connections + count; each++) {
        if (!each->output.size || each->connect_deadline) continue;
        ssize_t size = send(each->socket, each->output.at, each->output.size, MSG_NOSIGNAL);
        if (size >= 0) drop_front(&each->output, size);
        else if (errno != EAGAIN) each->is_closed = true;
    }
}
