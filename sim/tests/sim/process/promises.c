// Registers, a queue and locks behind Redis's protocol, with the mistakes that $BUGS names. n1 has the data, and other nodes
// forward to it. With the argument `lazy`, it does not sync its log.
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

// A record of the log. It never crosses a sector. The value of a lock is its owner, and that of a message is 1 until its confirm.
struct item { char key[32]; long value, token, until, padding; };

static struct item items[4096], buffer[8], *last_taken[256];
static int count, buffered, logs[2], is_lazy;

static int bug(const char *name) { return strstr(getenv("BUGS"), name) != NULL; }

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_REALTIME, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static struct item *find(const char *key) {
    for (int i = 0; i < count; i++)
        if (!strcmp(items[i].key, key)) return &items[i];
    strcpy(items[count].key, key);
    return &items[count++];
}

static void store(struct item *item) {
    int file = bug("two_logs") && item->key[strlen(item->key) - 1] % 2;
    buffer[buffered++] = *item;
    if (bug("own_buffer") && buffered < 8) return;
    long size = sizeof *item;
    if (write(logs[file], buffer, size) != size || ((!is_lazy || file) && fsync(logs[file]))) exit(1);
    memmove(buffer, buffer + 1, --buffered * size);
}

static int recover(const char *path) {
    int file = open(path, O_RDWR | O_CREAT | O_APPEND, 0600);
    long size = 0;
    for (struct item item; read(file, &item, sizeof item) == sizeof item && item.key[0]; size += sizeof item) {
        if (bug("forgets_tokens")) item.token = 0;
        *find(item.key) = item;
    }
    if (ftruncate(file, size) || fsync(file) || fsync(open("/data", O_RDONLY))) exit(1);
    return file;
}

static long take(long client) {
    for (struct item *item = items; item < items + count; item++)
        if (atol(item->key) && item->value && item->until <= now()) {
            item->until = now() + 2000, last_taken[client] = item;
            return atol(item->key);
        }
    return -1;
}

// Returns -1 for no value.
static long perform(const char *name, const char *key, long value, long lease) {
    struct item *item = find(key);
    int is_held = item->value && (now() < item->until || bug("endless_lease"));
    if (!strcmp(name, "GET")) return item->value ? item->value : -1;
    if (!strcmp(name, "TAKE")) return take(value);
    if (!strcmp(name, "SET")) {
        item->value = value;
    } else if (!strcmp(name, "CONFIRM")) {
        if (bug("one_receipt")) item = last_taken[value];
        item->value = 0;
    } else if (!strcmp(name, "ACQUIRE")) {
        if (is_held) return 0;
        item->value = value, item->token++, item->until = now() + lease;
    } else if (!strcmp(name, "RENEW")) {
        if (!is_held || item->value != value || bug("no_renewal")) return 0;
        item->until = now() + lease;
    } else if (item->value == value || bug("releases_any")) {
        item->value = 0;
    }
    store(item);
    return strcmp(name, "ACQUIRE") ? 1 : item->token;
}

static void serve(int client, const char *request) {
    char name[16], key[32], reply[64] = "";
    long value = 0, lease = 0;
    if (sscanf(request, "%*s %*s %15s %*s %31s %*s %ld %*s %ld", name, key, &value, &lease) < 2) exit(1);
    if (!strcmp(getenv("ID"), "1")) {
        long answer = perform(name, key, value, lease);
        dprintf(client, answer < 0 ? "$-1\r\n" : answer && bug("no_tokens") ? "+OK\r\n" : ":%ld\r\n", answer);
    } else if (bug("local_receipts") && !strcmp(name, "CONFIRM") && !find(key)->value) {
        dprintf(client, ":1\r\n");
    } else {
        struct sockaddr_in first = {AF_INET, htons(6379), {inet_addr(getenv("IPS"))}};
        int link = socket(AF_INET, SOCK_STREAM, 0);
        setsockopt(link, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){1}, sizeof(struct timeval));
        int is_done = !connect(link, (void *)&first, sizeof first) && 0 < dprintf(link, "%s", request) && 0 < read(link, reply, 63);
        dprintf(client, "%s", is_done ? reply : "-ERR no reply\r\n");
        if (sscanf(reply, ":%31s", key) == 1) find(key)->value = 1;
        close(link);
    }
}

int main(int argc, char **argv) {
    static char requests[256][256];
    struct sockaddr_in address = {AF_INET, htons(6379)};
    struct pollfd sockets[256] = {{socket(AF_INET, SOCK_STREAM, 0), POLLIN}};
    is_lazy = 1 < argc && !strcmp(argv[1], "lazy");
    logs[0] = recover("/data/log0"), logs[1] = recover("/data/log1");
    signal(SIGPIPE, SIG_IGN);
    setsockopt(sockets[0].fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(sockets[0].fd, (void *)&address, sizeof address) || listen(sockets[0].fd, 64)) return 1;
    for (int used = 1; poll(sockets, used, -1);) {
        for (int i = used - 1; 0 < i; i--) {
            if (!sockets[i].revents) continue;
            char *request = requests[sockets[i].fd];
            int length = strlen(request), more = read(sockets[i].fd, request + length, 255 - length), lines = 0;
            request[0 < more ? length + more : 0] = 0;
            for (char *at = request; *at; at++) lines += *at == '\n';
            if (more <= 0) close(sockets[i].fd), sockets[i] = sockets[--used];
            else if (lines == 1 + 2 * atoi(request + 1)) serve(sockets[i].fd, request), *request = 0;
        }
        if (sockets[0].revents) sockets[used++] = (struct pollfd){accept(sockets[0].fd, NULL, NULL), POLLIN};
    }
}
