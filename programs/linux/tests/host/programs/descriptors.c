// The table of descriptors, pipes, and waiting for them.
#include "cases.h"
#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timerfd.h>

static char bytes[200000];
static int ends[2];
static uint64_t count;

static int events_of(int fd) {
  struct pollfd entry = {fd, POLLIN | POLLOUT, 0};
  return poll(&entry, 1, 0), entry.revents;
}

static int watch(int epoll, int operation, int fd, uint32_t events) {
  return epoll_ctl(epoll, operation, fd, &(struct epoll_event){events, {.fd = fd}});
}

// Prints up to `room` events.
static void take(int epoll, int room, int timeout) {
  struct epoll_event events[8];
  int found = epoll_wait(epoll, events, room, timeout);
  for (int i = 0; i < found; i++) printf("%d:%x ", events[i].data.fd, events[i].events);
  printf("(%d)\n", found);
}

static void ignore(int signal) { (void)signal; }

static void interrupt_soon(void) {
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, NULL);
  setitimer(ITIMER_REAL, &(struct itimerval){{0, 20000}, {0, 20000}}, NULL);
}

CASE(table) {
  close_range(3, ~0, 0);
  int fd = SHOW(open("a", O_RDWR | O_CREAT | O_CLOEXEC, 0666));
  SHOW(dup(fd)), SHOW(fcntl(4, F_GETFD)), SHOW(dup2(fd, fd)), SHOW(dup3(fd, fd, 0)), SHOW(dup3(fd, 9, O_CLOEXEC));
  SHOW(dup2(77, 9)), SHOW(dup2(fd, -1)), SHOW(fcntl(fd, F_DUPFD, 9)), SHOW(fcntl(fd, F_DUPFD, -1)), SHOW(fcntl(fd, 9999));
  SHOW(write(9, "ab", 2)), SHOW(lseek(4, 0, SEEK_CUR)), SHOW(fcntl(4, F_SETFL, O_NONBLOCK | O_SYNC)), SHOW(fcntl(10, F_GETFL));
  SHOW(close_range(4, 9, CLOSE_RANGE_CLOEXEC)), SHOW(fcntl(4, F_GETFD)), SHOW(close_range(5, ~0, 0)), SHOW(close(10));
  SHOW(close_range(5, 4, 0)), SHOW(isatty(fd) ?: -1), SHOW(ioctl(fd, FIONCLEX)), SHOW(ioctl(fd, FIONBIO, BAD));
  setrlimit(RLIMIT_NOFILE, &(struct rlimit){6, 6});
  SHOW(pipe(ends)), SHOW(dup(fd)), SHOW(open("b", O_CREAT, 0666)), SHOW(access("b", F_OK)), SHOW(dup2(fd, 6));
  close(5), execlp("sh", "sh", "-c", "cd /proc/self/fd; ls -d 3 4", NULL);
}

CASE(pipes) {
  int unread;
  SHOW(pipe2(ends, O_APPEND)), SHOW(syscall(SYS_pipe, BAD)), SHOW(pipe2(ends, O_NONBLOCK)), SHOW(ends[0]), SHOW(fcntl(ends[1], F_GETFL));
  SHOW(read(ends[0], bytes, 1)), SHOW(read(ends[0], bytes, 0)), SHOW(read(ends[1], bytes, 1)), SHOW(lseek(ends[0], 0, SEEK_SET));
  SHOW(write(ends[1], bytes, sizeof bytes)), SHOW(write(ends[1], bytes, 1)), SHOW(events_of(ends[1])), SHOW(syscall(SYS_read, ends[0], BAD, 1));
  SHOW(read(ends[0], bytes, 100)), SHOW(write(ends[1], bytes, 101)), SHOW(ioctl(ends[0], FIONREAD, &unread)), SHOW(unread);
  SHOW(fcntl(ends[0], F_SETPIPE_SZ, 100000)), SHOW(events_of(ends[1])), close(ends[1]), SHOW(events_of(ends[0]));
  SHOW(read(ends[0], bytes, sizeof bytes)), SHOW(read(ends[0], bytes, 1)), SHOW(events_of(ends[0]));
  SHOW(pipe(ends)), close(ends[0]), SHOW(events_of(ends[1])), SHOW(write(ends[1], bytes, 1));
}

static void *drain(void *total) {
  for (long length; (length = read(ends[0], bytes, 777)) > 0;) *(long *)total += length;
  return NULL;
}

CASE(blocking_writes) {
  long total = 0;
  SHOW(pipe(ends));
  pthread_t reader = start(drain, &total);
  SHOW(write(ends[1], bytes, sizeof bytes)), close(ends[1]), pthread_join(reader, NULL), SHOW(total);
  SHOW(pipe(ends)), interrupt_soon(), SHOW(write(ends[1], bytes, sizeof bytes)), SHOW(write(ends[1], bytes, 1));
}

CASE(named_pipes) {
  SHOW(mkfifo("p", 0666)), SHOW(open("p", O_WRONLY | O_NONBLOCK));
  int fd = open("p", O_RDONLY | O_NONBLOCK);
  SHOW(events_of(fd)), SHOW(read(fd, bytes, 1)), close(open("p", O_WRONLY)), SHOW(events_of(fd)), close(fd);
  if (!fork()) _exit(write(open("p", O_WRONLY), "text", 4));
  fd = open("p", O_RDONLY), SHOW(read(fd, bytes, 9)), SHOW(read(fd, bytes, 9)), wait(NULL), close(fd);
  interrupt_soon(), SHOW(open("p", O_RDONLY)), SHOW(open("p", O_WRONLY | O_NONBLOCK));
}

CASE(counters) {
  int fd = eventfd(2, EFD_NONBLOCK), semaphore = eventfd(2, EFD_SEMAPHORE);
  SHOW(eventfd(0, 2)), SHOW(read(fd, bytes, 7)), SHOW(eventfd_write(fd, 3)), SHOW(eventfd_read(fd, &count)), SHOW(count);
  SHOW(eventfd_read(fd, &count)), SHOW(eventfd_write(fd, -1)), SHOW(eventfd_write(fd, -2)), SHOW(eventfd_write(fd, 1));
  SHOW(events_of(fd)), SHOW(eventfd_read(semaphore, &count)), SHOW(count), SHOW(events_of(semaphore));
}

static void *arm_later(void *fd) {
  return usleep(5000), timerfd_settime(*(int *)fd, 0, &(struct itimerspec){{0, 0}, {0, 5000000}}, NULL), NULL;
}

CASE(timers) {
  int fd = timerfd_create(CLOCK_MONOTONIC, 0), epoll = epoll_create1(0);
  struct itimerspec time = {{100, 0}, {0, 1}};
  SHOW(timerfd_create(99, 0)), SHOW(timerfd_gettime(epoll, &time)), SHOW(write(fd, bytes, 8)), SHOW(events_of(fd));
  SHOW(timerfd_settime(fd, 0, &time, NULL)), SHOW(read(fd, &count, 8)), SHOW(count), timerfd_gettime(fd, &time);
  SHOW(time.it_interval.tv_sec), SHOW(time.it_value.tv_sec > 50), watch(epoll, EPOLL_CTL_ADD, fd, EPOLLIN | EPOLLET);
  for (int round = 0; round < 2; round++) start(arm_later, &fd), take(epoll, 8, -1), take(epoll, 8, 0);
  SHOW(timerfd_settime(fd, TFD_TIMER_ABSTIME, &(struct itimerspec){{0, 0}, {1, 0}}, NULL)), SHOW(read(fd, &count, 8)), SHOW(count);
}

CASE(signals) {
  sigset_t set;
  struct signalfd_siginfo found;
  sigemptyset(&set), sigaddset(&set, SIGCHLD), sigaddset(&set, SIGUSR1), sigprocmask(SIG_BLOCK, &set, NULL);
  int fd = signalfd(-1, &set, SFD_NONBLOCK), epoll = epoll_create1(0), child;
  SHOW(read(fd, &found, sizeof found)), SHOW(read(fd, &found, 9)), watch(epoll, EPOLL_CTL_ADD, fd, EPOLLIN);
  if (!(child = fork())) usleep(5000), _exit(7);
  take(epoll, 8, -1), take(epoll, 8, 0), SHOW(read(fd, &found, sizeof found)), take(epoll, 8, 0);
  SHOW(found.ssi_signo), SHOW(found.ssi_status), SHOW((int)found.ssi_pid == child);
  sigqueue(getpid(), SIGUSR1, (union sigval){5}), SHOW(events_of(fd)), SHOW(read(fd, &found, sizeof found)), SHOW(found.ssi_int);
}

CASE(epoll_errors) {
  int epoll = epoll_create1(0), outer = epoll_create1(0), fd = eventfd(1, 0);
  SHOW(epoll_create(0)), SHOW(watch(epoll, EPOLL_CTL_ADD, epoll, EPOLLIN)), SHOW(watch(fd, EPOLL_CTL_ADD, epoll, EPOLLIN));
  SHOW(watch(epoll, EPOLL_CTL_ADD, open(".", 0), EPOLLIN)), SHOW(watch(epoll, EPOLL_CTL_ADD, open("/dev/null", 0), EPOLLIN));
  SHOW(watch(epoll, EPOLL_CTL_MOD, fd, EPOLLIN)), SHOW(watch(epoll, EPOLL_CTL_DEL, fd, 0)), SHOW(watch(epoll, 9, fd, 0));
  SHOW(watch(outer, EPOLL_CTL_ADD, epoll, EPOLLIN)), take(outer, 8, 0), SHOW(watch(epoll, EPOLL_CTL_ADD, outer, EPOLLIN));
  SHOW(watch(epoll, EPOLL_CTL_ADD, fd, EPOLLIN)), SHOW(watch(epoll, EPOLL_CTL_ADD, fd, EPOLLIN)), take(outer, 8, 0);
  SHOW(syscall(SYS_epoll_wait, epoll, bytes, 0, 0)), SHOW(syscall(SYS_epoll_wait, epoll, BAD, 1, 0)), take(epoll, 8, 0);
  interrupt_soon(), SHOW(epoll_wait(epoll_create1(0), (void *)bytes, 1, -1));
}

CASE(epoll_modes) {
  int epoll = epoll_create1(0), level = eventfd(1, 0), edge = eventfd(1, 0), once = eventfd(1, 0), other = eventfd(1, 0);
  watch(epoll, EPOLL_CTL_ADD, level, EPOLLIN), watch(epoll, EPOLL_CTL_ADD, edge, EPOLLIN | EPOLLET);
  watch(epoll, EPOLL_CTL_ADD, once, EPOLLIN | EPOLLONESHOT), watch(epoll, EPOLL_CTL_ADD, other, EPOLLIN);
  for (int round = 0; round < 7; round++) take(epoll, 1, 0);
  eventfd_write(edge, 1), eventfd_write(once, 1), take(epoll, 8, 0);
  watch(epoll, EPOLL_CTL_MOD, once, EPOLLIN | EPOLLOUT | EPOLLONESHOT), take(epoll, 8, 0);
  // A watch ends with the last descriptor of its description.
  int copy = dup(level);
  close(level), close(other), take(epoll, 8, 0), close(copy), take(epoll, 8, 1);
  SHOW(pipe(ends)), watch(epoll, EPOLL_CTL_ADD, ends[0], EPOLLET), close(ends[1]), take(epoll, 8, 0), take(epoll, 8, 0);
}

CASE(polling) {
  fd_set reading = {0}, writing = {0};
  struct timeval time = {0, 2000};
  struct pollfd entries[] = {{-1, POLLIN, 1}, {50, POLLIN, 0}, {open(".", 0), POLLIN, 0}};
  SHOW(poll(entries, 3, -1)), SHOW(entries[0].revents), SHOW(entries[1].revents), SHOW(syscall(SYS_poll, BAD, 1, 0));
  SHOW(pipe(ends)), FD_SET(ends[0], &reading);
  SHOW(select(9, &reading, NULL, NULL, &time)), SHOW(FD_ISSET(ends[0], &reading)), SHOW(time.tv_usec);
  FD_SET(ends[0], &reading), FD_SET(ends[1], &writing), SHOW(write(ends[1], "", 1));
  SHOW(select(9, &reading, &writing, NULL, NULL)), FD_SET(8, &reading), SHOW(select(9, &reading, NULL, NULL, NULL));
  sigset_t none, all;
  sigemptyset(&none), sigfillset(&all), sigprocmask(SIG_SETMASK, &all, NULL), interrupt_soon();
  SHOW(select(-1, NULL, NULL, NULL, NULL)), SHOW(ppoll(NULL, 0, NULL, &none)), SHOW(pselect(0, NULL, NULL, NULL, NULL, &none));
  SHOW(poll(NULL, 0, 30)), SHOW(ppoll(NULL, 0, &(struct timespec){0, -1}, NULL));
}
