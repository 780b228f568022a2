#include "settings.h"
#include <arpa/inet.h>
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { BUGS_MAX = 32 };

int self, node_count;
static struct in_addr addresses[MAX_NODES + 1];
static const char *selected_bugs[BUGS_MAX];
static int bug_count;

static void select_bugs(char *names, const char *const *known_bugs) {
    for (const char *name = strtok(names, ", "); name; name = strtok(NULL, ", ")) {
        const char *const *known = known_bugs;
        while (*known && strcmp(*known, name)) known++;
        if (!*known) errx(2, "no bug has the name '%s'", name);
        if (bug_count == BUGS_MAX) errx(2, "expected at most %d bugs", BUGS_MAX);
        selected_bugs[bug_count++] = name;
    }
}

void settings_read(int count, char **arguments, const char *const *known_bugs) {
    if (count > 2 && !strcmp(arguments[1], "-b")) {
        select_bugs(arguments[2], known_bugs);
        count -= 2;
        arguments += 2;
    }
    node_count = count - 3;
    if (node_count < 3 || MAX_NODES < node_count) errx(2, "expected [-b BUG,...] FOLDER ID, and 3 to 5 addresses");
    self = atoi(arguments[2]);
    if (self < 1 || node_count < self) errx(2, "the id must be from 1 to %d", node_count);
    for (int node = 1; node <= node_count; node++) {
        const char *address = arguments[2 + node];
        if (inet_pton(AF_INET, address, &addresses[node]) != 1) errx(2, "'%s' is no IPv4 address", address);
    }
    if (chdir(arguments[1])) err(2, "%s", arguments[1]);
}

struct sockaddr_in address_of(int node, int port) {
    return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = addresses[node]};
}

bool is_peer(uint64_t node) { return 1 <= node && node <= (uint64_t)node_count && node != (uint64_t)self; }

bool is_majority(int count) { return node_count < 2 * count; }

bool bug(const char *name) {
    for (int place = 0; place < bug_count; place++)
        if (!strcmp(name, selected_bugs[place])) return true;
    return false;
}
