// Programs that depend on the machine around their calls. The first argument names the case.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <unistd.h>

#define CASE(name) if (count == 2 && !strcmp(arguments[1], #name))
enum { MIB = 1 << 20 };

static char *mapped(int fd, long offset) { return mmap(0, MIB, PROT_READ | PROT_WRITE, MAP_SHARED, fd, offset); }

int main(int count, char **arguments) {
  setbuf(stdout, 0);
  CASE(shared_memory) {
    int id = shmget(7, 100, IPC_CREAT | 0600), fd = open("/dev/shm/count", O_RDWR | O_CREAT, 0600);
    struct shmid_ds status;
    char *segment = shmat(id, 0, 0);
    if (ftruncate(fd, MIB)) return 1;
    ++*segment, shmctl(id, IPC_STAT, &status);
    printf("= %d %d, attached %lu\n", *segment, ++mapped(fd, 0)[5000], status.shm_nattch);
  }
  CASE(buffers) {
    static char bytes[4096];
    struct sockaddr_in address = {AF_INET, htons(7000), {inet_addr("10.0.0.1")}, {0}};
    int fd = socket(AF_INET, SOCK_STREAM, 0), sent = 0;
    if (!bind(fd, (void *)&address, sizeof address)) return listen(fd, 1), sleep(1);
    usleep(100000);
    if (connect(fd, (void *)&address, sizeof address)) return 1;
    while (0 < send(fd, bytes, sizeof bytes, MSG_DONTWAIT)) sent += 4;
    printf("= %d KiB\n", sent);
  }
  CASE(failed_sync) {
    int fds[4], other = creat("/data/other", 0600);
    for (int index = 0; index < 4; index++) fds[index] = open("/data/file", O_RDWR | O_CREAT, 0600);
    char *bytes = mapped(fds[2], 0);
    sleep(1);
    if (write(fds[1], "a", 1) != 1) return 1;
    printf("= first %d\n", fsync(fds[0]));
    printf("= its duplicate %d\n", fsync(dup(fds[0])));
    printf("= opened later %d\n", fsync(open("/data/file", O_RDWR)));
    printf("= other file %d\n", fsync(other));
    printf("= second %d\n", fdatasync(fds[1]));
    printf("= second again %d\n", fsync(fds[1]));
    printf("= mapping %d\n", msync(bytes, 1, MS_SYNC));
    printf("= disk %d\n", syncfs(other));
    sleep(15);
    return fsync(fds[3]) ? 3 : 0;
  }
  // The simulator samples the memory until one of its limits ends these two.
  CASE(workers) {
    memset(malloc(30 * MIB), 1, 30 * MIB);
    for (int worker = 0; worker < 8; worker++)
      if (!fork()) pause();
    for (;;) rand();
  }
  CASE(unmapped) {
    int fd = open("/dev/shm/large", O_RDWR | O_CREAT, 0600);
    if (ftruncate(fd, 160 * MIB)) return 1;
    for (long part = 0; part < 160; part++) munmap(memset(mapped(fd, part * MIB), 1, MIB), MIB);
    for (;;) rand();
  }
  CASE(overflow) memset(malloc(8), 0, 7 + count);
}
