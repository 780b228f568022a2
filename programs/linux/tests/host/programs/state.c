// Programs with every kind of state that a copy of the host must have for itself.
#include "cases.h"
#include <fcntl.h>
#include <sys/random.h>

static int *map(int flags, int file) { return mmap(NULL, 8192, PROT_READ | PROT_WRITE, flags, file, 0); }

static int open_file(const char *path) {
  int file = open(path, O_RDWR | O_CREAT, 0600);
  if (ftruncate(file, 8192)) abort();
  return file;
}

CASE(processes) {
  int on_disk = open_file("/data/a"), in_memory = open_file("/tmp/b"), own = 0;
  int *shared = map(MAP_SHARED | MAP_ANONYMOUS, -1), *mapped = map(MAP_SHARED, on_disk);
  int *overlay = map(MAP_PRIVATE, in_memory), *hidden = map(MAP_PRIVATE | MAP_ANONYMOUS, -1);
  int child = fork();
  for (int round = 1; round <= 3; round++) {
    int value = 0;
    mprotect(hidden, 8192, PROT_READ | PROT_WRITE);
    // The first page of the overlay is its own, and the second one shows the file.
    if (pread(in_memory, &value, 4, 4096) != 4) abort();
    value += round;
    if (pwrite(in_memory, &value, 4, 4096) != 4) abort();
    printf("%d %d %d %d %d %d %ld\n", ++own, ++*shared, ++*mapped, ++*overlay, overlay[1024], ++*hidden, time(NULL));
    mprotect(hidden, 8192, PROT_NONE);
    msync(mapped, 8192, MS_SYNC);
    sleep(1);
    if (!child && ending_of(sync)) abort();
  }
  wait(NULL);
}

CASE(chance) {
  long number;
  sleep(1);
  if (getrandom(&number, sizeof number, 0) == sizeof number) printf("%ld\n", number);
}

CASE(wiped) {
  madvise(map(MAP_PRIVATE | MAP_ANONYMOUS, -1), 8192, MADV_WIPEONFORK);
  sleep(1);
  puts("done");
}
