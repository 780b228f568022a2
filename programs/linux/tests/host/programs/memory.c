#include "cases.h"
#include <sys/file.h>
#include <sys/resource.h>
#include <fcntl.h>
#include <sys/shm.h>

enum { PAGE = 4096, WRITABLE = PROT_READ | PROT_WRITE, ZEROS = MAP_PRIVATE | MAP_ANONYMOUS };
static char *pages;
static void touch_second_page(void) { *(volatile char *)(pages + PAGE) = 1; }

CASE(parts_of_a_mapping_change_alone) {
  pages = mmap(NULL, 3 * PAGE, WRITABLE, ZEROS, -1, 0);
  SHOW(mprotect(pages + PAGE, PAGE, PROT_READ));
  SHOW(ending_of(touch_second_page));
  SHOW(syscall(SYS_uname, pages + PAGE - 10));
  SHOW(munmap(pages + PAGE, PAGE));
  SHOW(mprotect(pages, 3 * PAGE, WRITABLE));
  SHOW(madvise(pages, 3 * PAGE, MADV_NORMAL));
  SHOW(mmap(pages, 2 * PAGE, WRITABLE, ZEROS | MAP_FIXED_NOREPLACE, -1, 0));
  SHOW(mmap(pages + PAGE, PAGE, WRITABLE, ZEROS, -1, 0) == pages + PAGE);
  SHOW(ending_of(touch_second_page));
  pages[0] = 1;
  SHOW(madvise(pages, PAGE, MADV_DONTNEED)), SHOW(pages[0]);
}

CASE(mapping_calls_check_their_arguments) {
  SHOW(mmap(NULL, 0, WRITABLE, ZEROS, -1, 0));
  SHOW(mmap(NULL, PAGE, WRITABLE, MAP_ANONYMOUS, -1, 0));
  SHOW(mmap(NULL, PAGE, WRITABLE, MAP_PRIVATE, 99, 0));
  SHOW(mmap(NULL, -1UL >> 2, PROT_NONE, ZEROS, -1, 0));
  SHOW(mmap(BAD, PAGE, WRITABLE, ZEROS | MAP_FIXED, -1, 0));
  SHOW(munmap(BAD, PAGE));
  SHOW(munmap(NULL, 0));
  SHOW(mprotect(BAD, PAGE, PROT_READ));
  SHOW(madvise(NULL, PAGE, 999));
  SHOW(mremap((void *)(1L << 33), PAGE, 2 * PAGE, MREMAP_MAYMOVE));
}

CASE(a_mapping_grows_and_moves_with_its_bytes) {
  pages = mmap(NULL, 2 * PAGE, WRITABLE, ZEROS, -1, 0);
  pages[0] = 5;
  SHOW(mremap(pages, PAGE, 9 * PAGE, 0));
  char *moved = mremap(pages, PAGE, 9 * PAGE, MREMAP_MAYMOVE);
  SHOW(moved[0]), SHOW(moved[8 * PAGE]);
  SHOW(mprotect(pages, PAGE, PROT_READ));
  SHOW(mremap(moved, 9 * PAGE, PAGE, 0) == moved);
  SHOW(mprotect(moved + PAGE, PAGE, PROT_READ));
}

CASE(the_heap_forgets_what_it_gives_back) {
  char *start = sbrk(3 * PAGE);
  start[2 * PAGE] = 1;
  sbrk(-3 * PAGE), sbrk(3 * PAGE);
  SHOW(*(volatile char *)(start + 2 * PAGE));
}

CASE(a_segment_is_shared) {
  int id = shmget(IPC_PRIVATE, 2 * PAGE, 0600);
  pages = shmat(id, NULL, 0);
  SHOW(shmctl(id, IPC_RMID, NULL));
  ending_of(touch_second_page);
  struct shmid_ds status;
  SHOW(pages[PAGE]), SHOW(shmctl(id, IPC_STAT, &status)), SHOW(status.shm_nattch), SHOW(status.shm_segsz);
  SHOW(shmdt(pages)), SHOW(shmdt(pages)), SHOW(shmctl(id, IPC_STAT, &status));
}

CASE(a_file_and_its_mapping_agree) {
  int file = open("mapped", O_RDWR | O_CREAT, 0600);
  char byte;
  SHOW(ftruncate(file, PAGE));
  pages = mmap(NULL, 2 * PAGE, WRITABLE, MAP_SHARED, file, 0);
  SHOW(ending_of(touch_second_page));
  SHOW(ftruncate(file, 2 * PAGE));
  for (int round = 0; round < 2; round++) {
    pages[PAGE] = 9;
    SHOW(msync(pages, 2 * PAGE, MS_SYNC));
    SHOW(ending_of(touch_second_page));
    SHOW(pread(file, &byte, 1, PAGE)), SHOW(byte);
  }
  SHOW(syscall(SYS_uname, pages + PAGE - 2));
  SHOW(pread(file, &byte, 1, PAGE)), SHOW(byte);
}

CASE(generated_code_runs) {
  pages = mmap(NULL, PAGE, WRITABLE, ZEROS, -1, 0);
  memcpy(pages, "\xb8\x07\0\0\0\xc3", 6);
  mprotect(pages, PAGE, PROT_READ | PROT_EXEC);
  SHOW(((int (*)(void))pages)());
}

CASE(read_only_descriptor) {
  SHOW(write(creat("file", 0600), "a", 1));
  int fd = open("file", O_RDONLY), both = PROT_READ | PROT_WRITE;
  SHOW(mprotect(mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0), 4096, both));
  SHOW(mprotect(mmap(NULL, 4096, PROT_READ, MAP_PRIVATE, fd, 0), 4096, both));
  SHOW(mprotect(mmap(NULL, 4096, PROT_READ, MAP_SHARED, open("file", O_RDWR), 0), 4096, both));
}

static char *map_with_lock(void) {
  int fd = open("file", O_RDWR);
  SHOW(flock(fd, LOCK_EX | LOCK_NB));
  char *pages = mmap(NULL, 8192, PROT_READ, MAP_SHARED, fd, 0);
  return close(fd), pages;
}

static void lock_and_exit(void) { map_with_lock(); }

CASE(mapping_keeps_a_lock) {
  int other = creat("file", 0600);
  SHOW(ending_of(lock_and_exit));
  char *pages = map_with_lock();
  munmap(pages, 4096), SHOW(flock(other, LOCK_EX | LOCK_NB));
  munmap(pages + 4096, 4096), SHOW(flock(other, LOCK_EX | LOCK_NB));
}

CASE(limit_of_addresses) {
  int flags = MAP_PRIVATE | MAP_ANONYMOUS, size = 150 << 20;
  setrlimit(RLIMIT_AS, &(struct rlimit){256 << 20, 256 << 20});
  char *first = mmap(NULL, size, PROT_NONE, flags, -1, 0);
  SHOW(mmap(NULL, size, PROT_NONE, flags, -1, 0)), SHOW(mremap(first, size, 2 * size, MREMAP_MAYMOVE)), SHOW(sbrk(size));
  SHOW(first != MAP_FAILED), SHOW(mmap(first, size, PROT_READ, flags | MAP_FIXED, -1, 0) == first);
}
