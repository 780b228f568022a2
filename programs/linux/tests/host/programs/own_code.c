// Programs that would notice a breakpoint. Each case repeats its work beside a second thread.
#include "cases.h"
#include <dlfcn.h>
#include <fcntl.h>

extern const unsigned char __executable_start[], etext[];
static long counter;

static void *sleep_long(void *unused) { return sleep(6000), unused; }

static void repeat(long (*work)(void)) {
  start(sleep_long, NULL);
  for (int round = 0; round < 20; round++) printf("%lx\n", work()), usleep(1000);
}

__attribute__((noipa)) static long count(void) { return __atomic_add_fetch(&counter, 1, __ATOMIC_SEQ_CST); }

__attribute__((noipa)) static long sum_of(const unsigned char *from, const unsigned char *to) {
  unsigned long sum = count();
  while (from < to) sum = 31 * sum + *from++;
  return sum;
}

static long read_code(void) { return sum_of(__executable_start, etext); }

CASE(reads_its_code) { repeat(read_code); }

static long write_code(void) {
  static unsigned char copy[1 << 16];
  int file = open("/tmp/code", O_RDWR | O_CREAT | O_TRUNC, 0600);
  long length = write(file, __executable_start, etext - __executable_start);
  length = pread(file, copy, length, 0), close(file), unlink("/tmp/code");
  return sum_of(copy, copy + length);
}

CASE(gives_its_code_to_a_call) { repeat(write_code); }

// The table looks like an atomic instruction and a call.
__attribute__((noipa)) static long read_table(void) {
  long value;
  asm volatile("jmp 2f; 1: .byte 0xf0, 0xff, 0x00, 0xff, 0xd0, 0x90, 0x90, 0x90; 2: mov 1b(%%rip), %0" : "=r"(value));
  return value + count();
}

CASE(has_a_table_in_a_function) { repeat(read_table); }

// Without its first byte, the operand of the next instruction looks like an atomic one.
__attribute__((noipa)) static long skip_a_byte(void) {
  long value;
  asm volatile("jmp 1f; .byte 0xb0; 1: movl $0x9000fff0, %%eax" : "=a"(value));
  return value + count();
}

CASE(jumps_into_an_instruction) { repeat(skip_a_byte); }

static void on_trap(int number) { counter += 100 * number, count(); }

static long trap(void) {
  asm volatile("lock incq %0; int3; lock incq %0" : "+m"(counter) : : "memory");
  return raise(SIGTRAP), count();
}

CASE(has_breakpoints_of_its_own) { signal(SIGTRAP, on_trap), repeat(trap); }

extern unsigned char constant[];

__attribute__((noipa)) static long get_constant(void) {
  long value;
  asm volatile("lock incq %1; constant: movl $1, %%eax; lock incq %1" : "=a"(value), "+m"(counter));
  return value;
}

static long change_code(void) {
  void *page = (void *)((long)constant & -4096);
  long before = get_constant();
  if (counter % 3 == 0) {
    mprotect(page, 8192, PROT_READ | PROT_WRITE | PROT_EXEC), constant[1] += 3;
    mprotect(page, 8192, PROT_READ | PROT_EXEC);
  }
  return before << 8 | get_constant();
}

CASE(changes_its_code) { repeat(change_code); }

static void overwrite_code(void) { count(), *(volatile unsigned char *)constant = 0; }

static void run_another_program(void) { count(), execl("/bin/sh", "sh", "-c", "exit 7", NULL); }

static long start_children(void) { return count() + ending_of(overwrite_code) + ending_of(run_another_program); }

CASE(forks_and_executes) { repeat(start_children); }

static long use_a_library(void) {
  void *library = dlopen("libresolv.so.2", RTLD_NOW | RTLD_LOCAL);
  int (*function)(const char *, const char *) = (int (*)(const char *, const char *))dlsym(library, "ns_subdomain");
  long result = count() + function("a.b", "b");
  madvise((void *)((long)function & -4096), 4096, MADV_DONTNEED);
  result += count() + function("b", "a.b");
  return dlclose(library), result;
}

CASE(unloads_a_library) { repeat(use_a_library); }
