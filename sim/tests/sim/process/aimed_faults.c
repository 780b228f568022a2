// `peer 2` opens two connections to `peer 1`, and sends much on the second one and later a byte on the first.
// `peer serve [VALUE]` is a register in memory, and `peer ask [VALUE]` reads or writes it.
#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static struct sockaddr_in address;
static char bytes[50000];

static long milliseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static int listening(void) {
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    return bind(fd, (void *)&address, sizeof address) || listen(fd, 8) ? -1 : fd;
}

static int connected(void) {
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    return connect(fd, (void *)&address, sizeof address) ? -1 : fd;
}

// The time is in tenths of a second.
static void drain(int fd, long start) {
    long total = 0, count;
    while ((count = read(fd, bytes, sizeof bytes)) > 0) total += count;
    dprintf(1, "= %ld bytes, %s, at %ld\n", total, count ? "reset" : "end", (milliseconds() - start + 10) / 100);
}

int main(int count, char **words) {
    char value[32] = "";
    address = (struct sockaddr_in){AF_INET, htons(7000), {inet_addr("10.0.0.1")}};
    signal(SIGPIPE, SIG_IGN);
    if (count > 2) strncpy(value, words[2], sizeof value - 1);
    if (!strcmp(words[1], "1")) {
        long start = milliseconds();
        int listener = listening(), first = accept(listener, NULL, NULL);
        drain(accept(listener, NULL, NULL), start);
        drain(first, start);
    } else if (!strcmp(words[1], "2")) {
        usleep(100000);
        int first = connected();
        if (first < 0) return dprintf(1, "= %m\n") < 0;
        int second = connected();
        write(second, bytes, sizeof bytes);
        close(second);
        usleep(1700000);
        write(first, bytes, 1);
    } else if (!strcmp(words[1], "serve")) {
        for (int listener = listening(), fd; (fd = accept(listener, NULL, NULL)) >= 0; close(fd)) {
            if (read(fd, bytes, sizeof value) > 0 && *bytes) strcpy(value, bytes);
            write(fd, value, sizeof value);
        }
    } else if (!strcmp(words[1], "ask")) {
        int fd = connected();
        if (write(fd, value, sizeof value) < 0 || read(fd, value, sizeof value) <= 0) return 1;
        puts(value);
    }
}
