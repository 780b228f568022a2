// A durable store behind HTTP that compacts its log every PERIOD seconds.
//   CLOCK=tick       It checks the clock every second, instead of setting a timer.
//   BUG=old_file     It goes on writing to the file that it has replaced.
//   BUG=in_place     It empties the log before it writes the new one.
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static struct record { char key[32], value[32]; } records[4096];
static int count, log_file;

static int is(const char *variable, const char *value) { return !strcmp(getenv(variable), value); }

static void compact(void) {
    int is_in_place = is("BUG", "in_place");
    int file = open(is_in_place ? "/data/log" : "/data/new", O_CREAT | O_WRONLY | O_TRUNC | O_APPEND, 0600);
    write(file, records, count * sizeof *records);
    fsync(file);
    if (!is_in_place) rename("/data/new", "/data/log");
    if (!is("BUG", "old_file")) dup2(file, log_file);
    close(file);
}

static void serve(int link) {
    char request[512] = "";
    struct record new = {0};
    for (int length = 0, got; !strstr(request, "\r\n\r\n"); length += got)
        if ((got = read(link, request + length, sizeof request - 1 - length)) <= 0) return;
    if (sscanf(request, "%*s /%31[^/ ]/%31s", new.key, new.value) == 2) {
        records[count++] = new;
        write(log_file, &new, sizeof new);
        fsync(log_file);
    }
    const char *value = "";
    for (int place = 0; place < count; place++)
        if (!strcmp(records[place].key, new.key)) value = records[place].value;
    dprintf(link, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s", strlen(value), value);
}

int main(void) {
    signal(SIGPIPE, SIG_IGN);
    log_file = open("/data/log", O_CREAT | O_RDWR | O_APPEND, 0600);
    count = read(log_file, records, sizeof records) / sizeof *records;
    ftruncate(log_file, count * sizeof *records);
    struct pollfd listener = {socket(AF_INET, SOCK_STREAM, 0), POLLIN};
    setsockopt(listener.fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    bind(listener.fd, (void *)&(struct sockaddr_in){AF_INET, htons(80)}, sizeof(struct sockaddr_in));
    listen(listener.fd, 64);
    for (long period = atol(getenv("PERIOD")), due = 0;;) {
        struct timespec now;
        clock_gettime(CLOCK_MONOTONIC, &now);
        if (due <= now.tv_sec) {
            if (due) compact();
            due = now.tv_sec + period;
        }
        if (poll(&listener, 1, 1000 * (is("CLOCK", "tick") ? 1 : due - now.tv_sec)) != 1) continue;
        int link = accept(listener.fd, NULL, NULL);
        if (poll(&(struct pollfd){link, POLLIN}, 1, 100) == 1) serve(link);
        close(link);
    }
}
