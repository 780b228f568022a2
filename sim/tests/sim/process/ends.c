// Ends in the way that its argument names.
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static sigjmp_buf recovery;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void fault(void) { *(volatile int *)8 = 0; }
static void reraise(int number) { signal(number, SIG_DFL), raise(number); }
static void leave(int number) { _exit(number == SIGSEGV); }
static void give_up(int number) { (void)number, abort(); }
static void recover(int number) { siglongjmp(recovery, number); }
static void *take_lock(void *result) { return pthread_mutex_lock(&lock), result; }

int main(int count, char **arguments) {
  const char *way = arguments[count - 1];
  if (!strcmp(way, "abort")) abort();
  if (!strcmp(way, "fault")) fault();
  if (!strcmp(way, "reraise")) signal(SIGSEGV, reraise), fault();
  if (!strcmp(way, "exit-in-handler")) signal(SIGSEGV, leave), fault();
  if (!strcmp(way, "abort-in-handler")) signal(SIGSEGV, give_up), fault();
  if (!strcmp(way, "recover")) {
    signal(SIGSEGV, recover);
    if (!sigsetjmp(recovery, 1)) fault();
    return 1;
  }
  if (!strcmp(way, "deadlock") || !strcmp(way, "await-signal")) {
    pthread_t other;
    if (*way == 'a') signal(SIGTERM, leave);
    take_lock(NULL);
    pthread_create(&other, NULL, take_lock, NULL);
    pthread_join(other, NULL);
  }
  if (!strcmp(way, "await-client")) {
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    listen(listener, 1);
    accept(listener, NULL, NULL);
  }
  if (!strcmp(way, "pause")) pause();
  return 0;
}
