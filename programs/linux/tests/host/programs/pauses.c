// Each case waits in one call, while its process is paused. A second thread ends the wait after the pause, if the call still waits.
// On Linux, a child process stops and continues the program. With a second argument, the test pauses the host instead.
#include "cases.h"
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/socket.h>

static int ends[2], word;
static char bytes[32 << 20];
static const struct timeval LONG = {1000, 0};
static const struct timespec LONGER = {1000, 0};
static struct epoll_event event = {.events = EPOLLIN};

static char state_of(int pid) {
  char path[64], text[512] = "";
  sprintf(path, "/proc/%d/stat", pid);
  int file = open(path, O_RDONLY);
  if (read(file, text, sizeof text - 1) <= 0) _exit(1);
  close(file);
  return strrchr(text, ')')[2];
}

static int pauser;

static void *end_wait(void *unused) {
  if (pauser) waitpid(pauser, NULL, 0);
  else sleep(1);
  word = 1, syscall(SYS_futex, &word, FUTEX_WAKE, 1);
  if (write(ends[1], "x", 1) != 1) abort();
  return unused;
}

// The next call that waits is paused. Nothing before it may sleep, or the child would take that for the wait.
static void expect_pause(void) {
  int program = getpid(), go[2];
  if (pipe(go)) abort();
  if (!arguments[2] && !(pauser = fork())) {
    if (read(go[0], bytes, 1) != 1) _exit(1);
    while (state_of(program) != 'S') usleep(1000);
    kill(program, SIGSTOP);
    while (state_of(program) != 'T') usleep(1000);
    kill(program, SIGCONT);
    _exit(0);
  }
  start(end_wait, NULL);
  if (write(go[1], "x", 1) != 1) abort();
}

static int new_pipe(void) { return pipe(ends) ? -1 : ends[0]; }

static int with_option(int fd, int option) { return option && setsockopt(fd, SOL_SOCKET, option, &LONG, sizeof LONG) ? -1 : fd; }

static int new_listener(struct sockaddr_in *address) {
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  if (bind(listener, (void *)address, sizeof *address) || listen(listener, 1)) abort();
  getsockname(listener, (void *)address, &(socklen_t){sizeof *address});
  return listener;
}

static int idle_listener(void) {
  struct sockaddr_in address;
  return new_pipe() < 0 ? -1 : with_option(new_listener(&address), SO_RCVTIMEO);
}

static int new_connection(int option) {
  struct sockaddr_in address;
  int listener = new_listener(&address);
  if (connect(ends[1] = socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address)) abort();
  return with_option(ends[0] = accept(listener, NULL, NULL), option);
}

static int new_pair(int type, int option) { return socketpair(AF_UNIX, type, 0, ends) ? -1 : with_option(ends[0], option); }

static int new_epoll(void) {
  int epoll = epoll_create1(0);
  return epoll_ctl(epoll, EPOLL_CTL_ADD, new_pipe(), &event) ? -1 : epoll;
}

static int filled(int fd) {
  while (0 < send(fd, bytes, 4096, MSG_DONTWAIT)) {}
  return fd;
}

static int with_three_bytes(int fd) { return write(ends[1], "abc", 3) == 3 ? fd : -1; }

static int with_low_water(int fd) { return setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &(int){10}, sizeof(int)) ? -1 : fd; }

static sigset_t *only_usr1(void) {
  static sigset_t set;
  sigaddset(&set, SIGUSR1);
  return &set;
}

static fd_set *only(int fd) {
  static fd_set set;
  FD_SET(fd, &set);
  return &set;
}

// Whether a write has done only a part. Its exact length depends on the size of a buffer.
static long is_short(long count) { return count < 0 ? count : 0 < count && count < (long)sizeof bytes; }

#define PAUSED(name, setup, call) \
  CASE(name) {                    \
    int fd = setup;               \
    if (fd < 0) abort();          \
    expect_pause();               \
    SHOW(call);                   \
  }

PAUSED(fails_epoll_wait, new_epoll(), epoll_wait(fd, &event, 1, -1))
PAUSED(fails_epoll_pwait, new_epoll(), epoll_pwait(fd, &event, 1, 1000000, only_usr1()))
PAUSED(fails_epoll_pwait2, new_epoll(), syscall(441, fd, &event, 1, &LONGER, NULL, 8))
PAUSED(fails_sigtimedwait, new_pipe(), sigtimedwait(only_usr1(), NULL, &LONGER))
PAUSED(fails_sigwaitinfo, new_pipe(), sigwaitinfo(only_usr1(), NULL))
PAUSED(fails_recv, new_connection(SO_RCVTIMEO), recv(fd, bytes, 1, 0))
PAUSED(fails_read, new_pair(SOCK_STREAM, SO_RCVTIMEO), read(fd, bytes, 1))
PAUSED(fails_recv_of_datagram, new_pair(SOCK_DGRAM, SO_RCVTIMEO), recv(fd, bytes, 1, 0))
PAUSED(fails_send, filled(new_pair(SOCK_STREAM, SO_SNDTIMEO)), send(fd, bytes, 4096, 0))
PAUSED(fails_accept, idle_listener(), accept(fd, NULL, NULL))

PAUSED(shortens_write_to_pipe, new_pipe(), is_short(write(ends[1], bytes, sizeof bytes)))
PAUSED(shortens_send, new_pair(SOCK_STREAM, 0), is_short(send(fd, bytes, sizeof bytes, 0)))
PAUSED(shortens_send_with_timeout, new_pair(SOCK_STREAM, SO_SNDTIMEO), is_short(send(fd, bytes, sizeof bytes, 0)))
PAUSED(shortens_recv_of_all, with_three_bytes(new_connection(0)), 0 < recv(fd, bytes, 10, MSG_WAITALL))
PAUSED(shortens_recv_with_low_water, with_three_bytes(with_low_water(new_connection(0))), 0 < recv(fd, bytes, 10, 0))

PAUSED(restarts_poll, new_pipe(), poll(&(struct pollfd){fd, POLLIN, 0}, 1, 1000000))
PAUSED(restarts_ppoll, new_pipe(), ppoll(&(struct pollfd){fd, POLLIN, 0}, 1, &LONGER, only_usr1()))
PAUSED(restarts_poll_of_epoll, new_epoll(), poll(&(struct pollfd){fd, POLLIN, 0}, 1, -1))
PAUSED(restarts_select, new_pipe(), select(fd + 1, only(fd), NULL, NULL, &(struct timeval){1000, 0}))
PAUSED(restarts_read_of_pipe, new_pipe(), read(fd, bytes, 1))
PAUSED(restarts_recv, new_connection(0), recv(fd, bytes, 1, 0))
PAUSED(restarts_recv_with_timeout_of_sends, new_connection(SO_SNDTIMEO), recv(fd, bytes, 1, 0))
PAUSED(restarts_futex, new_pipe(), syscall(SYS_futex, &word, FUTEX_WAIT, 0, &LONGER) < 0 && errno == EINTR)
PAUSED(restarts_nanosleep, new_pipe(), usleep(200000))
