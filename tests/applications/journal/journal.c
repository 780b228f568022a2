// POST /events/TEXT appends an event and answers with its number. GET /events/N reads it.
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

constexpr int EVENT_SIZE = 64;
constexpr int REQUEST_SIZE = 1024;

// Returns false if the client stops before the end of its headers.
static bool read_headers(int connection, char *request) {
    struct timeval timeout = {.tv_sec = 2};
    setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    long length = 0;
    while (!strstr(request, "\r\n\r\n")) {
        long more = read(connection, request + length, REQUEST_SIZE - 1 - length);
        if (more <= 0) return false;
        length += more;
    }
    return true;
}

int main(void) {
    bool is_fixed = getenv("FIXED") != nullptr;
    int file = open("/data/events", O_RDWR | O_CREAT, 0644);
    if (is_fixed) fsync(file);
    fsync(open("/data", O_RDONLY));
    long count = lseek(file, 0, SEEK_END) / EVENT_SIZE;

    signal(SIGPIPE, SIG_IGN);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8000)};
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 64)) return 1;

    for (;;) {
        char request[REQUEST_SIZE] = {};
        char text[EVENT_SIZE] = {};
        long number;
        int status = 200;
        int connection = accept(listener, nullptr, nullptr);
        if (!read_headers(connection, request)) {
            status = 400;
        } else if (sscanf(request, "POST /events/%63s", text) == 1) {
            if (pwrite(file, text, EVENT_SIZE, count * EVENT_SIZE) != EVENT_SIZE) return 1;
            // The bug: it answers without this sync.
            if (is_fixed && fdatasync(file)) return 1;
            sprintf(text, "%ld", count++);
        } else if (sscanf(request, "GET /events/%ld", &number) == 1) {
            if (pread(file, text, EVENT_SIZE, number * EVENT_SIZE) != EVENT_SIZE) status = 404;
        }
        dprintf(connection, "HTTP/1.0 %d -\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(text), text);
        close(connection);
    }
}
