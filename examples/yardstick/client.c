// The client of both servers.
//   client                    answers each of Seaworthy's operations on stdin with a line
//   client ADDRESS WORD...    sends one command, and exits with 0 unless that fails
#include <arpa/inet.h>
#include <err.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PORT = 6379, MAX_NODES = 5, MAX_LINE = 65536 };
enum outcome { VALUE, NO_VALUE, REFUSED, UNKNOWN };

static FILE *connect_to(const char *ip) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    if (inet_pton(AF_INET, ip, &address.sin_addr) != 1) errx(2, "'%s' is no IPv4 address", ip);
    int server = socket(AF_INET, SOCK_STREAM, 0);
    if (server < 0) err(1, "socket");
    if (!connect(server, (struct sockaddr *)&address, sizeof address)) return fdopen(server, "r");
    close(server);
    return NULL;
}

static void disconnect(FILE **server) {
    fclose(*server);
    *server = NULL;
}

static bool send_command(FILE *server, char **words) {
    char *encoded;
    size_t size, count = 0;
    while (words[count]) count++;
    FILE *stream = open_memstream(&encoded, &size);
    if (!stream) err(1, "allocate");
    fprintf(stream, "*%zu\r\n", count);
    for (; *words; words++) fprintf(stream, "$%zu\r\n%s\r\n", strlen(*words), *words);
    fclose(stream);
    bool is_sent = write(fileno(server), encoded, size) == (ssize_t)size;
    free(encoded);
    return is_sent;
}

static bool read_line(FILE *server, char *line) {
    char *end = fgets(line, MAX_LINE, server) ? strstr(line, "\r\n") : NULL;
    if (end) *end = 0;
    return end;
}

// It has no timeout, because Seaworthy ends a client that takes too long.
static enum outcome ask(FILE **server, const char *ip, char **words, char *reply) {
    // An idle connection has input only if it has ended.
    if (*server && poll(&(struct pollfd){fileno(*server), POLLIN, 0}, 1, 0)) disconnect(server);
    if (!*server) *server = connect_to(ip);
    if (!*server) return REFUSED;
    if (send_command(*server, words) && read_line(*server, reply)) {
        if (reply[0] == '-') return strstr(reply, "-TRYAGAIN") == reply ? REFUSED : UNKNOWN;
        if (!strcmp(reply, "$-1")) return NO_VALUE;
        if (reply[0] != '$' || read_line(*server, reply)) return VALUE;
    }
    disconnect(server);
    return UNKNOWN;
}

enum field { TYPE, KEY, ARGUMENT, FROM, TO, ID, IP, FIELD_COUNT };

// An operation is a flat object of words and numbers, so its tokens are names and values in turn.
static void split_fields(char *line, char **fields) {
    static const char *const names[FIELD_COUNT] = {"type", "key", "value", "from", "to", "id", "ip"};
    const char *separators = "{}\":, \n";
    for (char *name = strtok(line, separators); name; name = strtok(NULL, separators)) {
        char *value = strtok(NULL, separators);
        for (int i = 0; i < FIELD_COUNT; i++)
            if (value && !strcmp(name, names[i]) && (i != FROM || strcmp(value, "null"))) fields[i] = value;
    }
}

static void perform(char *line) {
    static FILE *servers[MAX_NODES + 1];
    char *fields[FIELD_COUNT] = {0}, reply[MAX_LINE];
    split_fields(line, fields);
    int node = fields[ID] ? atoi(fields[ID]) : 0;
    if (!fields[TYPE] || !fields[KEY] || !fields[IP] || node < 1 || MAX_NODES < node) errx(2, "incomplete operation");
    char *type = fields[TYPE], *words[6] = {"SET", fields[KEY], fields[ARGUMENT]};
    bool is_read = !strcmp(type, "read") || !strcmp(type, "read_counter"), is_cas = !strcmp(type, "cas");
    if (is_read) words[0] = "GET";
    else if (!strcmp(type, "delete")) words[0] = "DEL";
    else if (!strcmp(type, "add")) words[0] = "INCRBY";
    else if (is_cas) {
        words[2] = fields[TO];
        words[3] = fields[FROM] ? "IFEQ" : "NX";
        words[4] = fields[FROM];
    } else if (strcmp(type, "write")) errx(2, "unknown operation '%s'", type);

    enum outcome outcome = ask(&servers[node], fields[IP], words, reply);
    if (outcome == REFUSED) puts("{\"refused\":true}");
    else if (outcome == UNKNOWN) puts("{\"unknown\":true}");
    else if (is_cas) printf("{\"answer\":%s}\n", outcome == VALUE ? "true" : "false");
    else if (outcome == NO_VALUE) puts("{\"answer\":null}");
    else printf("{\"answer\":\"%s\"}\n", is_read ? reply : "ok");
    fflush(stdout);
}

int main(int count, char **arguments) {
    static char line[MAX_LINE];
    signal(SIGPIPE, SIG_IGN);
    if (count == 1) {
        while (fgets(line, sizeof line, stdin)) perform(line);
        return 0;
    }
    FILE *server = NULL;
    enum outcome outcome = ask(&server, arguments[1], arguments + 2, line);
    puts(*line || outcome == VALUE ? line : "no answer");
    return outcome == REFUSED || outcome == UNKNOWN;
}
