//! The table of system calls. A call that is not in it ends the run undecided.

use crate::kernel::Kernel;
use crate::memory::{mapping_calls, segments};
use crate::outcome::{Errno, Outcome, unsupported};
use crate::process::{attributes, creation, ending, execution};
use crate::real::cpu::Registers;
use crate::signals::{frame, signal_calls};
use crate::{clock, futex, io, machine, timers};
use syscalls::Sysno;

/// Each line has a call, its arguments, and the function that performs it. The function's types convert the registers.
///
/// `lacks(ERROR)` stands for a call without which programs are known to work. `succeeds()` stands for a call that has no
/// effect on a host, and `fails(ERROR)` for one that Linux refuses to an ordinary user.
macro_rules! table {
    ($($name:ident($($argument:ident),*) => $($function:ident)::+ $(($($error:ident)?))?,)*) => {
        fn argument_names(call: Sysno) -> &'static [&'static str] {
            match call {
                $(Sysno::$name => &[$(stringify!($argument)),*],)*
                _ => &[],
            }
        }

        #[allow(unused_variables)]
        fn perform(kernel: &mut Kernel, call: Sysno, values: [u64; 6]) -> Outcome {
            match call {
                $(Sysno::$name => {
                    let [$($argument,)* ..] = values;
                    entry!(kernel, $name($($argument),*) => $($function)::+ $(($($error)?))?)
                })*
                _ => Err(unsupported("a system call")),
            }
        }
    };
}

macro_rules! entry {
    ($kernel:ident, $name:ident $arguments:tt => lacks($error:ident)) => {
        Err($kernel.lacks(concat!("`", stringify!($name), "`"), Errno::$error))
    };
    ($kernel:ident, $name:ident $arguments:tt => fails($error:ident)) => {
        Err(Errno::$error.into())
    };
    ($kernel:ident, $name:ident $arguments:tt => succeeds()) => {
        Ok(0)
    };
    ($kernel:ident, $name:ident($($argument:ident),*) => $function:path) => {
        $function($kernel $(, $argument as _)*)
    };
}

table! {
    // Descriptors, files and sockets
    write(fd, buffer, count) => io::write,
    readlink(path) => fails(NOENT),
    newfstatat(at) => fails(NOENT),

    // Memory
    brk(address) => mapping_calls::brk,
    mmap(address, length, protection, flags, fd, offset) => mapping_calls::mmap,
    munmap(address, length) => mapping_calls::munmap,
    mprotect(address, length, protection) => mapping_calls::mprotect,
    mremap(address, length, new_length, flags, new_address) => mapping_calls::mremap,
    madvise(address, length, advice) => mapping_calls::madvise,
    mincore(address, length, vector) => mapping_calls::mincore,
    mlock(address, length) => succeeds(),
    mlock2(address, length, flags) => succeeds(),
    munlock(address, length) => succeeds(),
    mlockall(flags) => succeeds(),
    munlockall() => succeeds(),
    membarrier(command, flags) => machine::membarrier,
    shmget(key, size, flags) => segments::shmget,
    shmat(id, address, flags) => segments::shmat,
    shmdt(address) => segments::shmdt,
    shmctl(id, command, status) => segments::shmctl,
    get_mempolicy() => lacks(NOSYS),
    set_mempolicy() => lacks(NOSYS),
    mbind() => lacks(NOSYS),
    move_pages() => lacks(NOSYS),
    pkey_alloc() => lacks(NOSPC),
    mseal() => lacks(NOSYS),
    map_shadow_stack() => lacks(NOSYS),
    userfaultfd() => fails(PERM),

    // Threads and processes
    clone(flags, stack, parent_tid, child_tid, tls) => creation::clone,
    clone3(arguments, size) => creation::clone3,
    fork() => creation::fork,
    vfork() => creation::vfork,
    execve(path, arguments, environment) => execution::execve,
    execveat(at, path, arguments, environment, flags) => execution::execveat,
    exit(code) => ending::exit,
    exit_group(code) => ending::exit_group,
    wait4(pid, status, options, usage) => ending::wait4,
    waitid(kind, id, information, options, usage) => ending::waitid,
    futex(address, operation, value) => futex::futex,
    set_tid_address(address) => attributes::set_tid_address,
    set_robust_list(head, length) => futex::set_robust_list,
    get_robust_list(tid, head, length) => futex::get_robust_list,
    arch_prctl(operation, address) => attributes::arch_prctl,
    prctl(operation, value) => attributes::prctl,
    personality(persona) => succeeds(),
    getpid() => attributes::getpid,
    gettid() => attributes::gettid,
    getppid() => attributes::getppid,
    getpgrp() => attributes::getpgrp,
    getpgid(pid) => attributes::getpgid,
    setpgid(pid, group) => attributes::setpgid,
    getsid(pid) => attributes::getsid,
    setsid() => attributes::setsid,
    getrlimit(resource, old) => attributes::getrlimit,
    setrlimit(resource, new) => attributes::setrlimit,
    prlimit64(pid, resource, new, old) => attributes::prlimit,
    rseq() => lacks(NOSYS),
    pidfd_open() => lacks(NOSYS),
    pidfd_send_signal() => lacks(NOSYS),
    futex_waitv() => lacks(NOSYS),
    seccomp() => lacks(NOSYS),
    landlock_create_ruleset() => lacks(NOSYS),
    kcmp() => lacks(NOSYS),
    process_vm_readv() => lacks(NOSYS),
    ptrace() => fails(PERM),
    unshare() => fails(PERM),
    setns() => fails(PERM),

    // Scheduling
    sched_yield() => machine::sched_yield,
    sched_getaffinity(pid, size, mask) => machine::sched_getaffinity,
    sched_setaffinity(pid, size, mask) => machine::sched_setaffinity,
    sched_getscheduler(pid) => succeeds(),
    sched_setscheduler(pid, policy) => machine::sched_setscheduler,
    sched_getparam(pid, parameters) => machine::sched_getparam,
    sched_setparam(pid, parameters) => succeeds(),
    sched_get_priority_min(policy) => machine::sched_get_priority_min,
    sched_get_priority_max(policy) => machine::sched_get_priority_max,
    sched_getattr() => lacks(NOSYS),
    sched_setattr() => lacks(NOSYS),
    getpriority(kind, id) => attributes::getpriority,
    setpriority(kind, id, niceness) => attributes::setpriority,
    ioprio_get(kind, id) => succeeds(),
    ioprio_set(kind, id, priority) => succeeds(),
    getcpu(processor, node) => machine::getcpu,

    // Signals
    rt_sigaction(signal, new, old, size) => signal_calls::sigaction,
    rt_sigprocmask(how, new, old, size) => signal_calls::sigprocmask,
    rt_sigpending(set, size) => signal_calls::sigpending,
    rt_sigsuspend(mask, size) => signal_calls::sigsuspend,
    rt_sigtimedwait(set, information, timeout, size) => signal_calls::sigtimedwait,
    rt_sigqueueinfo(pid, signal, information) => signal_calls::sigqueueinfo,
    rt_tgsigqueueinfo(pid, tid, signal, information) => signal_calls::tgsigqueueinfo,
    rt_sigreturn() => frame::sigreturn,
    sigaltstack(new, old) => frame::sigaltstack,
    pause() => signal_calls::pause,
    kill(pid, signal) => signal_calls::kill,
    tkill(tid, signal) => signal_calls::tkill,
    tgkill(pid, tid, signal) => signal_calls::tgkill,

    // Clocks and timers
    clock_gettime(clock, time) => clock::clock_gettime,
    clock_getres(clock, resolution) => clock::clock_getres,
    gettimeofday(time, zone) => clock::gettimeofday,
    time(time) => clock::time,
    times(times) => clock::times,
    getrusage(who, usage) => clock::getrusage,
    nanosleep(duration, left) => clock::nanosleep,
    clock_nanosleep(clock, flags, time, left) => clock::clock_nanosleep,
    alarm(seconds) => timers::alarm,
    getitimer(kind, old) => timers::getitimer,
    setitimer(kind, new, old) => timers::setitimer,
    timer_create(clock, event, id) => timers::timer_create,
    timer_settime(id, flags, new, old) => timers::timer_settime,
    timer_gettime(id, old) => timers::timer_gettime,
    timer_getoverrun(id) => timers::timer_getoverrun,
    timer_delete(id) => timers::timer_delete,
    clock_settime() => fails(PERM),
    settimeofday() => fails(PERM),
    adjtimex() => lacks(PERM),
    clock_adjtime() => lacks(PERM),

    // The machine and its user
    uname(names) => machine::uname,
    sysinfo(information) => machine::sysinfo,
    getrandom(buffer, count, flags) => machine::getrandom,
    getuid() => machine::user,
    geteuid() => machine::user,
    getgid() => machine::user,
    getegid() => machine::user,
    setfsuid(id) => machine::set_file_user,
    setfsgid(id) => machine::set_file_user,
    getresuid(real, effective, saved) => machine::three_users,
    getresgid(real, effective, saved) => machine::three_users,
    setuid(id) => machine::set_user,
    setgid(id) => machine::set_user,
    setreuid(real, effective) => machine::set_two_users,
    setregid(real, effective) => machine::set_two_users,
    setresuid(real, effective, saved) => machine::set_three_users,
    setresgid(real, effective, saved) => machine::set_three_users,
    getgroups(size, groups) => succeeds(),
    setgroups() => fails(PERM),
    capget(header, capabilities) => machine::capget,
    capset() => fails(PERM),
    sethostname() => fails(PERM),
    chroot() => fails(PERM),
    mount() => fails(PERM),
    umount2() => fails(PERM),
    reboot() => fails(PERM),
    syslog() => fails(PERM),
    bpf() => fails(PERM),
    perf_event_open() => fails(ACCESS),
    keyctl() => lacks(NOSYS),
}

/// The bytes of the instruction `syscall`.
pub(crate) const INSTRUCTION_LENGTH: u64 = 2;

/// A system call, as a thread's registers give it.
pub(crate) struct Call {
    pub(crate) number: u64,
    known: Option<Sysno>,
    values: [u64; 6],
}

impl Call {
    pub(crate) fn of(registers: &Registers) -> Self {
        let Registers { rax, rdi, rsi, rdx, r10, r8, r9, .. } = *registers;
        Self { number: rax, known: Sysno::new(rax as u32 as usize), values: [rdi, rsi, rdx, r10, r8, r9] }
    }

    pub(crate) fn name(&self) -> String {
        self.known.map_or_else(|| format!("call {}", self.number as i32), |call| call.name().to_owned())
    }

    /// The names and values of the arguments that the call uses.
    pub(crate) fn arguments(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        self.known.map_or(&[][..], argument_names).iter().copied().zip(self.values)
    }

    pub(crate) fn perform(&self, kernel: &mut Kernel) -> Outcome {
        match self.known {
            Some(call) => perform(kernel, call, self.values),
            // A program that knows a newer Linux than the host's must expect an older one too.
            None => Err(kernel.lacks(&self.name(), Errno::NOSYS)),
        }
    }
}

/// An error as the result of a call.
pub(crate) fn encode(error: Errno) -> u64 {
    -i64::from(error.raw_os_error()) as u64
}

/// The name of the error, if a result is one.
pub(crate) fn error_name(result: u64) -> Option<&'static str> {
    syscalls::Errno::from_ret(result as usize).err()?.name()
}
