#include "cases.h"
#include <sched.h>
#include <spawn.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>

static int changed;
static void change_and_exit(void) { changed = 1, _exit(3); }
static void terminate(void) { raise(SIGTERM); }

CASE(a_fork_has_its_own_memory_and_a_status) {
  SHOW(ending_of(change_and_exit));
  SHOW(changed);
  SHOW(ending_of(terminate));
  SHOW(wait(NULL));
}

CASE(vfork_shares_the_memory_and_holds_the_parent) {
  if (!vfork()) usleep(2000), change_and_exit();
  SHOW(changed);
}

CASE(print_arguments) {
  for (char **argument = arguments + 1; *argument; argument++) puts(*argument);
  SHOW(getenv("GIVEN") != NULL);
  struct sigaction action;
  sigaction(SIGUSR1, NULL, &action);
  SHOW(action.sa_handler);
  sigaction(SIGUSR2, NULL, &action);
  SHOW(action.sa_handler);
}

static void *run_again(void *unused) {
  execve(arguments[0], (char *[]){"other", "print_arguments", "", "a b", NULL}, (char *[]){"GIVEN=", NULL});
  return unused;
}

CASE(exec_in_a_thread_keeps_only_ignored_signals) {
  signal(SIGUSR1, SIG_IGN), signal(SIGUSR2, exit);
  start(run_again, NULL);
  pause();
}

CASE(a_failed_exec_returns) {
  char *none[] = {"name", NULL}, *large = memset(calloc(200000, 1), 'a', 199999);
  SHOW(execve("/no/such/file", none, NULL));
  SHOW(execve("/usr", none, NULL));
  SHOW(execve("", none, NULL));
  SHOW(syscall(SYS_execve, BAD, none, NULL));
  SHOW(syscall(SYS_execve, arguments[0], BAD, NULL));
  SHOW(execve(arguments[0], (char *[]){large, NULL}, NULL));
  pid_t child;
  SHOW(posix_spawn(&child, "/no/such/file", NULL, NULL, none, NULL));
}

CASE(a_shell_runs_many_programs) {
  SHOW(system("for i in 1 2 3 4 5 6; do /bin/true & done; wait; /bin/echo a | /bin/cat; exit 5"));
}

CASE(waiting_has_options) {
  int status, child = fork();
  if (!child) pause();
  SHOW(waitpid(child, &status, WNOHANG));
  SHOW(waitpid(child, &status, 0x1000));
  SHOW(waitpid(getpid(), &status, 0));
  SHOW(kill(child, SIGKILL));
  siginfo_t information;
  SHOW(waitid(P_PID, child, &information, WEXITED | WNOWAIT));
  SHOW(information.si_pid == child), SHOW(information.si_code), SHOW(information.si_status);
  SHOW(kill(child, 0));
  SHOW(waitpid(-1, &status, 0) == child);
  SHOW(kill(child, 0));
}

CASE(ignored_children_vanish) {
  signal(SIGCHLD, SIG_IGN);
  if (!fork()) _exit(0);
  SHOW(wait(NULL));
}

static void lead_a_session(void) {
  SHOW(setsid() == getpid());
  SHOW(setsid());
  SHOW(setpgid(0, 0));
  SHOW(getsid(0) == getpgrp());
  int status, child = fork();
  if (!child) pause();
  SHOW(setpgid(child, child));
  SHOW(kill(-child, SIGTERM));
  wait(&status);
  SHOW(status);
}

CASE(sessions_and_groups) { SHOW(ending_of(lead_a_session)); }

CASE(an_orphan_gets_its_signal) {
  int ends[2], ready[2];
  char byte;
  if (pipe(ends) || pipe(ready)) abort();
  if (!fork()) {
    if (!fork()) prctl(PR_SET_PDEATHSIG, SIGKILL), close(ready[1]), pause();
    close(ready[1]);
    _exit(read(ready[0], &byte, 1));
  }
  close(ends[1]), close(ready[1]);
  SHOW(read(ends[0], &byte, 1));
}

CASE(limits_are_kept) {
  struct rlimit limit = {100, 200};
  SHOW(setrlimit(RLIMIT_NOFILE, &limit));
  SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){300, 200}));
  SHOW(getrlimit(RLIMIT_NOFILE, &limit)), SHOW(limit.rlim_cur), SHOW(limit.rlim_max);
  SHOW(getrlimit(99, &limit));
  SHOW(syscall(SYS_getrlimit, RLIMIT_NOFILE, BAD));
  SHOW(syscall(SYS_uname, BAD));
  SHOW(syscall(SYS_getrandom, BAD, 8, 0));
  SHOW(syscall(9999));
}

static void leave_two_orphans(void) {
  int parent = getpid(), ended = fork();
  if (!ended) _exit(3);
  waitid(P_PID, ended, &(siginfo_t){0}, WEXITED | WNOWAIT);
  if (fork()) return;
  while (getppid() == parent) usleep(1000);
  _exit(4);
}

CASE(subreaper) {
  int value, sum = 0;
  SHOW(prctl(PR_SET_CHILD_SUBREAPER, 1)), SHOW(prctl(PR_GET_CHILD_SUBREAPER, &value) ?: value), SHOW(ending_of(leave_two_orphans));
  while (wait(&value) > 0) sum += WEXITSTATUS(value);
  SHOW(sum);
}

static int chosen_processor;

static void show_affinity(void) {
  cpu_set_t set;
  sched_getaffinity(0, sizeof set, &set), SHOW(CPU_COUNT(&set)), SHOW(sched_getcpu() == chosen_processor);
}

CASE(affinity_and_policy) {
  cpu_set_t set;
  sched_getaffinity(0, sizeof set, &set);
  for (int i = 0; i < CPU_SETSIZE; i++)
    if (CPU_ISSET(i, &set)) chosen_processor = i;
  CPU_ZERO(&set);
  SHOW(sched_setaffinity(0, sizeof set, &set)), CPU_SET(chosen_processor, &set), SHOW(sched_setaffinity(-1, sizeof set, &set));
  SHOW(sched_setaffinity(0, sizeof set, &set)), show_affinity(), ending_of(show_affinity);
  SHOW(sched_getscheduler(-1)), SHOW(sched_getscheduler(1 << 30)), SHOW(sched_setparam(0, &(struct sched_param){1}));
  SHOW(sched_setscheduler(0, SCHED_IDLE, &(struct sched_param){0})), SHOW(sched_getscheduler(0));
}

static void show_personality(void) { SHOW(personality(0xffffffff)); }

CASE(personality_is_read_back_and_inherited) {
  personality(PER_LINUX), show_personality();
  SHOW(personality(ADDR_NO_RANDOMIZE)), show_personality(), ending_of(show_personality);
}

CASE(settings_are_read_back) {
  SHOW(prctl(PR_GET_KEEPCAPS)), SHOW(prctl(PR_SET_KEEPCAPS, 2)), prctl(PR_SET_KEEPCAPS, 1), SHOW(prctl(PR_GET_KEEPCAPS));
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), SHOW(prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0));
  prctl(PR_SET_TIMERSLACK, 7), SHOW(prctl(PR_GET_TIMERSLACK)), prctl(PR_SET_DUMPABLE, 0), SHOW(prctl(PR_GET_DUMPABLE));
}

CASE(limit_of_processes) { become_user(), setrlimit(RLIMIT_NPROC, &(struct rlimit){1, 1}), SHOW(fork()); }

CASE(signals_in_the_status) {
  char line[999], name[9];
  unsigned long set, three = 1 << (SIGUSR1 - 1) | 1 << (SIGUSR2 - 1) | 1 << (SIGTERM - 1);
  sigset_t blocked;
  sigemptyset(&blocked), sigaddset(&blocked, SIGTERM), sigprocmask(SIG_SETMASK, &blocked, NULL);
  signal(SIGUSR1, SIG_IGN), signal(SIGUSR2, _exit), raise(SIGTERM);
  for (FILE *file = fopen("/proc/self/status", "r"); fgets(line, sizeof line, file);)
    if (sscanf(line, "Sig%3[^Q]: %lx", name, &set) == 2) printf("%s %lx\n", name, set & three);
}
