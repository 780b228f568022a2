// Uses memory in the way that its first argument names.
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define MIB (1L << 20)

static char *reserve(long mebibytes) {
  char *bytes = mmap(NULL, mebibytes * MIB, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (bytes == MAP_FAILED) abort();
  return bytes;
}

static char *use(long mebibytes) { return memset(reserve(mebibytes), 0, mebibytes * MIB); }

static void look_at(volatile char *bytes, long mebibytes) {
  for (long offset = 0; offset < mebibytes * MIB; offset += 4096) (void)bytes[offset];
}

static void *idle(void *unused) {
  for (;;) pause();
}

static long used(int is_on_linux) {
  char line[200];
  long amount = -1;
  FILE *file = fopen(is_on_linux ? "/proc/self/smaps_rollup" : "/sys/fs/cgroup/memory.current", "r");
  while (fgets(line, sizeof line, file)) sscanf(line, is_on_linux ? "Anonymous: %ld" : "%ld", &amount);
  fclose(file);
  return is_on_linux ? amount * 1024 : amount;
}

#define STEP(action) (action), printf("MiB = %ld\n", (used(is_on_linux) - before + MIB / 2) / MIB)

static void count(int is_on_linux) {
  prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
  long before = used(is_on_linux);
  char *bytes;
  pthread_t thread;
  STEP(bytes = reserve(64));
  STEP(look_at(bytes, 64));
  STEP(memset(bytes, 0, 8 * MIB));
  STEP(memset(bytes + 4 * MIB, 1, 8 * MIB));
  STEP(fork() ? wait(NULL) : (_exit(0), 0));
  STEP(madvise(bytes, 2 * MIB, MADV_DONTNEED));
  STEP(bytes = mremap(bytes, 64 * MIB, 128 * MIB, MREMAP_MAYMOVE | MREMAP_FIXED, reserve(128)));
  STEP(mprotect(use(3), 3 * MIB, PROT_NONE));
  STEP(mmap(bytes + 2 * MIB, MIB, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0));
  STEP(munmap(bytes, 128 * MIB));
  STEP(pthread_create(&thread, NULL, idle, NULL));
  exit(0);
}

int main(int argc, char **argv) {
#define IS(name) !strcmp(argv[1], name)
  if (IS("count")) count(argc == 3);
  if (IS("reserve")) look_at(reserve(4096), 64), reserve(1L << 20);
  if (IS("recycle"))
    for (int round = 0; round < 8; round++) munmap(use(12), 12 * MIB);
  if (IS("share")) use(12), fork(), fork();
  if (IS("leak"))
    for (;; usleep(10000)) memset(malloc(100000), 1, 100000);
  if (IS("spike")) munmap(use(24), 24 * MIB);
  if (IS("workers")) fork(), fork(), use(6);
  if (IS("child") && !fork()) use(24);
  // A checkpoint has images of these processes. Each reading of the count goes into the fingerprint.
  if (IS("grow")) {
    char *bytes = reserve(4);
    look_at(bytes, 4), use(1), fork(), fork();
    for (long page = 0; page < 1024; page++) bytes[page * 4096] = 0, used(0), usleep(50000);
  }
  idle(NULL);
}
