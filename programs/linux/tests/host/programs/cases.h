// A program of cases. Its argument names one; without an argument, it lists them.
// A case prints what it observes, and nothing that may differ between two runs on Linux.
#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

// Prints an expression with its value, or with its error.
#define SHOW(expression) show(#expression, (long)(expression))
#define BAD ((void *)8)
#define CASE(name)                                                            \
  static void name(void);                                                     \
  __attribute__((constructor)) static void add_##name(void) {                 \
    cases[case_count++] = (struct test_case){#name, name};                    \
  }                                                                           \
  static void name(void)

static struct test_case {
  const char *name;
  void (*run)(void);
} cases[64];
static int case_count;
static char **arguments;

static inline long show(const char *text, long value) {
  if (value == -1)
    printf("%s: %s\n", text, strerrorname_np(errno));
  else
    printf("%s: %ld\n", text, value);
  return value;
}

static inline pthread_t start(void *(*run)(void *), void *argument) {
  pthread_t thread;
  if (pthread_create(&thread, NULL, run, argument)) abort();
  return thread;
}

// The user of a host has no privileges.
static inline void become_user(void) {
  if (!getuid() && setuid(1000)) abort();
}

// How a child ends that runs the function: its exit code, or 1000 and its signal.
static inline int ending_of(void (*run)(void)) {
  int status, child = fork();
  if (!child) run(), _exit(0);
  waitpid(child, &status, 0);
  return WIFSIGNALED(status) ? 1000 + WTERMSIG(status) : WEXITSTATUS(status);
}

int main(int count, char **given) {
  arguments = given;
  setvbuf(stdout, NULL, _IONBF, 0);
  for (int i = 0; i < case_count; i++) {
    if (count == 1) puts(cases[i].name);
    if (count > 1 && !strcmp(given[1], cases[i].name)) return cases[i].run(), 0;
  }
  return count > 1;
}
