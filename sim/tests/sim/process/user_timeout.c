// Node 2 sends 6 MiB, and node 1 reads 64 KiB every tenth of a second. The argument is the number of the node.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <unistd.h>

static char bytes[1 << 16];

int main(int count, char **arguments) {
  int fd = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in first = {AF_INET, htons(7000), {inet_addr("10.0.0.1")}};
  if (count == 2 && *arguments[1] == '1') {
    bind(fd, (void *)&first, sizeof first), listen(fd, 1), fd = accept(fd, NULL, NULL);
    while (read(fd, bytes, sizeof bytes) > 0) usleep(100000);
    return 0;
  }
  usleep(100000), connect(fd, (void *)&first, sizeof first);
  setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){1000}, sizeof(int));
  for (int round = 0; round < 100; round++)
    if (write(fd, bytes, sizeof bytes) < 0) return perror("write"), 1;
}
