// Memory that an earlier process has used must look new. Each case runs several times on one host.
#include "cases.h"
#include <fcntl.h>
#include <sys/auxv.h>

#define PAGE 4096
#define WRITABLE (PROT_READ | PROT_WRITE)

static char data[8 * PAGE] __attribute__((aligned(PAGE))) = {[5 * PAGE] = 7};
static char zeros[8 * PAGE];
static __thread int local = 3;
static char early[32];

static char *map(void *place, int pages, int protection, int flags) {
  return mmap(place, pages * PAGE, protection, MAP_ANONYMOUS | flags, -1, 0);
}

static int round_number(void) { return atoi(getenv("ROUND")); }

// Adds up the bytes, and changes them.
static long use(volatile char *bytes, int pages) {
  long sum = 0;
  for (int i = 0; i < pages * PAGE; i++) sum += bytes[i]++;
  return sum;
}

static void before_constructors(int count, char **given, char **variables) {
  (void)variables;
  snprintf(early, sizeof early, "%s", given[count - 1]);
}
__attribute__((used, section(".preinit_array"))) static void *earliest = before_constructors;

CASE(own_arguments_and_ids) {
  printf("%s %s %s\n", early, arguments[2], getenv("ROUND"));
  SHOW(strcmp((char *)getauxval(AT_EXECFN), program_invocation_name));
  pthread_mutex_t lock = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP;
  pthread_mutex_lock(&lock);
  SHOW(lock.__data.__owner == gettid());
}

CASE(new_bytes) {
  char far[40 * PAGE];
  SHOW(use(data, 8) + use(zeros, 8) + local++);
  __asm__ volatile("" : : "r"(far) : "memory");
  SHOW(use(far, 8));
  SHOW(use(sbrk(8 * PAGE), 8));
  SHOW(use(map(NULL, 4 + round_number(), WRITABLE, MAP_PRIVATE), 4));
  SHOW(use(map(NULL, 4, WRITABLE, round_number() % 2 ? MAP_SHARED : MAP_PRIVATE), 4));
  mprotect(data, 8 * PAGE, PROT_READ);
}

CASE(new_constants) {
  static const char constant[PAGE] __attribute__((aligned(PAGE))) = {9};
  mprotect((void *)constant, PAGE, WRITABLE);
  SHOW(use((char *)constant, 1));
  mprotect((void *)constant, PAGE, PROT_READ);
}

static void show_fault(int signal, siginfo_t *information, void *context) {
  (void)signal, (void)context;
  _exit(SHOW(information->si_code));
}

CASE(no_old_mapping) {
  char *place = (char *)0x200000000;
  sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = show_fault, .sa_flags = SA_SIGINFO}, NULL);
  if (round_number() % 2 == 0) map(place, 1, WRITABLE, MAP_PRIVATE | MAP_FIXED);
  if (round_number() == 5) map(place, 1, PROT_NONE, MAP_PRIVATE | MAP_FIXED);
  SHOW(use(place, 1));
}

CASE(moved_and_grown) {
  char *place = (char *)0x200000000;
  if (round_number() % 2 == 0) {
    for (int i = 0; i < 4; i++) use(map(place + 3 * i * PAGE, 2, WRITABLE, MAP_PRIVATE | MAP_FIXED), 2);
    return;
  }
  SHOW(use(map(place, 5, WRITABLE, MAP_PRIVATE | MAP_FIXED), 5));
  if (round_number() == 3) SHOW(use(mremap(place, 5 * PAGE, 8 * PAGE, 0), 8));
  SHOW(use(mremap(place, 5 * PAGE, 7 * PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, place + 9 * PAGE), 7));
}

static char *own, *shared, *of_file;

static void use_all(void) {
  printf("%d %ld %ld %ld %ld\n", own[0], use(own + PAGE, 3), use(shared, 1), use(of_file, 1), use(data, 8));
}

CASE(forks_of_a_changing_parent) {
  int file = memfd_create("file", 0);
  if (ftruncate(file, PAGE)) abort();
  own = map(NULL, 4, WRITABLE, MAP_PRIVATE), shared = map(NULL, 1, WRITABLE, MAP_SHARED);
  of_file = mmap(NULL, PAGE, WRITABLE, MAP_PRIVATE, file, 0);
  for (char i = 1; i < 9; i++) {
    if (i % 2) mprotect(own, PAGE, WRITABLE), own[0] = i, mprotect(own, PAGE, PROT_READ);
    if (i == 4) map(shared, 1, WRITABLE, MAP_SHARED | MAP_FIXED);
    if (i == 6) madvise(own, 4 * PAGE, MADV_DONTNEED);
    own[PAGE + i] = data[i] = i;
    if (pwrite(file, &i, 1, 0) != 1) abort();
    SHOW(ending_of(use_all));
  }
}
