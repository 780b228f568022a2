// A store whose nodes gossip their values, for the tests of stuck clusters. Values only grow, and are kept in memory.
// Clients speak Redis's protocol. The names in $BUGS choose further behaviour, not all of which is wrong.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { CLIENTS = 6379, GOSSIP = 7000, SNAPSHOTS = 7001, UPDATES = 7002 };
enum { NODES = 3, SNAPSHOT_BYTES = 64 << 10 };

static int id;
static bool has_restarted;
static time_t started;
static char *ips[NODES + 1];
// By the first letter of the key. 0 is no value.
static long values[26];

static bool has(const char *name) { return getenv("BUGS") && strstr(getenv("BUGS"), name); }

static struct sockaddr_in address(int node, int port) {
    return (struct sockaddr_in){AF_INET, htons(port), {node ? inet_addr(ips[node]) : INADDR_ANY}, {0}};
}

static int bound(int type, int port) {
    int fd = socket(AF_INET, type, 0), on = 1;
    struct sockaddr_in own = address(0, port);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(fd, (void *)&own, sizeof own) || (type == SOCK_STREAM && listen(fd, 16))) exit(1);
    return fd;
}

static int connected(int node, int port) {
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in peer = address(node, port);
    connect(fd, (void *)&peer, sizeof peer);
    return fd;
}

static void spawn(void *(*work)(void *), long argument) {
    pthread_t thread;
    pthread_create(&thread, NULL, work, (void *)argument);
}

static void *send_gossip(void *unused) {
    for (int fd = socket(AF_INET, SOCK_DGRAM, 0);; usleep(500000)) {
        for (int node = 1; node <= NODES; node++) {
            struct sockaddr_in peer = address(node, GOSSIP);
            if (node != id) sendto(fd, values, sizeof values, 0, (void *)&peer, sizeof peer);
        }
    }
    return unused;
}

static void *receive_gossip(void *unused) {
    long theirs[26];
    for (int fd = bound(SOCK_DGRAM, GOSSIP); 0 < recv(fd, theirs, sizeof theirs, 0);) {
        if (has_restarted && (has("deaf") || (has("slow") && time(NULL) < started + (has("slower") ? 90 : 30)))) continue;
        for (int key = has_restarted && has("skips_a"); key < 26; key++) {
            if (values[key] < theirs[key]) values[key] = theirs[key];
        }
    }
    return unused;
}

// Writes the part of the snapshot with this number. A part is half data and half zeros, like the pages of a database.
static void write_part(int fd, unsigned number) {
    char part[SNAPSHOT_BYTES] = {0};
    for (int place = 0; place < SNAPSHOT_BYTES / 2; place++) part[place] = rand_r(&number) >> 8;
    write(fd, part, sizeof part);
}

static void *serve_snapshots(void *unused) {
    for (int listener = bound(SOCK_STREAM, SNAPSHOTS), attempt = 1;; attempt++) {
        int fd = accept(listener, NULL, NULL);
        dprintf(fd, "attempt %d\n", attempt);
        for (int part = 0; part < (has("huge") ? 200 : 1); part++) {
            write_part(fd, part);
            usleep(20000);
        }
        close(fd);
    }
    return unused;
}

static void fetch_snapshot(int attempt) {
    char name[32], data[8192];
    sprintf(name, "/data/snapshot-%d", attempt);
    int fd = connected(1, SNAPSHOTS), file = creat(name, 0600);
    for (long size; 0 < (size = read(fd, data, sizeof data));) write(file, data, size);
    if (has("tidy")) unlink(name);
    if (has("leaks")) memset(malloc(1 << 20), 1, 1 << 20);
    close(fd);
    close(file);
}

static void *fetch_snapshots(void *unused) {
    bool is_job = (has("backup_job") && id == 3) || (has("late_job") && id != 1);
    if (has("late_job")) sleep(has_restarted ? 0 : 4);
    if (has("huge") && has_restarted) fetch_snapshot(0);
    for (int attempt = 1; is_job || (has("loops") && has_restarted); attempt++) {
        fetch_snapshot(attempt);
        if (!is_job) printf("snapshot %d does not fit the log\n", attempt);
        usleep(is_job ? 100000 : 0);
    }
    return unused;
}

// Node 1 applies an addition that another node has forwarded.
static void *serve_updates(void *unused) {
    for (int listener = bound(SOCK_STREAM, UPDATES);;) {
        char key, line[64] = {0};
        long amount;
        int fd = accept(listener, NULL, NULL);
        read(fd, line, sizeof line - 1);
        if (sscanf(line, "%c\r\n$%*d\r\n%ld", &key, &amount) == 2) values[key - 'a'] += amount;
        close(fd);
    }
    return unused;
}

static void forward(char key, long amount) {
    int fd = connected(1, UPDATES);
    dprintf(fd, "%c\r\n$1\r\n%ld", key, amount);
    read(fd, &key, 1);
    close(fd);
}

static void *serve_client(void *argument) {
    int fd = (long)argument;
    FILE *input = fdopen(fd, "r");
    for (int count; fscanf(input, " *%d", &count) == 1;) {
        char words[3][32] = {0};
        for (int word = 0; word < count; word++) fscanf(input, " $%*d %31s", words[word]);
        long *value = &values[(words[1][0] - 'a') % 26], number = atol(words[2]);
        if (!strcmp(words[0], "SET")) {
            *value = number;
            dprintf(fd, "+OK\r\n");
        } else if (!strcmp(words[0], "ADD")) {
            for (int copy = has("twice") ? 2 : 1; copy--;) forward(words[1][0], number);
            dprintf(fd, "+OK\r\n");
        } else if (*value || !strcmp(words[0], "SUM")) {
            dprintf(fd, ":%ld\r\n", *value);
        } else {
            dprintf(fd, "$-1\r\n");
        }
    }
    fclose(input);
    return NULL;
}

int main(int count, char **arguments) {
    setlinebuf(stdout);
    signal(SIGPIPE, SIG_IGN);
    id = atoi(arguments[1]);
    for (int node = 1; node + 1 < count; node++) ips[node] = arguments[node + 1];
    started = time(NULL);
    has_restarted = open("/data/started", O_CREAT | O_EXCL, 0600) < 0;
    spawn(send_gossip, 0);
    spawn(receive_gossip, 0);
    spawn(serve_snapshots, 0);
    spawn(fetch_snapshots, 0);
    spawn(serve_updates, 0);
    for (int listener = bound(SOCK_STREAM, CLIENTS);;) spawn(serve_client, accept(listener, NULL, NULL));
}
