#include "cases.h"
#include <setjmp.h>
#include <sys/time.h>
#include <ucontext.h>

static volatile int handled;
static siginfo_t last;
static int ends[2];

static void remember(int number, siginfo_t *information, void *context) {
  (void)number, (void)context;
  handled++, last = *information;
}

static void handle(int number, void (*handler)(int, siginfo_t *, void *), int flags) {
  sigaction(number, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags}, NULL);
}

static sigset_t mask(int how, int number) {
  sigset_t set;
  sigemptyset(&set), sigaddset(&set, number), sigprocmask(how, &set, NULL);
  return set;
}

static void repeat_alarm(void) { setitimer(ITIMER_REAL, &(struct itimerval){{0, 2000}, {0, 2000}}, NULL); }

CASE(a_handler_learns_the_sender) {
  handle(SIGUSR1, remember, SA_RESETHAND);
  sigqueue(getpid(), SIGUSR1, (union sigval){42});
  SHOW(handled), SHOW(last.si_code == SI_QUEUE), SHOW(last.si_pid == getpid()), SHOW(last.si_int);
  raise(SIGUSR1);
}

CASE(only_real_time_signals_are_queued) {
  int numbers[] = {SIGUSR1, SIGRTMIN};
  for (int i = 0; i < 2; i++) {
    handle(numbers[i], remember, 0);
    sigset_t set = mask(SIG_BLOCK, numbers[i]);
    kill(getpid(), numbers[i]), kill(getpid(), numbers[i]);
    sigpending(&set);
    SHOW(sigismember(&set, numbers[i]));
    mask(SIG_UNBLOCK, numbers[i]);
    SHOW(handled);
  }
}

static void write_at_third(int number, siginfo_t *information, void *context) {
  remember(number, information, context);
  if (handled == 3 && write(ends[1], "a", 1) != 1) abort();
}

CASE(a_handler_interrupts_or_restarts_a_call) {
  char byte;
  struct timespec left;
  if (pipe(ends)) abort();
  handle(SIGALRM, write_at_third, SA_RESTART);
  repeat_alarm();
  SHOW(read(ends[0], &byte, 1));
  SHOW(nanosleep(&(struct timespec){100, 0}, &left)), SHOW(left.tv_sec > 50);
  handle(SIGALRM, remember, 0);
  SHOW(read(ends[0], &byte, 1));
}

CASE(a_mask_for_a_wait_is_restored) {
  sigset_t none, after;
  sigemptyset(&none);
  handle(SIGCHLD, remember, 0), mask(SIG_BLOCK, SIGCHLD);
  if (!fork()) _exit(4);
  SHOW(sigsuspend(&none)), SHOW(last.si_code), SHOW(last.si_status);
  sigprocmask(SIG_BLOCK, NULL, &after);
  SHOW(sigismember(&after, SIGCHLD));
}

CASE(a_blocked_signal_can_be_awaited) {
  sigset_t set = mask(SIG_BLOCK, SIGUSR2);
  SHOW(sigtimedwait(&set, NULL, &(struct timespec){0, 1000}));
  timer_t timer;
  timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = SIGUSR2, .sigev_value = {7}}, &timer);
  timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 1000000}}, NULL);
  SHOW(sigwaitinfo(&set, &last)), SHOW(last.si_code == SI_TIMER), SHOW(last.si_int);
  SHOW(timer_delete(timer)), SHOW(timer_delete(timer));
}

static void *await_handler(void *unused) {
  sigset_t none;
  sigemptyset(&none);
  SHOW(sigsuspend(&none));
  return unused;
}

CASE(a_signal_goes_to_a_thread_that_does_not_block_it) {
  handle(SIGUSR1, remember, 0), mask(SIG_BLOCK, SIGUSR1);
  pthread_t thread = start(await_handler, NULL);
  kill(getpid(), SIGUSR1), pthread_join(thread, NULL);
  SHOW(handled);
}

static void skip_instruction(int number, siginfo_t *information, void *context) {
  remember(number, information, context);
  greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
  registers[REG_RIP] += 2, registers[REG_RAX] = 5;
  asm volatile("xorps %%xmm3, %%xmm3" ::: "xmm3");
}

CASE(a_handler_changes_the_registers_and_keeps_the_floats) {
  handle(SIGSEGV, skip_instruction, 0), handle(SIGILL, skip_instruction, 0);
  long value = 16, kept;
  asm volatile("movq %0, %%xmm3; movl (%0), %k0; movq %%xmm3, %1" : "+a"(value), "=r"(kept)::"xmm3", "memory");
  SHOW(value), SHOW(kept), SHOW(last.si_addr), SHOW(last.si_code);
  asm volatile("ud2" ::: "rax", "memory");
  SHOW(last.si_signo);
}

static sigjmp_buf escape;

static void leave_overflow(int number, siginfo_t *information, void *context) {
  remember(number, information, context);
  stack_t stack;
  sigaltstack(NULL, &stack);
  SHOW(stack.ss_flags), SHOW(sigaltstack(&stack, NULL));
  siglongjmp(escape, 1);
}

static void overflow(void) { asm volatile("1: call 1b"); }

static void *overflow_twice(void *unused) {
  SHOW(sigaltstack(&(stack_t){.ss_sp = malloc(100), .ss_size = 100}, NULL));
  handle(SIGSEGV, leave_overflow, SA_ONSTACK);
  SHOW(ending_of(overflow));
  sigaltstack(&(stack_t){.ss_sp = malloc(1 << 17), .ss_size = 1 << 17}, NULL);
  if (!sigsetjmp(escape, 1)) overflow();
  SHOW(handled);
  return unused;
}

CASE(only_an_alternate_stack_survives_an_overflow) { pthread_join(start(overflow_twice, NULL), NULL); }

CASE(signal_calls_check_their_arguments) {
  SHOW(sigaction(SIGKILL, &(struct sigaction){.sa_handler = SIG_IGN}, NULL));
  SHOW(syscall(SYS_rt_sigaction, 65, NULL, NULL, 8));
  SHOW(syscall(SYS_rt_sigaction, SIGUSR1, BAD, NULL, 8));
  SHOW(syscall(SYS_rt_sigprocmask, 9, &(long){0}, NULL, 8));
  SHOW(syscall(SYS_rt_sigprocmask, SIG_BLOCK, NULL, NULL, 4));
  SHOW(kill(getpid(), 99));
  SHOW(syscall(SYS_tgkill, getpid(), -1, SIGUSR1));
}

static long read_clock(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return time.tv_sec * 1000000000 + time.tv_nsec;
}

CASE(clocks_agree_and_sleeps_last) {
  clockid_t clocks[] = {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME};
  for (int i = 0; i < 3; i++) {
    long end = read_clock(clocks[i]) + 2000000;
    struct timespec time = {end / 1000000000, end % 1000000000};
    SHOW(clock_nanosleep(clocks[i], TIMER_ABSTIME, &time, NULL));
    syscall(SYS_clock_gettime, clocks[i], &time);
    long by_call = time.tv_sec * 1000000000 + time.tv_nsec;
    SHOW(end <= by_call && by_call <= read_clock(clocks[i]));
  }
  struct timeval day;
  long before = read_clock(CLOCK_REALTIME) / 1000;
  gettimeofday(&day, NULL);
  long micros = day.tv_sec * 1000000 + day.tv_usec;
  SHOW(before <= micros && micros <= read_clock(CLOCK_REALTIME) / 1000);
  SHOW(labs(time(NULL) - day.tv_sec) < 100);
  for (long end = read_clock(CLOCK_MONOTONIC) + 3000000; read_clock(CLOCK_MONOTONIC) < end;) continue;
  for (long end = read_clock(CLOCK_THREAD_CPUTIME_ID) + 100000; read_clock(CLOCK_THREAD_CPUTIME_ID) < end;) continue;
  SHOW(clock_gettime(99, &(struct timespec){0}));
  SHOW(nanosleep(&(struct timespec){0, 1000000000}, NULL));
  SHOW(alarm(1000)), SHOW(alarm(0) > 900);
}

// Makes a call with these flags of the processor, and returns those of them that are still set.
static long write_with_flags(long flags) {
  long result = SYS_write, left;
  __asm__ volatile("sub $128, %%rsp; pushfq; or %[flags], (%%rsp); popfq; syscall;"
                   "pushfq; mov (%%rsp), %[left]; andq $~0x44000, (%%rsp); popfq; add $128, %%rsp"
                   : "+a"(result), [left] "=&r"(left)
                   : [flags] "r"(flags), "D"(1), "S"("odd in length\n"), "d"(14)
                   : "rcx", "r11", "memory", "cc");
  return left & flags;
}

CASE(flags_of_the_program_do_not_reach_the_kernel) {
  enum { NESTED_TASK = 0x4000, ALIGNMENT_CHECK = 0x40000 };
  SHOW(write_with_flags(ALIGNMENT_CHECK));
  write_with_flags(NESTED_TASK);
}

static volatile int last_signal;

static void note_signal(int signal) { last_signal = signal; }

CASE(timers_of_cpu_time) {
  struct itimerval setting = {.it_value = {0, 20000}};
  signal(SIGVTALRM, note_signal), signal(SIGPROF, note_signal), signal(SIGALRM, note_signal);
  setitimer(ITIMER_VIRTUAL, &setting, NULL);
  while (!last_signal);
  SHOW(last_signal), last_signal = 0, setitimer(ITIMER_PROF, &setting, NULL);
  while (!last_signal) getitimer(ITIMER_PROF, &setting);
  timer_t timer;
  SHOW(last_signal), last_signal = 0, timer_create(CLOCK_THREAD_CPUTIME_ID, NULL, &timer);
  timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 100000}}, NULL);
  while (!last_signal) getppid();
  SHOW(last_signal);
}
