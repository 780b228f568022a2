#include "cases.h"
#include <fenv.h>
#include <linux/futex.h>
#include <semaphore.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int count;
static __thread long own;

static void *add(void *number) {
  own = (long)number;
  for (int i = 0; i < 200; i++) {
    pthread_mutex_lock(&mutex);
    int seen = count;
    sched_yield();
    count = seen + 1;
    pthread_mutex_unlock(&mutex);
  }
  return (void *)own;
}

static void add_in_four_threads(void) {
  pthread_t threads[4];
  for (long i = 0; i < 4; i++) threads[i] = start(add, (void *)i);
  for (int i = 0; i < 4; i++) {
    void *result;
    pthread_join(threads[i], &result);
    SHOW(result);
  }
  SHOW(count);
}

CASE(a_mutex_excludes_and_storage_is_local) { add_in_four_threads(); }

CASE(a_mutex_that_inherits_priorities_excludes) {
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
  SHOW(pthread_mutex_init(&mutex, &attributes));
  add_in_four_threads();
}

static void *await_count(void *unused) {
  pthread_mutex_lock(&mutex);
  while (!count) pthread_cond_wait(&changed, &mutex);
  count++;
  pthread_mutex_unlock(&mutex);
  return unused;
}

CASE(a_condition_wakes_all_or_times_out) {
  pthread_t threads[] = {start(await_count, NULL), start(await_count, NULL)};
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  pthread_mutex_lock(&mutex);
  SHOW(pthread_cond_timedwait(&changed, &mutex, &now));
  count = 1;
  pthread_cond_broadcast(&changed);
  pthread_mutex_unlock(&mutex);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
  SHOW(count);
}

static int word, other_word;
#define futex(...) syscall(SYS_futex, __VA_ARGS__)

static void *await_word(void *unused) {
  (void)unused;
  return (void *)futex(&word, FUTEX_WAIT, 0, NULL);
}

CASE(a_futex_checks_its_arguments) {
  SHOW(futex(&word, FUTEX_WAIT, 1, NULL));
  SHOW(futex(&word, FUTEX_WAIT, 0, &(struct timespec){0, 1000}));
  SHOW(futex(&word, FUTEX_WAIT, 0, &(struct timespec){0, -1}));
  SHOW(futex(BAD, FUTEX_WAIT, 0, NULL));
  SHOW(futex((char *)&word + 1, FUTEX_WAKE, 1));
  SHOW(futex(&word, FUTEX_WAIT_BITSET, 0, NULL, NULL, 0));
  SHOW(futex(&word, 99, 0, NULL));
  SHOW(futex(&word, FUTEX_WAKE_OP, 1, 1L, &other_word, FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_EQ, 0)));
  SHOW(other_word);
}

CASE(a_waiter_moves_to_another_futex) {
  pthread_t thread = start(await_word, NULL);
  while (!futex(&word, FUTEX_CMP_REQUEUE, 0, 1L, &other_word, 0)) usleep(100);
  SHOW(futex(&word, FUTEX_WAKE, 1));
  SHOW(futex(&other_word, FUTEX_WAKE, 9));
  void *result;
  pthread_join(thread, &result);
  SHOW(result);
}

static struct {
  pthread_mutex_t mutex;
  sem_t semaphore;
} *shared;

static void lock_shared(void) { pthread_mutex_lock(&shared->mutex); }

CASE(processes_share_a_semaphore_and_a_robust_mutex) {
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  sem_init(&shared->semaphore, 1, 0);
  if (!fork()) usleep(2000), sem_post(&shared->semaphore), _exit(0);
  SHOW(sem_wait(&shared->semaphore));
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
  pthread_mutex_init(&shared->mutex, &attributes);
  ending_of(lock_shared);
  SHOW(pthread_mutex_lock(&shared->mutex) == EOWNERDEAD);
}

static void *keep_rounding(void *mode) {
  fesetround((long)mode);
  for (int i = 0; i < 50; i++) {
    sched_yield();
    if (fegetround() != (long)mode || (__builtin_ia32_stmxcsr() >> 3 & 0xc00) != (unsigned long)mode) abort();
  }
  return NULL;
}

CASE(each_thread_has_its_own_floating_point_state) {
  pthread_t thread = start(keep_rounding, (void *)FE_UPWARD);
  keep_rounding((void *)FE_DOWNWARD);
  SHOW(pthread_join(thread, NULL));
}

static void *count_once(void *unused) {
  pthread_mutex_lock(&mutex);
  count++;
  pthread_mutex_unlock(&mutex);
  return unused;
}

// The loop holds the mutex nearly all the time, and its only call is the one that wakes the waiter.
CASE(a_waiter_gets_the_mutex_of_a_spinning_thread) {
  pthread_mutex_lock(&mutex);
  start(count_once, NULL);
  usleep(10000);
  while (!count) {
    pthread_mutex_unlock(&mutex);
    pthread_mutex_lock(&mutex);
    asm volatile(".fill 500, 1, 0x90");
  }
  SHOW(count);
}

static void *outlive(void *first) {
  pthread_join((pthread_t)first, NULL);
  puts("the first thread has ended");
  exit(7);
}

CASE(a_process_outlives_its_first_thread) {
  start(outlive, (void *)pthread_self());
  syscall(SYS_exit, 0);
}

CASE(a_thread_has_a_name) {
  char name[16];
  SHOW(pthread_setname_np(pthread_self(), "a name"));
  pthread_getname_np(pthread_self(), name, sizeof name);
  puts(name);
}

enum { SET_GS = 0x1001, GET_GS = 0x1004 };

static long gs_base(void) {
  long base;
  __asm__ volatile("rdgsbase %0" : "=r"(base));
  return base;
}

static void *change_gs(void *base) {
  SHOW(gs_base());
  __asm__ volatile("wrgsbase %0" ::"r"(base));
  sched_yield();
  SHOW(gs_base());
  return NULL;
}

CASE(each_thread_has_its_own_gs) {
  long base = -2;
  SHOW(syscall(SYS_arch_prctl, SET_GS, 0x1000));
  pthread_join(start(change_gs, (void *)0x2000), NULL);
  SHOW(gs_base());
  SHOW(syscall(SYS_arch_prctl, GET_GS, &base));
  SHOW(base);
  SHOW(syscall(SYS_arch_prctl, SET_GS, 1L << 62));
}
