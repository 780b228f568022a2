// Two nodes that have their data only in memory. After a restart, a node fetches it from the other one, which takes a second.
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

// An answer repeats the `start` of its question.
struct message { long start; int is_answer, has_data; };

int main(void) {
    char *ips = getenv("IPS"), *other = strcmp(getenv("ID"), "1") ? ips : strchr(ips, ' ') + 1;
    struct sockaddr_in own = {AF_INET, htons(7000)}, peer = {AF_INET, htons(7000), {inet_addr(other)}};
    struct pollfd link = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN};
    int has_data = 0 <= open("/data/founded", O_CREAT | O_EXCL, 0600), is_asking = !has_data;
    struct timespec start;
    clock_gettime(CLOCK_MONOTONIC, &start);
    struct message question = {start.tv_sec * 1000000000 + start.tv_nsec}, got;
    sync();
    if (is_asking) sleep(1);
    if (bind(link.fd, (void *)&own, sizeof own)) return 1;
    for (;;) {
        if (is_asking) sendto(link.fd, &question, sizeof question, 0, (void *)&peer, sizeof peer);
        if (poll(&link, 1, is_asking ? 100 : 5000) != 1 || read(link.fd, &got, sizeof got) != sizeof got) continue;
        if (!got.is_answer) {
            got.is_answer = 1, got.has_data = has_data;
            sendto(link.fd, &got, sizeof got, 0, (void *)&peer, sizeof peer);
        } else if (is_asking && got.start == question.start) {
            dprintf(open("/proc/seaworthy", O_WRONLY), "always %d the data survives\n", got.has_data);
            is_asking = 0, has_data = !strstr(getenv("BUGS"), "drops_its_copy");
        }
    }
}
