// Names, contents and locks of files.
#include "cases.h"
#include <sys/statvfs.h>
#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>

static char bytes[8192];
static struct stat status;

static int create(const char *name, const char *text) {
  int fd = open(name, O_RDWR | O_CREAT | O_TRUNC, 0644);
  if (pwrite(fd, text, strlen(text), 0) < 0) abort();
  return fd;
}

static void print_file(const char *name) {
  int fd = open(name, O_RDONLY), length = read(fd, bytes, 64);
  for (int i = 0; i < length; i++) putchar(bytes[i] ?: '.');
  puts("|"), close(fd);
}

CASE(opening) {
  create("a", "text"), mkdir("d", 0777);
  SHOW(symlink("a", "to-a") + symlink("new", "to-new") + symlink("loop", "loop"));
  SHOW(open("", O_RDONLY)), SHOW(open(BAD, O_RDONLY)), SHOW(open("a/", O_RDONLY)), SHOW(open("a/b", O_RDONLY));
  SHOW(open("b/", O_CREAT, 0666)), SHOW(open("d", O_WRONLY)), SHOW(open("d", O_CREAT, 0666));
  SHOW(open("a", O_DIRECTORY)), SHOW(open("a", O_CREAT | O_EXCL, 0666)), SHOW(open("to-a", O_NOFOLLOW));
  SHOW(open("to-new", O_CREAT | O_EXCL, 0666)), SHOW(open("to-new", O_CREAT, 0666)), SHOW(access("new", F_OK));
  SHOW(open("loop", O_RDONLY)), SHOW(open("d/../d/./../a", O_RDONLY)), SHOW(openat(3, "a", O_RDONLY));
  SHOW(openat(99, "a", O_RDONLY)), SHOW(open(memset(bytes, 'n', 256), O_RDONLY));
  int place = open("to-a", O_PATH | O_NOFOLLOW);
  SHOW(read(place, bytes, 1)), SHOW(readlinkat(place, "", bytes, 9)), SHOW(fcntl(place, F_GETFL));
  SHOW(fcntl(open("a", O_WRONLY | O_APPEND | O_SYNC | O_CLOEXEC | O_TRUNC), F_GETFL));
  print_file("a");
  umask(027), close(open("private", O_CREAT, 0777)), stat("private", &status), SHOW(status.st_mode);
}

CASE(names) {
  create("a", "one"), create("b", "two"), mkdir("d", 0777), mkdir("d/e", 0777), mkdir("empty", 0777);
  SHOW(mkdir("a", 0777)), SHOW(mkdir("x/y", 0777)), SHOW(mkdir("d/.", 0777)), SHOW(mkdir("slash/", 0777));
  SHOW(unlink("d")), SHOW(unlink("a/")), SHOW(rmdir("a")), SHOW(rmdir("d")), SHOW(rmdir("empty/."));
  SHOW(rename("a", "d")), SHOW(rename("d", "a")), SHOW(rename("d", "d/e/f")), SHOW(rename("d/e", "d"));
  SHOW(rename("empty", "d")), SHOW(rename("a", "c/")), SHOW(rename("x", "y")), SHOW(rename("d/.", "y"));
  SHOW(renameat2(AT_FDCWD, "a", AT_FDCWD, "b", RENAME_NOREPLACE)), SHOW(rename("a", "/dev/shm/x/a"));
  SHOW(link("a", "b")), SHOW(link("d", "c")), SHOW(link("a", "c")), SHOW(rename("a", "c"));
  stat("a", &status), SHOW(status.st_nlink);
  SHOW(rename("b", "a")), print_file("a"), print_file("c");
  SHOW(rename("d", "empty")), SHOW(access("empty/e", F_OK)), SHOW(readlink("a", bytes, 9));
  SHOW(chdir("empty/e")), SHOW(getcwd(bytes, 2) ? 0 : -1), puts(strstr(getcwd(bytes, 4096), "/empty"));
  SHOW(rmdir("../e")), SHOW(getcwd(bytes, 4096) ? 0 : -1), SHOW(mkdir("f", 0777));
}

CASE(listing) {
  for (int i = 0; i < 1500; i++) sprintf(bytes, "file-%d", i), close(create(bytes, ""));
  mkdir("d", 0777), mkfifo("p", 0666), SHOW(symlink("d", "l"));
  int kinds[16] = {0};
  DIR *directory = opendir(".");
  for (struct dirent *entry; (entry = readdir(directory));) {
    lstat(entry->d_name, &status);
    kinds[entry->d_type] += entry->d_ino == status.st_ino || entry->d_name[0] == '.';
    if (entry->d_type == DT_REG) unlink(entry->d_name);
  }
  SHOW(kinds[DT_REG]), SHOW(kinds[DT_DIR]), SHOW(kinds[DT_LNK]), SHOW(kinds[DT_FIFO]);
  int left = 0;
  for (rewinddir(directory); readdir(directory);) left++;
  SHOW(left), SHOW(getdents64(open(".", 0), bytes, 8)), SHOW(getdents64(create("a", ""), bytes, 99));
  SHOW(read(open(".", 0), bytes, 1)), SHOW(fsync(dirfd(directory)));
}

CASE(contents) {
  int fd = create("a", "0123456789"), appending = open("a", O_WRONLY | O_APPEND), reading = open("a", O_RDONLY);
  SHOW(lseek(fd, 12, SEEK_SET)), SHOW(write(fd, "x", 1)), SHOW(pwrite(appending, "y", 1, 0)), print_file("a");
  SHOW(lseek(fd, -99, SEEK_CUR)), SHOW(lseek(fd, 0, 9)), SHOW(lseek(fd, 99, SEEK_DATA)), SHOW(lseek(fd, 0, SEEK_HOLE));
  SHOW(write(reading, "x", 1)), SHOW(read(appending, bytes, 1)), SHOW(pread(fd, bytes, 1, -1));
  void *volatile bad = BAD;
  SHOW(pread(fd, bad, 1, 0)), SHOW(pread(fd, bad, 1, 99)), SHOW(pwrite(fd, bad, 1, 0));
  SHOW(ftruncate(reading, 1)), SHOW(ftruncate(fd, -1)), SHOW(ftruncate(fd, 4)), SHOW(truncate("a", 6)), print_file("a");
  struct iovec parts[] = {{"ab", 2}, {NULL, 0}, {"cde", 3}}, into[] = {{bytes, 1}, {bytes + 2, 9}};
  SHOW(pwritev(fd, parts, 3, 3)), SHOW(preadv(fd, into, 2, 2)), SHOW(bytes[2]), SHOW(syscall(SYS_writev, fd, parts, 2000));
  SHOW(pwritev2(fd, parts, 1, 0, RWF_DSYNC | RWF_APPEND)), print_file("a");
  SHOW(fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 8192)), SHOW(lseek(fd, 0, SEEK_END)), SHOW(fallocate(fd, 0, 8, 8));
  SHOW(fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 1, 3)), SHOW(fallocate(fd, FALLOC_FL_PUNCH_HOLE, 1, 3));
  SHOW(fallocate(fd, 0, 0, 0)), SHOW(fallocate(reading, 0, 0, 1)), print_file("a");
  SHOW(unlink("a")), SHOW(pread(fd, bytes, 99, 0)), fstat(fd, &status), SHOW(status.st_nlink);
  SHOW(fdatasync(fd)), SHOW(sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE)), SHOW(fsync(open("/dev/null", 0)));
  struct timespec times[] = {{0, UTIME_OMIT}, {1234, 5}};
  SHOW(futimens(fd, times)), fstat(fd, &status), SHOW(status.st_mtim.tv_sec);
  signal(SIGXFSZ, SIG_IGN), setrlimit(RLIMIT_FSIZE, &(struct rlimit){20, 20});
  SHOW(pwrite(fd, bytes, 9, 15)), SHOW(pwrite(fd, bytes, 9, 20));
}

CASE(copies) {
  int from = create("a", "0123456789"), to = open("b", O_RDWR | O_CREAT | O_DSYNC, 0666), ends[2];
  off_t offset = 2, other = 6;
  SHOW(sendfile(to, from, &offset, 3)), SHOW(offset), SHOW(sendfile(to, from, NULL, 2)), SHOW(lseek(from, 0, SEEK_CUR));
  SHOW(copy_file_range(from, &offset, to, &other, 99, 0)), SHOW(offset), SHOW(other), print_file("b");
  SHOW(copy_file_range(from, &offset, to, NULL, 99, 0)), SHOW(copy_file_range(from, NULL, from, NULL, 2, 0));
  SHOW(pipe(ends)), SHOW(sendfile(ends[1], from, NULL, 99)), SHOW(read(ends[0], bytes, 99));
  SHOW(sendfile(ends[0], from, NULL, 1)), SHOW(copy_file_range(from, NULL, ends[1], NULL, 1, 0));
}

CASE(mappings) {
  int fd = create("a", "0123456789"), memory = memfd_create("m", 0);
  char *shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  shared[1] = 'x', SHOW(pwrite(fd, "y", 1, 2)), SHOW(shared[2]), SHOW(pread(fd, shared + 5, 2, 0)), print_file("a");
  SHOW(msync(shared, 4096, MS_SYNC)), SHOW(msync(shared + 1, 1, MS_SYNC)), SHOW(msync(shared, 1, MS_SYNC | MS_ASYNC));
  SHOW(mmap(NULL, 1, PROT_WRITE, MAP_SHARED, open("a", O_RDONLY), 0)), SHOW(mmap(NULL, 1, PROT_READ, MAP_SHARED, open(".", 0), 0));
  close(fd), unlink("a"), shared[3] = 'z', SHOW(msync(shared, 4096, MS_SYNC)), puts(shared);
  SHOW(ftruncate(memory, 4096)), shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
  shared[0] = 1, SHOW(write(memory, memset(bytes, 0, 4096), 4096)), SHOW(shared[0]);
}

static int lock(int fd, int command, short kind, off_t start, off_t length) {
  return fcntl(fd, command, &(struct flock){.l_type = kind, .l_start = start, .l_len = length});
}

static void probe_locks(void) {
  int fd = open("a", O_RDWR);
  for (int start = 0; start < 40; start += 10) {
    struct flock found = {.l_type = F_RDLCK, .l_start = start, .l_len = 10};
    fcntl(fd, F_GETLK, &found);
    printf("%d: %d %ld %ld %d\n", start, found.l_type, found.l_start, found.l_len, found.l_pid == getppid());
  }
  SHOW(lock(fd, F_SETLK, F_WRLCK, 15, 1));
}

CASE(byte_locks) {
  int fd = create("a", ""), other = open("a", O_RDONLY);
  SHOW(lock(fd, F_SETLK, F_WRLCK, 0, 0)), SHOW(lock(fd, F_SETLK, F_RDLCK, 10, 10)), SHOW(lock(fd, F_SETLK, F_UNLCK, 30, -10));
  SHOW(lock(other, F_SETLK, F_WRLCK, 0, 1)), SHOW(lock(fd, F_SETLK, 9, 0, 1)), SHOW(lock(fd, F_SETLK, F_RDLCK, -1, 1));
  SHOW(lock(other, F_OFD_SETLK, F_RDLCK, 0, 1)), SHOW(flock(other, LOCK_EX));
  ending_of(probe_locks), close(other), ending_of(probe_locks);
}

CASE(deadlock) {
  int fd = create("a", ""), ends[2], ending;
  SHOW(pipe(ends)), SHOW(lock(fd, F_SETLK, F_WRLCK, 0, 1));
  if (!fork()) {
    if (lock(fd, F_SETLK, F_WRLCK, 1, 1) || write(ends[1], "", 1) != 1) abort();
    _exit(lock(fd, F_SETLKW, F_WRLCK, 0, 1) && errno == EDEADLK);
  }
  SHOW(read(ends[0], bytes, 1));
  int is_refused = lock(fd, F_SETLKW, F_WRLCK, 1, 1) && errno == EDEADLK;
  close(fd), wait(&ending), SHOW(is_refused + WEXITSTATUS(ending));
}

static void *close_later(void *fd) { return usleep(10000), close(*(int *)fd), NULL; }

CASE(whole_file_locks) {
  int first = create("a", ""), copy = dup(first), second = open("a", O_RDONLY);
  SHOW(flock(first, LOCK_SH)), SHOW(flock(second, LOCK_SH)), SHOW(flock(second, LOCK_EX | LOCK_NB));
  SHOW(flock(first, LOCK_EX | LOCK_NB)), close(first), SHOW(flock(second, LOCK_SH | LOCK_NB)), SHOW(flock(second, 0));
  start(close_later, &copy), SHOW(flock(second, LOCK_EX));
}

CASE(watches) {
  int fd = inotify_init1(IN_NONBLOCK);
  SHOW(inotify_add_watch(fd, ".", IN_CREATE | IN_DELETE | IN_MODIFY | IN_MOVE | IN_CLOSE_WRITE | IN_ATTRIB));
  SHOW(read(fd, bytes, 99)), SHOW(inotify_add_watch(fd, "x", IN_MODIFY)), SHOW(inotify_rm_watch(fd, 7));
  close(open("a", O_CREAT | O_WRONLY, 0666)), SHOW(inotify_add_watch(fd, "a", IN_DELETE_SELF | IN_MOVE_SELF));
  SHOW(truncate("a", 1)), chmod("a", 0600), rename("a", "b"), mkdir("d", 0777), unlink("b"), inotify_rm_watch(fd, 1);
  SHOW(read(fd, bytes, 8));
  struct inotify_event event;
  for (int length = read(fd, bytes, sizeof bytes), at = 0; at < length; at += sizeof event + event.len) {
    memcpy(&event, bytes + at, sizeof event);
    printf("%d %x %d %.*s\n", event.wd, event.mask, event.cookie != 0, event.len, bytes + at + sizeof event);
  }
}

CASE(own_process) {
  int fd = create("a", "text"), ends[2];
  SHOW(unlink("a")), bytes[readlink("/proc/self/fd/3", bytes, 4096)] = 0, puts(strrchr(bytes, '/')), print_file("/dev/fd/3");
  SHOW(fd), SHOW(pipe(ends)), SHOW(write(open("/proc/self/fd/5", O_WRONLY), "pipe", 4)), print_file("/proc/self/fd/4");
  SHOW(write(open("/proc/thread-self/comm", O_WRONLY), "name", 4)), print_file("/proc/self/comm");
  int pid = 0, parent = 0;
  SHOW(fscanf(fopen("/proc/self/stat", "r"), "%d (name) R %d", &pid, &parent)), SHOW(pid == getpid() && parent == getppid());
  SHOW(open("/proc/self/fd/99", O_RDONLY)), SHOW(write(open("/dev/full", O_WRONLY), "", 1));
  SHOW(read(open("/dev/zero", 0), bytes, 99)), SHOW(lseek(open("/dev/null", 0), 5, SEEK_SET));
  dev_t memory = (stat("/dev/shm", &status), status.st_dev);
  stat(".", &status), SHOW(status.st_dev == memory);
}

CASE(preallocated_space_is_a_hole) {
  int fd = creat("file", 0600);
  SHOW(fallocate(fd, 0, 0, 8 << 20)), SHOW(lseek(fd, 0, SEEK_DATA)), SHOW(lseek(fd, 0, SEEK_HOLE));
  SHOW(pwrite(fd, calloc(1, 4096), 4096, 4 << 20)), SHOW(lseek(fd, 0, SEEK_DATA));
}

CASE(direct_read_at_the_end) {
  char *block = aligned_alloc(4096, 4096);
  SHOW(write(creat("file", 0600), "abc", 3));
  // An old tmpfs has no O_DIRECT.
  int fd = open("file", O_RDONLY);
  fcntl(fd, F_SETFL, O_DIRECT), SHOW(read(fd, block, 4096)), SHOW(read(fd, block, 4096));
}

CASE(size_of_the_root) {
  struct statvfs volume;
  SHOW(statvfs("/", &volume)), SHOW(volume.f_bfree < volume.f_blocks);
}
