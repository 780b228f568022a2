// Writes a file at its first start, and reads it at later ones in the way that its argument names.
#include <assert.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char bytes[64 * 4096];

int main(int argc, char **argv) {
#define IS(name) !strcmp(argv[1], name)
  int file = open("/data/log", O_RDWR | O_CREAT, 0600);
  long size = lseek(file, 0, SEEK_END), done = 0;
  if (!size && (write(file, memset(bytes, 'x', sizeof bytes), sizeof bytes) < 0 || fsync(file))) err(1, "write");
  if (size && IS("assert")) assert(pread(file, bytes, size, 0) == size);
  while (done < size) {
    long count = pread(file, bytes, size - done, done);
    printf("read = %s\n", count < 0 ? strerror(errno) : count < size - done ? "short" : "rest"), fflush(stdout);
    done += count < 0 ? 0 : count;
    if (done < size && IS("abort")) abort();
    if (count < 0 && IS("exit")) err(1, "read");
    if (count < 0 && IS("crash")) *(volatile int *)0 = 0;
    if (count < 0 && IS("exit-late")) sleep(11), errx(1, "bored");
    if (IS("drop")) break;
  }
  dprintf(open("/proc/seaworthy", O_WRONLY), "always %s the log is whole\n", done == size ? "true" : "false");
  pause();
}
