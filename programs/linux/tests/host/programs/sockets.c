// Sockets within one machine.
#include "cases.h"
#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/un.h>

#define AT(address) (struct sockaddr *)&(address), sizeof(address)

static char bytes[3000000];
static int ends[2];
static struct sockaddr_in here;

// It first waits for `awaited`, because real Linux may need a moment for a packet.
static int events_of(int fd, short awaited) {
  struct pollfd entry = {fd, awaited, 0};
  for (int round = 0; awaited && round < 5000 && !(poll(&entry, 1, 0), entry.revents & awaited); round++) usleep(1000);
  entry.events = POLLIN | POLLOUT | POLLRDHUP;
  return poll(&entry, 1, 0), entry.revents;
}

static int set(int fd, int level, int name, int value) { return setsockopt(fd, level, name, &value, sizeof value); }

static int get(int fd, int level, int name) {
  int value;
  return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) ?: value;
}

// Binds a new socket to a free port of loopback, whose address goes to `here`.
static int bound(int kind) {
  int fd = socket(AF_INET, kind, 0);
  here = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  if (bind(fd, AT(here)) || getsockname(fd, (struct sockaddr *)&here, &(socklen_t){sizeof here})) abort();
  return fd;
}

static void connect_ends(void) {
  int listener = bound(SOCK_STREAM);
  signal(SIGPIPE, SIG_IGN), listen(listener, 9), ends[0] = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(ends[0], AT(here))) abort();
  ends[1] = accept(listener, NULL, NULL), close(listener);
}

CASE(unconnected) {
  SHOW(socket(AF_INET, 99, 0)), SHOW(socket(AF_INET, SOCK_STREAM, IPPROTO_UDP)), SHOW(socketpair(AF_INET, SOCK_STREAM, 0, ends));
  int fd = bound(SOCK_STREAM), other = socket(AF_INET, SOCK_STREAM, 0);
  SHOW(events_of(fd, 0)), SHOW(read(fd, bytes, 1)), SHOW(send(fd, "", 1, MSG_NOSIGNAL)), SHOW(accept(fd, NULL, NULL));
  SHOW(shutdown(socket(AF_INET, SOCK_STREAM, 0), SHUT_RDWR)), SHOW(getpeername(fd, (void *)bytes, &(socklen_t){16})), SHOW(listen(open(".", 0), 1));
  SHOW(bind(fd, AT(here))), SHOW(bind(other, AT(here))), SHOW(bind(other, (void *)&here, 4)), SHOW(bind(other, BAD, 16));
  SHOW(connect(other, AT(here))), SHOW(listen(fd, 1)), SHOW(events_of(fd, 0)), SHOW(connect(fd, AT(here)));
  SHOW(connect(other, AT(here))), SHOW(connect(other, AT(here))), SHOW(listen(other, 1)), SHOW(events_of(fd, POLLIN));
  SHOW(shutdown(fd, SHUT_RD)), SHOW(accept(fd, NULL, NULL)), SHOW(read(other, bytes, 1));
}

CASE(connecting_without_waiting) {
  int listener = bound(SOCK_STREAM | SOCK_NONBLOCK), fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  SHOW(connect(fd, AT(here))), SHOW(events_of(fd, POLLERR)), SHOW(get(fd, SOL_SOCKET, SO_ERROR)), SHOW(get(fd, SOL_SOCKET, SO_ERROR));
  SHOW(connect(fd, AT(here))), listen(listener, 1), SHOW(accept(listener, NULL, NULL)), SHOW(connect(fd, AT(here)));
  SHOW(events_of(fd, POLLOUT)), SHOW(connect(fd, AT(here))), SHOW(connect(fd, AT(here))), events_of(listener, POLLIN);
  socklen_t length = 4;
  SHOW(fcntl(accept(listener, (void *)bytes, &length), F_GETFL)), SHOW(length);
}

CASE(orderly_end) {
  connect_ends(), SHOW(write(ends[0], "abcdef", 6)), SHOW(shutdown(ends[0], SHUT_WR)), SHOW(write(ends[0], "", 1));
  SHOW(events_of(ends[1], POLLRDHUP)), SHOW(recv(ends[1], bytes, 2, MSG_PEEK)), SHOW(recv(ends[1], BAD, 2, 0));
  SHOW(recv(ends[1], bytes, 9, MSG_WAITALL)), SHOW(read(ends[1], bytes, 1)), SHOW(write(ends[1], "x", 1));
  close(ends[1]), SHOW(events_of(ends[0], POLLRDHUP)), SHOW(read(ends[0], bytes, 9)), SHOW(read(ends[0], bytes, 9));
  SHOW(shutdown(ends[0], SHUT_RDWR)), SHOW(getpeername(ends[0], (void *)bytes, &(socklen_t){16}));
}

CASE(resets) {
  connect_ends(), close(ends[1]), SHOW(events_of(ends[0], POLLRDHUP)), SHOW(write(ends[0], "", 1));
  SHOW(events_of(ends[0], POLLERR)), SHOW(read(ends[0], bytes, 1)), SHOW(write(ends[0], "", 1));
  connect_ends(), SHOW(write(ends[0], "", 1)), events_of(ends[1], POLLIN), close(ends[1]);
  SHOW(read(ends[0], bytes, 1)), SHOW(read(ends[0], bytes, 1)), SHOW(write(ends[0], "", 1));
  connect_ends(), setsockopt(ends[1], SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, 8), close(ends[1]);
  SHOW(events_of(ends[0], POLLERR)), SHOW(write(ends[0], "", 1));
}

CASE(ports) {
  connect_ends(), close(ends[1]), SHOW(read(ends[0], bytes, 1)), close(ends[0]);
  SHOW(bind(socket(AF_INET, SOCK_STREAM, 0), AT(here))), close(bound(SOCK_STREAM));
  for (int name = SO_REUSEADDR; name <= SO_REUSEPORT; name += SO_REUSEPORT - SO_REUSEADDR) {
    for (int i = 0; i < 2; i++) ends[i] = socket(AF_INET, SOCK_STREAM, 0), set(ends[i], SOL_SOCKET, name, 1), SHOW(bind(ends[i], AT(here)));
    SHOW(listen(ends[0], 1)), SHOW(listen(ends[1], 1)), close(ends[0]), close(ends[1]);
  }
}

static void *send_file(void *unused) {
  int fd = open("a", O_RDWR | O_CREAT, 0666);
  if (pwrite(fd, "end", 3, sizeof bytes - 3) != 3 || sendfile(ends[0], fd, NULL, sizeof bytes) != sizeof bytes) abort();
  return unused;
}

CASE(large_transfers) {
  connect_ends();
  pthread_t sender = start(send_file, NULL);
  SHOW(recv(ends[1], bytes, sizeof bytes, MSG_WAITALL)), SHOW(bytes[sizeof bytes - 1]), pthread_join(sender, NULL);
  while (send(ends[0], bytes, sizeof bytes, MSG_DONTWAIT) > 0) continue;
  SHOW(errno == EAGAIN), setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 5000}, 16), SHOW(read(ends[0], bytes, 1));
}

CASE(options) {
  int fd = socket(AF_INET, SOCK_STREAM, 0), datagrams = socket(AF_INET, SOCK_DGRAM, 0);
  SHOW(set(fd, IPPROTO_TCP, TCP_NODELAY, 7)), SHOW(get(fd, IPPROTO_TCP, TCP_NODELAY)), SHOW(set(datagrams, IPPROTO_TCP, TCP_NODELAY, 1));
  SHOW(set(fd, SOL_SOCKET, SO_RCVBUF, 5000)), SHOW(get(fd, SOL_SOCKET, SO_RCVBUF)), SHOW(set(fd, IPPROTO_TCP, TCP_KEEPIDLE, 0));
  SHOW(set(fd, SOL_SOCKET, 9999, 1)), SHOW(set(fd, SOL_SOCKET, SO_TYPE, 1)), SHOW(set(fd, SOL_SOCKET, SO_RCVTIMEO, 1));
  SHOW(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, BAD, 4)), SHOW(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, bytes, 1));
  SHOW(get(fd, SOL_SOCKET, SO_PROTOCOL)), SHOW(get(datagrams, SOL_SOCKET, SO_TYPE)), SHOW(get(fd, SOL_SOCKET, SO_ACCEPTCONN));
}

CASE(udp) {
  int sender = bound(SOCK_DGRAM), port = here.sin_port, receiver = bound(SOCK_DGRAM), unread;
  struct sockaddr_in from;
  SHOW(write(sender, "", 1)), SHOW(sendto(sender, bytes, 65508, 0, AT(here))), SHOW(listen(sender, 1));
  for (int length = 6; length >= 0; length -= 3) SHOW(sendto(sender, "abcdef", length, 0, AT(here)));
  SHOW(recv(receiver, bytes, 2, MSG_PEEK | MSG_TRUNC)), SHOW(ioctl(receiver, FIONREAD, &unread)), SHOW(unread);
  struct msghdr message = {&from, sizeof from, &(struct iovec){bytes, 2}, 1, NULL, 0, 0};
  SHOW(recvmsg(receiver, &message, 0)), SHOW(message.msg_flags), SHOW(from.sin_port == port);
  SHOW(read(receiver, bytes, 9)), SHOW(read(receiver, bytes, 9)), SHOW(recv(receiver, bytes, 9, MSG_DONTWAIT));
  struct mmsghdr batch[3] = {{.msg_hdr = {.msg_iov = message.msg_iov, .msg_iovlen = 1}}};
  batch[2] = batch[1] = batch[0];
  SHOW(connect(sender, AT(here))), SHOW(sendmmsg(sender, batch, 1, 0)), SHOW(recvmmsg(receiver, batch, 3, MSG_WAITFORONE, NULL));
  SHOW(batch[0].msg_len), close(receiver), SHOW(write(sender, "", 1)), SHOW(events_of(sender, POLLERR)), SHOW(write(sender, "", 1));
}

CASE(unix_names) {
  struct sockaddr_un path = {AF_UNIX, "s"}, abstract = {AF_UNIX, ""}, found;
  int listener = socket(AF_UNIX, SOCK_STREAM, 0), fd = socket(AF_UNIX, SOCK_STREAM, 0), other = socket(AF_UNIX, SOCK_DGRAM, 0);
  socklen_t length = sizeof found;
  SHOW(connect(fd, AT(path))), SHOW(listen(listener, 1)), SHOW(read(fd, bytes, 1)), SHOW(write(fd, "", 1));
  SHOW(bind(listener, AT(path))), SHOW(bind(fd, AT(path))), SHOW(connect(fd, AT(path))), SHOW(open("s", O_RDONLY));
  SHOW(listen(listener, 1)), SHOW(connect(other, AT(path))), SHOW(connect(fd, AT(path))), SHOW(connect(fd, AT(path)));
  SHOW(getpeername(fd, (void *)&found, &length)), SHOW(length), SHOW(get(fd, SOL_SOCKET, SO_PEERCRED) == getpid());
  close(listener), SHOW(read(fd, bytes, 1)), SHOW(connect(socket(AF_UNIX, SOCK_STREAM, 0), AT(path)));
  sprintf(abstract.sun_path + 1, "sockets-%d", getpid());
  SHOW(sendto(other, "ab", 2, 0, AT(abstract))), SHOW(bind(other, AT(abstract))), SHOW(sendto(other, "ab", 2, 0, AT(abstract)));
  SHOW(recvfrom(other, bytes, 9, 0, (void *)&found, &length)), SHOW(length);
}

CASE(unix_pairs) {
  int kinds[] = {SOCK_STREAM, SOCK_SEQPACKET, SOCK_DGRAM};
  for (int i = 0; i < 3; i++) {
    SHOW(socketpair(AF_UNIX, kinds[i] | SOCK_NONBLOCK, 0, ends)), SHOW(write(ends[0], "ab", 2)), SHOW(write(ends[0], "cd", 2));
    SHOW(read(ends[1], bytes, 3)), SHOW(read(ends[1], bytes, 3)), SHOW(read(ends[1], bytes, 3));
    close(ends[1]), SHOW(events_of(ends[0], 0)), SHOW(read(ends[0], bytes, 1)), SHOW(send(ends[0], "", 1, MSG_NOSIGNAL));
  }
}

// Sends or receives one byte. `fds` has room for `count` descriptors.
static int pass(int socket, int sends, int *fds, int count) {
  struct { struct cmsghdr header; int fds[4]; } control = {{CMSG_LEN(4 * count), SOL_SOCKET, SCM_RIGHTS}, {fds[0], fds[1]}};
  struct msghdr message = {NULL, 0, &(struct iovec){bytes, sends ? 1 : 9}, 1, &control, CMSG_LEN(4 * count), 0};
  int result = sends ? sendmsg(socket, &message, 0) : recvmsg(socket, &message, 0);
  if (!sends) SHOW(message.msg_flags), SHOW(message.msg_controllen), memcpy(fds, control.fds, 4 * count);
  return result;
}

CASE(passing_descriptors) {
  int inner[2], fds[2] = {99, 99};
  SHOW(socketpair(AF_UNIX, SOCK_STREAM, 0, ends)), SHOW(pipe2(inner, O_NONBLOCK)), SHOW(pass(ends[0], 1, fds, 1));
  fds[0] = fds[1] = inner[1];
  for (int i = 0; i < 3; i++) SHOW(pass(ends[0], 1, fds, 2));
  close(inner[1]), SHOW(pass(ends[1], 0, fds, 2)), SHOW(write(fds[1], "", 1)), SHOW(close(fds[0]) + close(fds[1]));
  SHOW(pass(ends[1], 0, fds, 1)), SHOW(close(fds[0])), SHOW(read(inner[0], bytes, 9)), SHOW(read(inner[0], bytes, 9));
  close(ends[1]), SHOW(read(inner[0], bytes, 9)), SHOW(read(ends[0], bytes, 9));
}

CASE(interfaces) {
  struct ifaddrs *list;
  SHOW(getifaddrs(&list));
  for (; list; list = list->ifa_next)
    if (list->ifa_flags & IFF_LOOPBACK && list->ifa_addr && list->ifa_addr->sa_family == AF_INET)
      printf("%s %s\n", list->ifa_name, inet_ntoa(((struct sockaddr_in *)list->ifa_netmask)->sin_addr));
  SHOW(if_nametoindex("lo")), puts(if_indextoname(1, bytes)), SHOW(if_nametoindex("none") ?: -1U);
}

// Prints the line of a table in /proc/net that has this socket, without its ports.
static void show_listed(const char *table, int fd) {
  struct stat status;
  char line[400], local[40], remote[40];
  unsigned port, state, unread;
  unsigned long inode;
  FILE *file = fopen(table, "r");
  fstat(fd, &status);
  while (fgets(line, sizeof line, file)) {
    int fields = sscanf(line, "%*d: %39[^:]:%x %39[^:]:%*x %x %*x:%x %*s %*s %*d %*d %lu", local, &port, remote, &state, &unread, &inode);
    if (fields == 6 && inode == status.st_ino) {
      printf("%s %s, bound %d, state %u, unread %u\n", local, remote, port == ntohs(here.sin_port), state, unread);
      break;
    }
  }
  fclose(file);
}

CASE(proc_lists_sockets) {
  int listener = bound(SOCK_STREAM);
  show_listed("/proc/net/tcp", listener), listen(listener, 9), show_listed("/proc/net/tcp", listener);
  show_listed("/proc/net/udp", bound(SOCK_DGRAM));
  connect_ends();
  SHOW(write(ends[0], "abc", 3));
  events_of(ends[1], POLLIN);
  show_listed("/proc/net/tcp", ends[0]), show_listed("/proc/net/tcp", ends[1]);
}

// Sends until the peer, which does not read, has no room left.
static void fill(void) {
  do while (send(ends[0], bytes, 65536, MSG_DONTWAIT) > 0);
  while (poll(&(struct pollfd){ends[0], POLLOUT, 0}, 1, 50));
}

static void *drain(void *unused) {
  while (recv(ends[1], NULL, sizeof bytes, MSG_TRUNC) > 0);
  return unused;
}

CASE(peer_that_does_not_read) {
  int count;
  connect_ends(), fill(), SHOW(ioctl(ends[0], TIOCOUTQ, &count) ?: count > 0);
  set(ends[0], IPPROTO_TCP, TCP_USER_TIMEOUT, 100), poll(&(struct pollfd){ends[0], 0, 0}, 1, -1);
  SHOW(write(ends[0], "x", 1)), SHOW(write(ends[0], "x", 1));
}

CASE(peer_that_has_room) {
  connect_ends(), set(ends[0], IPPROTO_TCP, TCP_USER_TIMEOUT, 100), SHOW(write(ends[0], bytes, 9999));
  usleep(500000), SHOW(events_of(ends[0], 0));
}

CASE(lingering_close) {
  struct timespec before, after;
  connect_ends(), fill(), setsockopt(ends[0], SOL_SOCKET, SO_LINGER, &(struct linger){1, 1}, sizeof(struct linger));
  clock_gettime(CLOCK_MONOTONIC, &before), SHOW(close(ends[0])), clock_gettime(CLOCK_MONOTONIC, &after);
  SHOW(after.tv_sec - before.tv_sec + (after.tv_nsec - before.tv_nsec) / 1e9 > 0.9);
  connect_ends(), fill(), setsockopt(ends[0], SOL_SOCKET, SO_LINGER, &(struct linger){1, 9999}, sizeof(struct linger));
  alarm(999), SHOW(close(dup(ends[0]))), start(drain, NULL), SHOW(close(ends[0]));
}

static void *send_later(void *text) { return usleep(20000), (void *)write(ends[0], text, strlen(text)); }

CASE(low_water) {
  connect_ends(), SHOW(write(ends[0], "abc", 3)), events_of(ends[1], POLLIN);
  SHOW(set(ends[1], SOL_SOCKET, SO_RCVLOWAT, 5)), SHOW(get(ends[1], SOL_SOCKET, SO_RCVLOWAT)), SHOW(events_of(ends[1], 0));
  SHOW(recv(ends[1], bytes, 99, MSG_DONTWAIT | MSG_PEEK)), SHOW(recv(ends[1], NULL, 1, MSG_TRUNC));
  start(send_later, "defgh"), SHOW(read(ends[1], bytes, 99)), puts(bytes);
  SHOW(write(ends[0], "i", 1)), shutdown(ends[0], SHUT_WR), SHOW(recv(ends[1], bytes, 99, 0));
}

CASE(sizes_of_a_connection) {
  struct tcp_info information;
  connect_ends(), getsockopt(ends[0], IPPROTO_TCP, TCP_INFO, &information, &(socklen_t){sizeof information});
  SHOW(information.tcpi_state), SHOW(information.tcpi_snd_mss > 0), SHOW(information.tcpi_snd_cwnd > 0);
}

CASE(false_credentials) {
  become_user(), socketpair(AF_UNIX, SOCK_DGRAM, 0, ends);
  struct msghdr message = {.msg_control = calloc(1, 99), .msg_controllen = CMSG_SPACE(sizeof(struct ucred))};
  struct cmsghdr *header = message.msg_control;
  *header = (struct cmsghdr){CMSG_LEN(sizeof(struct ucred)), SOL_SOCKET, SCM_CREDENTIALS};
  struct ucred claims[] = {{getpid(), getuid(), getgid()}, {getpid(), 0, getgid()}, {getppid(), getuid(), getgid()}};
  for (int i = 0; i < 3; i++) memcpy(CMSG_DATA(header), claims + i, sizeof *claims), SHOW(sendmsg(ends[0], &message, 0));
}
