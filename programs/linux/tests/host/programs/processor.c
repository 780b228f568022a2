// Prints what a program can learn about the processor. With arguments, it runs them as on a processor that cannot trap `cpuid`.
#include <asm/prctl.h>
#include <cpuid.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int run_without_trap(char **command) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_arch_prctl, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),
      BPF_JUMP(BPF_JMP | BPF_JEQ, ARCH_SET_CPUID, 0, 1),
      BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | ENODEV),
      BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
  };
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)) return 1;
  if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){6, rules})) return 1;
  return execvp(command[0], command);
}

static long nanoseconds(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000 + time.tv_nsec;
}

int main(int count, char **arguments) {
  if (1 < count) return run_without_trap(arguments + 1);
  unsigned name[13] = {0}, like_cpuid, readings = 1;
  for (int word = 0; word < 12; word += 4) __cpuid(0x80000002 + word / 4, name[word], name[word + 1], name[word + 2], name[word + 3]);
  puts((char *)name);
  printf("haswell %d, avx2 %d, avx512f %d\n", !!__builtin_cpu_is("haswell"), !!__builtin_cpu_supports("avx2"),
         !!__builtin_cpu_supports("avx512f"));
  printf("caches %ld %ld\n", sysconf(_SC_LEVEL1_DCACHE_SIZE), sysconf(_SC_LEVEL3_CACHE_SIZE));
  __asm__ volatile("mov $0x90a20f90, %0" : "=r"(like_cpuid));
  printf("%x\n", like_cpuid);
  for (long began = nanoseconds(); nanoseconds() - began < 10000;) readings++;
  printf("10 us take %u readings\n", readings);
}
