// Node 1 waits for a byte on each of its connections, in a different way. Node 2 sends them after 2 s, long before any timeout.
// The arguments are the number of the node, and the address of node 1.
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <unistd.h>

enum { POLL, SELECT, EPOLL, NESTED, RECEIVE, LATE_POLL, LATE_EPOLL, LATE_RECEIVE, LATE_COUNT, WAYS };
static int sockets[WAYS];

static void *await_byte(void *argument) {
  int way = (long)argument, fd = sockets[way], epoll = epoll_create1(0), result = 0;
  struct epoll_event event = {EPOLLIN};
  struct timeval timeout = {3};
  fd_set set = {0};
  char byte;
  FD_SET(fd, &set), epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  if (way >= LATE_POLL) sleep(3);
  do {
    switch (way) {
    case POLL: result = poll(&(struct pollfd){fd, POLLIN}, 1, 3000); break;
    case SELECT: result = select(fd + 1, &set, NULL, NULL, &timeout); break;
    case EPOLL: result = epoll_wait(epoll, &event, 1, 3000); break;
    case NESTED: result = poll(&(struct pollfd){epoll, POLLIN}, 1, 3000); break;
    case RECEIVE: result = recv(fd, &byte, 1, 0); break;
    case LATE_POLL: result = poll(&(struct pollfd){fd, POLLIN}, 1, 0); break;
    case LATE_EPOLL: result = epoll_wait(epoll, &event, 1, 0); break;
    case LATE_RECEIVE: result = recv(fd, &byte, 1, MSG_DONTWAIT); break;
    case LATE_COUNT: ioctl(fd, FIONREAD, &result); break;
    }
    // Linux interrupts only these two after SIGCONT.
  } while (result < 0 && errno == EINTR && (way == EPOLL || way == RECEIVE));
  if (result != 1) fprintf(stderr, "way %d has the result %d\n", way, result), _exit(1);
  return NULL;
}

int main(int count, char **arguments) {
  struct sockaddr_in first = {AF_INET, htons(7000), {inet_addr(arguments[count - 1])}};
  if (*arguments[1] == '1') {
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    pthread_t threads[WAYS];
    bind(listener, (void *)&first, sizeof first), listen(listener, WAYS);
    for (long way = 0; way < WAYS; way++)
      sockets[way] = accept(listener, NULL, NULL), pthread_create(&threads[way], NULL, await_byte, (void *)way);
    for (int way = 0; way < WAYS; way++) pthread_join(threads[way], NULL);
    return 0;
  }
  usleep(100000);
  for (int way = 0; way < WAYS; way++)
    sockets[way] = socket(AF_INET, SOCK_STREAM, 0), connect(sockets[way], (void *)&first, sizeof first);
  sleep(2);
  for (int way = 0; way < WAYS; way++)
    if (write(sockets[way], "x", 1) != 1) return 1;
}
