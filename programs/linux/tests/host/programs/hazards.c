// Programs whose results on Linux depend on the machine, on chance or on real time.
#include "cases.h"
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <sys/xattr.h>
#include <sys/auxv.h>
#include <sys/random.h>
#include <sys/sem.h>
#include <x86intrin.h>

static volatile int is_set;
static volatile long rounds, depth;

static void *set_later(void *unused) {
  usleep(3000);
  printf("%ld %ld\n", rounds, depth);
  is_set = 1;
  return unused;
}

CASE(spin) {
  start(set_later, NULL);
  while (!is_set) _mm_pause();
  puts("done");
}

// The registers repeat within a round, and only memory tells its parts apart.
CASE(spin_with_state_in_memory) {
  start(set_later, NULL);
  asm volatile("1: incq %0; andq $7, %0; cmpl $0, %1; je 1b" : "+m"(depth) : "m"(is_set));
  printf("%ld\n", depth);
}

CASE(counting_spin) {
  start(set_later, NULL);
  asm volatile("1: lock incq %0; subq $3, %1; cmpl $0, %2; je 1b" : "+m"(rounds), "+m"(depth) : "m"(is_set));
  printf("%ld\n", 3 * rounds + depth);
}

// It would end by itself, if it ran for years.
CASE(spin_that_tests_its_counter) {
  start(set_later, NULL);
  asm volatile("1: lock incq %0; js 2f; cmpl $0, %1; je 1b; 2:" : "+m"(rounds) : "m"(is_set));
}

// It takes many ticks, and ends by itself.
CASE(long_computation) {
  pthread_t thread = start(set_later, NULL);
  asm volatile("1: lock incq %0; cmpq $8000000, %0; jne 1b" : "+m"(rounds));
  pthread_join(thread, NULL);
}

// Its flags are on the stack nearly all the time, below the red zone. A JVM saves them in this way.
CASE(long_computation_that_saves_flags) {
  long left = 20000000, seen = 0;
  asm volatile("subq $128, %%rsp; pushfq; 1: orq (%%rsp), %1; popfq; pushfq; decq %0; jnz 1b; addq $136, %%rsp"
               : "+r"(left), "+r"(seen));
  printf("%lx\n", seen & 0x100);
}

CASE(loads_the_flag_for_stepping) {
  asm volatile("subq $128, %rsp; pushfq; orq $0x100, (%rsp); popfq; nop; addq $128, %rsp");
  puts("goes on");
}

__attribute__((target("rdrnd,rdseed"))) CASE(chance) {
  unsigned long long wide = 0, seed = 0, drawn = 0;
  unsigned narrow = 0;
  if (!_rdrand64_step(&wide) || !_rdrand32_step(&narrow) || !_rdseed64_step(&seed)) abort();
  if (getrandom(&drawn, sizeof drawn, 0) != sizeof drawn) abort();
  printf("%llx\n%x\n%llx\n%llx\n%lx\n", wide, narrow, seed, drawn, *(long *)getauxval(AT_RANDOM));
}

CASE(machine) {
  unsigned processor;
  unsigned long long cycles = __rdtscp(&processor);
  printf("%p %p %p %d %ld %llu %llu %u\n", (void *)&cycles, malloc(1), malloc(1 << 20), getpid(), time(NULL), cycles,
         __rdtsc(), processor);
}

// The bytes of `rdrand eax` as the operand of another instruction.
CASE(bytes_like_rdrand) {
  unsigned constant;
  asm volatile("movl $0x90f0c70f, %0" : "=r"(constant));
  printf("%x\n", constant);
}

static void *print_letters(void *letter) {
  for (int i = 0; i < 20; i++)
    if (write(1, letter, 1) != 1) abort();
  return NULL;
}

CASE(race) {
  pthread_t thread = start(print_letters, "a");
  print_letters("b");
  pthread_join(thread, NULL);
}

__attribute__((noipa)) static void write_through(volatile int *pointer) { *pointer = 1; }

__attribute__((noipa)) static void pass_a_bad_pointer(void) {
  write_through(BAD);
  puts("not reached");
}

CASE(crash) { pass_a_bad_pointer(); }

static void abort_in_handler(int number) { (void)number, abort(); }

CASE(crash_with_handler) {
  signal(SIGSEGV, abort_in_handler);
  pass_a_bad_pointer();
}

CASE(missing_call) { SHOW(syscall(SYS_lookup_dcookie, 0, 0, 0)); }

CASE(call_that_programs_do_without) { SHOW(syscall(SYS_get_mempolicy, 0, 0, 0, 0, 0)); }

// Differs only in an argument of a call.
CASE(silent) { kill(atoi(arguments[2]), 0); }

CASE(family) {
  if (!fork()) setsid(), fork(), pause();
  sleep(1);
  for (;;) rounds++;
}

CASE(clocks) {
  struct timespec wall, monotonic, later;
  for (int i = 0; i < 2; i++) {
    clock_gettime(CLOCK_REALTIME, &wall), clock_gettime(CLOCK_MONOTONIC, &monotonic);
    printf("%ld %ld\n", wall.tv_sec, monotonic.tv_sec);
    later = (struct timespec){wall.tv_sec + 100, 0};
    clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &later, NULL);
  }
}

CASE(differences_with_a_mark) {
  int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_CORK, &on, sizeof on), setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &on, sizeof on);
  SHOW(setxattr(".", "user.colour", "red", 3, 0)), SHOW(posix_openpt(O_RDWR)), fgetc(fopen("/proc/self/statm", "r"));
  mmap(NULL, 5L << 30, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), setrlimit(RLIMIT_CPU, &(struct rlimit){9, 9});
}

CASE(wait_for_a_change_of_the_clock) {
  int timer = timerfd_create(CLOCK_REALTIME, 0);
  timerfd_settime(timer, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &(struct itimerspec){.it_value = {time(NULL) + 99}}, NULL);
  for (int round = 0; round < 2; round++) show("read", read(timer, &(long){0}, 8));
}
