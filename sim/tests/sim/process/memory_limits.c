// Uses memory in the way that its first argument names.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <unistd.h>

#define MIB (1L << 20)

static char *reserve(long mebibytes) {
  char *bytes = mmap(NULL, mebibytes * MIB, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (bytes == MAP_FAILED) abort();
  return bytes;
}

static char *use(long mebibytes) { return memset(reserve(mebibytes), 0, mebibytes * MIB); }

// `file` is -1 for memory without a file.
static char *map_shared(int file, long mebibytes) {
  char *bytes = mmap(NULL, mebibytes * MIB, PROT_READ | PROT_WRITE, MAP_SHARED | (file < 0 ? MAP_ANONYMOUS : 0), file, 0);
  if (bytes == MAP_FAILED) abort();
  return bytes;
}

static int fill(const char *path, long mebibytes) {
  int file = open(path, O_RDWR | O_CREAT, 0600);
  char *bytes = memset(reserve(1), 1, MIB);
  while (mebibytes--)
    if (write(file, bytes, MIB) != MIB) abort();
  return file;
}

// The segment is already removed, so it lasts only while it is attached.
static char *use_segment(long mebibytes) {
  int id = shmget(IPC_PRIVATE, mebibytes * MIB, 0600);
  char *bytes = shmat(id, NULL, 0);
  shmctl(id, IPC_RMID, NULL);
  return memset(bytes, 1, mebibytes * MIB);
}

// Like a server that saves in the background, the parent changes a part of its 12 MiB while a child reads them.
static void change_after_fork(long mebibytes) {
  char *bytes = use(12);
  if (fork()) memset(bytes, 1, mebibytes * MIB);
}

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
  if (IS("snapshot")) change_after_fork(4);
  if (IS("copies")) change_after_fork(12);
  if (IS("shared")) memset(map_shared(-1, 24), 1, 24 * MIB);
  if (IS("shm")) fill("/dev/shm/file", 24);
  if (IS("tmp")) fill("/tmp/file", 24);
  if (IS("segment")) use_segment(24);
  if (IS("shared_once")) {
    char *of_file = map_shared(fill("/dev/shm/file", 8), 8);
    char *anonymous = map_shared(-1, 128);
    fork(), fork(), memset(of_file, 2, 8 * MIB), memset(anonymous, 2, 8 * MIB);
  }
  if (IS("shared_freed")) {
    munmap(memset(map_shared(-1, 12), 1, 12 * MIB), 12 * MIB);
    close(fill("/dev/shm/file", 12)), unlink("/dev/shm/file");
    shmdt(use_segment(12)), use(12);
  }
  // A checkpoint has images of these processes. Each reading of the count goes into the fingerprint.
  if (IS("grow")) {
    char *bytes = reserve(4);
    char *forked = use(4);
    char *shared = map_shared(-1, 4);
    look_at(bytes, 4), fork(), fork();
    for (long offset = 0; offset < 4 * MIB; offset += 4096)
      bytes[offset] = 0, forked[offset] = 1, shared[offset] = 0, used(0), usleep(50000);
  }
  idle(NULL);
}
