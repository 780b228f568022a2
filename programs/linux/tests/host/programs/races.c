// Each case prints `lost` only if a thread stands still between two of its calls. As a library, it lends `add`.
#include "cases.h"
#include <dlfcn.h>

struct account {
  pthread_mutex_t lock;
  long balance;
};
static struct account own;
static pthread_mutex_t locks[8];
static long counts[8];

static void judge(int is_right) { puts(is_right ? "right" : "lost"); }

__attribute__((noipa)) void *add(void *given) {
  struct account *account = given;
  pthread_mutex_lock(&account->lock);
  long seen = account->balance;
  pthread_mutex_unlock(&account->lock);
  pthread_mutex_lock(&account->lock), account->balance = seen + 1, pthread_mutex_unlock(&account->lock);
  return NULL;
}

static void add_twice(void *(*run)(void *)) {
  pthread_t other = start(run, &own);
  run(&own), pthread_join(other, NULL), judge(own.balance == 2);
}

CASE(lost_update) { add_twice(add); }

static void *sleep_long(void *unused) { return sleep(60), unused; }

// The breakpoints are set before the library is there.
CASE(in_a_library) {
  start(sleep_long, NULL), sched_yield();
  add_twice((void *(*)(void *))dlsym(dlopen(arguments[2], RTLD_NOW), "add"));
}

CASE(in_a_child) { start(sleep_long, NULL), ending_of(lost_update); }

CASE(between_processes) {
  struct account *shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes), pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutex_init(&shared->lock, &attributes);
  if (!fork()) add(shared), _exit(0);
  add(shared), wait(NULL), judge(shared->balance == 2);
}

static void *lock_both(void *first) {
  for (int round = 0; round < 5; round++) {
    pthread_mutex_lock(locks + !!first), pthread_mutex_lock(locks + !first);
    pthread_mutex_unlock(locks + !first), pthread_mutex_unlock(locks + !!first), usleep(1000);
  }
  return NULL;
}

// A timeout stands for the deadlock.
CASE(lock_order) {
  struct timespec limit = {time(NULL) + 60, 0};
  pthread_t one = start(lock_both, NULL), other = start(lock_both, locks);
  judge(!pthread_timedjoin_np(one, NULL, &limit) && !pthread_timedjoin_np(other, NULL, &limit));
}

static void *count_and_add(void *unused) {
  for (int round = 0; round < 200; round++) {
    usleep(1000);
    for (int i = 0; i < 100; i++) pthread_mutex_lock(locks + i % 8), counts[i % 8]++, pthread_mutex_unlock(locks + i % 8);
    if (round % 20 == 19) add(&own);
  }
  return unused;
}

// The race is rare among many correct uses of locks.
CASE(late_update) {
  pthread_t workers[4];
  for (int i = 0; i < 4; i++) workers[i] = start(count_and_add, NULL);
  for (int i = 0; i < 4; i++) pthread_join(workers[i], NULL);
  judge(own.balance == 40);
}
