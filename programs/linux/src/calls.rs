//! Maps each system call to its implementation. A call that isn't in the table ends the run as undecided.

use crate::io::calls::{
    control, extended_attributes, locking, metadata, names, older, opening, polling, space, transfers,
};
use crate::io::endpoints::{devices, epoll, eventfd, inotify, signalfd, timerfd};
use crate::io::sockets::{message_calls, option_calls, setup_calls};
use crate::kernel::Kernel;
use crate::machine;
use crate::memory::{mapping_calls, segments};
use crate::outcome::{Errno, Outcome, Stop, unsupported};
use crate::process::futex;
use crate::process::{attributes, creation, ending, execution, scheduling};
use crate::real::cpu::Registers;
use crate::real::voidstar::MESSAGE_CALL;
use crate::signals::{frame, signal_calls};
use crate::time::{clock, timers};
use crate::users::{capability_calls, id_calls};
use syscalls::Sysno;

/// Each line has a call, its arguments, and the function that performs it. The function's types convert the registers.
///
/// `lacks(ERROR)` stands for a call without which programs are known to work. `succeeds()` stands for a call that has no
/// effect on a host, and `fails(ERROR)` for one that Linux refuses to an ordinary user, and to root in a container.
///
/// `#[partly(FEATURE, WHAT_HAPPENS)]` says that a call is only partly supported. The list in `README.md` is generated
/// from these attributes.
macro_rules! table {
    ($($(#[partly($feature:literal, $effect:literal)])* $name:ident($($argument:ident),*) => $($function:ident)::+ $(($($error:ident)?))?,)*) => {
        /// A call, one of its features, and what happens with that on a host.
        #[cfg(test)]
        const PARTLY_SUPPORTED: &[[&str; 3]] = &[$($([stringify!($name), $feature, $effect],)*)*];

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
                _ => Err(missing(kernel, call.id().into(), call.name())),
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
    // Descriptors
    open(path, flags, mode) => older::open,
    #[partly("`O_TMPFILE` on the disk, pseudo-terminals", "The call fails, as it would on a kernel without it.")]
    openat(at, path, flags, mode) => opening::openat,
    creat(path, mode) => older::creat,
    memfd_create(name, flags) => opening::memfd_create,
    pipe(numbers) => older::pipe,
    pipe2(numbers, flags) => opening::pipe2,
    close(fd) => opening::close,
    close_range(first, last, flags) => opening::close_range,
    dup(fd) => opening::dup,
    dup2(fd, new_fd) => opening::dup2,
    dup3(fd, new_fd, flags) => opening::dup3,
    #[partly("leases, `F_NOTIFY`", "The run ends undecided.")]
    #[partly("seals", "The call fails, as it would on a kernel without it.")]
    fcntl(fd, command, argument) => control::fcntl,
    #[partly("`SIOCOUTQ`", "It counts only the bytes beyond the 128 KiB that a peer buffers. `SO_LINGER` waits for the same bytes.")]
    ioctl(fd, command, argument) => control::ioctl,
    flock(fd, operation) => locking::flock,
    openat2() => lacks(NOSYS),
    name_to_handle_at() => lacks(OPNOTSUPP),

    // Reading and writing
    read(fd, buffer, count) => transfers::read,
    write(fd, buffer, count) => transfers::write,
    pread64(fd, buffer, count, offset) => transfers::pread,
    pwrite64(fd, buffer, count, offset) => transfers::pwrite,
    readv(fd, parts, count) => transfers::readv,
    writev(fd, parts, count) => transfers::writev,
    preadv(fd, parts, count, offset) => transfers::preadv,
    pwritev(fd, parts, count, offset) => transfers::pwritev,
    preadv2(fd, parts, count, offset, high, flags) => transfers::preadv2,
    pwritev2(fd, parts, count, offset, high, flags) => transfers::pwritev2,
    sendfile(to, from, offset, count) => transfers::sendfile,
    copy_file_range(from, from_offset, to, to_offset, count, flags) => transfers::copy_file_range,
    lseek(fd, offset, whence) => transfers::lseek,
    getdents64(fd, buffer, count) => transfers::getdents64,
    splice() => lacks(INVAL),
    io_setup() => lacks(NOSYS),
    io_uring_setup() => lacks(NOSYS),
    io_uring_enter() => lacks(NOSYS),
    io_uring_register() => lacks(NOSYS),

    // Sizes and syncs
    truncate(path, size) => space::truncate,
    ftruncate(fd, size) => space::ftruncate,
    #[partly("collapsing or inserting a range", "The call fails, as it would on a kernel without it.")]
    fallocate(fd, mode, offset, length) => space::fallocate,
    fsync(fd) => space::fsync,
    fdatasync(fd) => space::fdatasync,
    syncfs(fd) => space::syncfs,
    sync() => space::sync,
    msync(address, length, flags) => space::msync,
    sync_file_range(fd, offset, length, flags) => space::sync_file_range,
    fadvise64(fd, offset, length, advice) => space::fadvise,
    readahead(fd) => space::readahead,

    // Names
    mkdir(path, mode) => older::mkdir,
    mkdirat(at, path, mode) => names::mkdirat,
    mknod(path, mode) => older::mknod,
    mknodat(at, path, mode) => names::mknodat,
    symlink(target_path, path) => older::symlink,
    symlinkat(target_path, at, path) => names::symlinkat,
    link(path, new_path) => older::link,
    linkat(at, path, new_at, new_path, flags) => names::linkat,
    unlink(path) => older::unlink,
    rmdir(path) => older::rmdir,
    unlinkat(at, path, flags) => names::unlinkat,
    rename(path, new_path) => older::rename,
    renameat(at, path, new_at, new_path) => older::renameat,
    #[partly("`RENAME_EXCHANGE`", "The call fails, as it would on a kernel without it.")]
    renameat2(at, path, new_at, new_path, flags) => names::renameat2,
    readlink(path, buffer, count) => older::readlink,
    readlinkat(at, path, buffer, count) => names::readlinkat,
    chdir(path) => names::chdir,
    fchdir(fd) => names::fchdir,
    getcwd(buffer, count) => names::getcwd,
    umask(mask) => names::umask,

    // Attributes of files
    stat(path, status) => older::stat,
    lstat(path, status) => older::lstat,
    fstat(fd, status) => metadata::fstat,
    newfstatat(at, path, status, flags) => metadata::fstatat,
    statx(at, path, flags, mask, status) => metadata::statx,
    statfs(path, status) => metadata::statfs,
    fstatfs(fd, status) => metadata::fstatfs,
    access(path, access) => older::access,
    faccessat(at, path, access) => older::faccessat,
    faccessat2(at, path, access, flags) => metadata::faccessat2,
    chmod(path, mode) => older::chmod,
    fchmod(fd, mode) => metadata::fchmod,
    fchmodat(at, path, mode) => older::fchmodat,
    fchmodat2(at, path, mode, flags) => metadata::fchmodat2,
    chown(path, user, group) => older::chown,
    lchown(path, user, group) => older::lchown,
    fchown(fd, user, group) => metadata::fchown,
    fchownat(at, path, user, group, flags) => metadata::fchownat,
    utime(path, times) => metadata::utime,
    utimes(path, times) => older::utimes,
    futimesat(at, path, times) => metadata::futimesat,
    utimensat(at, path, times, flags) => metadata::utimensat,
    getxattr(path) => extended_attributes::find,
    lgetxattr(path) => extended_attributes::find_of_link,
    fgetxattr(fd) => extended_attributes::find_of_open,
    listxattr(path) => extended_attributes::list,
    llistxattr(path) => extended_attributes::list_of_link,
    flistxattr(fd) => extended_attributes::list_of_open,
    #[partly("extended attributes, access control lists", "The call fails, as it would on a kernel without it.")]
    setxattr(path, name) => extended_attributes::set,
    lsetxattr(path, name) => extended_attributes::set,
    fsetxattr(fd, name) => extended_attributes::set,
    removexattr(path) => extended_attributes::find,
    lremovexattr(path) => extended_attributes::find_of_link,
    fremovexattr(fd) => extended_attributes::find_of_open,

    // Waiting for descriptors
    poll(entries, count, timeout) => polling::poll,
    ppoll(entries, count, timeout, mask, size) => polling::ppoll,
    select(limit, reading, writing, urgent, timeout) => polling::select,
    pselect6(limit, reading, writing, urgent, timeout, mask) => polling::pselect,
    epoll_create(size) => epoll::epoll_create,
    epoll_create1(flags) => epoll::epoll_create1,
    epoll_ctl(instance, operation, fd, event) => epoll::epoll_ctl,
    epoll_wait(instance, events, count, timeout) => epoll::epoll_wait,
    epoll_pwait(instance, events, count, timeout, mask, size) => epoll::epoll_pwait,
    epoll_pwait2(instance, events, count, timeout, mask, size) => epoll::epoll_pwait2,
    eventfd(value) => eventfd::eventfd,
    eventfd2(value, flags) => eventfd::eventfd2,
    timerfd_create(clock, flags) => timerfd::timerfd_create,
    timerfd_settime(fd, flags, new, old) => timerfd::timerfd_settime,
    timerfd_gettime(fd, old) => timerfd::timerfd_gettime,
    signalfd(fd, set, size) => signalfd::signalfd,
    signalfd4(fd, set, size, flags) => signalfd::signalfd4,
    inotify_init() => inotify::inotify_init,
    inotify_init1(flags) => inotify::inotify_init1,
    inotify_add_watch(fd, path, mask) => inotify::inotify_add_watch,
    inotify_rm_watch(fd, watch) => inotify::inotify_rm_watch,

    // Sockets
    socket(family, kind, protocol) => setup_calls::socket,
    socketpair(family, kind, protocol, numbers) => setup_calls::socketpair,
    bind(fd, address, length) => setup_calls::bind,
    listen(fd, backlog) => setup_calls::listen,
    accept(fd, address, length) => setup_calls::accept,
    accept4(fd, address, length, flags) => setup_calls::accept4,
    connect(fd, address, length) => setup_calls::connect,
    shutdown(fd, how) => setup_calls::shutdown,
    getsockname(fd, address, length) => setup_calls::getsockname,
    getpeername(fd, address, length) => setup_calls::getpeername,
    #[partly("`TCP_CORK`, `TCP_DEFER_ACCEPT`, `TCP_NOTSENT_LOWAT`", "They hold nothing back.")]
    #[partly("`SO_RCVLOWAT`", "It is at most 64 KiB.")]
    #[partly("multicast", "The call fails, as it would on a host without an interface for it.")]
    setsockopt(fd, level, name, value, length) => option_calls::setsockopt,
    #[partly("`TCP_INFO`", "It reports the state, the segment size and a congestion window of 10. Times and counters are 0.")]
    getsockopt(fd, level, name, value, length) => option_calls::getsockopt,
    #[partly("multicast, broadcast", "The call fails, as it would on a host without a route for it.")]
    #[partly("urgent data", "The run ends undecided.")]
    #[partly("TCP Fast Open", "The call fails, as it would on a kernel without it.")]
    sendto(fd, buffer, count, flags, address, length) => message_calls::sendto,
    sendmsg(fd, message, flags) => message_calls::sendmsg,
    sendmmsg(fd, messages, count, flags) => message_calls::sendmmsg,
    recvfrom(fd, buffer, count, flags, address, length) => message_calls::recvfrom,
    recvmsg(fd, message, flags) => message_calls::recvmsg,
    recvmmsg(fd, messages, count, flags) => message_calls::recvmmsg,

    // Memory
    brk(address) => mapping_calls::brk,
    #[partly("an allocation beyond the machine's 4 GiB", "It succeeds.")]
    mmap(address, length, protection, flags, fd, offset) => mapping_calls::mmap,
    munmap(address, length) => mapping_calls::munmap,
    mprotect(address, length, protection) => mapping_calls::mprotect,
    mremap(address, length, new_length, flags, new_address) => mapping_calls::mremap,
    madvise(address, length, advice) => mapping_calls::madvise,
    mincore(address, length, vector) => mapping_calls::mincore,
    mlock(address, length) => mapping_calls::mlock,
    mlock2(address, length) => mapping_calls::mlock,
    munlock(address, length) => mapping_calls::mlock,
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
    migrate_pages() => lacks(NOSYS),
    pkey_alloc() => lacks(NOSPC),
    userfaultfd() => fails(PERM),

    // Threads and processes
    clone(flags, stack, parent_tid, child_tid, tls) => creation::clone,
    clone3() => fails(NOSYS),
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
    personality(persona) => attributes::personality,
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
    #[partly("`RLIMIT_CPU`, `RLIMIT_DATA`, `RLIMIT_MEMLOCK`, `RLIMIT_SIGPENDING`", "They are not enforced.")]
    prlimit64(pid, resource, new, old) => attributes::prlimit,
    // The C library tries `rseq` and `clone3` in every program and needs neither, so they aren't marked as lacking.
    rseq() => fails(NOSYS),
    pidfd_open() => lacks(NOSYS),
    pidfd_send_signal() => lacks(NOSYS),
    seccomp() => lacks(NOSYS),
    pidfd_getfd() => lacks(NOSYS),
    kcmp() => lacks(NOSYS),
    process_vm_readv() => lacks(NOSYS),
    ptrace() => fails(PERM),
    unshare() => fails(PERM),
    setns() => fails(PERM),

    // Scheduling
    sched_yield() => scheduling::sched_yield,
    sched_getaffinity(pid, size, mask) => scheduling::sched_getaffinity,
    sched_setaffinity(pid, size, mask) => scheduling::sched_setaffinity,
    sched_getscheduler(pid) => scheduling::sched_getscheduler,
    sched_setscheduler(pid, policy, parameters) => scheduling::sched_setscheduler,
    sched_getparam(pid, parameters) => scheduling::sched_getparam,
    sched_setparam(pid, parameters) => scheduling::sched_setparam,
    sched_rr_get_interval(pid, interval) => scheduling::sched_rr_get_interval,
    sched_get_priority_min(policy) => scheduling::sched_get_priority_min,
    sched_get_priority_max(policy) => scheduling::sched_get_priority_max,
    sched_getattr() => lacks(NOSYS),
    sched_setattr() => lacks(NOSYS),
    getpriority(kind, id) => attributes::getpriority,
    setpriority(kind, id, niceness) => attributes::setpriority,
    ioprio_get(kind, id) => succeeds(),
    ioprio_set(kind, id, priority) => succeeds(),
    getcpu(processor, node) => scheduling::getcpu,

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
    #[partly("a timer of CPU time", "It counts system calls, clock reads and spin loops, but not computation. Each read counts as 1 ms.")]
    timer_create(clock, event, id) => timers::timer_create,
    timer_settime(id, flags, new, old) => timers::timer_settime,
    timer_gettime(id, old) => timers::timer_gettime,
    timer_getoverrun(id) => timers::timer_getoverrun,
    timer_delete(id) => timers::timer_delete,
    clock_settime() => fails(PERM),
    settimeofday() => fails(PERM),
    adjtimex() => lacks(PERM),
    clock_adjtime() => lacks(PERM),

    // The machine and its users
    uname(names) => machine::uname,
    sysinfo(information) => machine::sysinfo,
    getrandom(buffer, count, flags) => machine::getrandom,
    getuid() => id_calls::getuid,
    geteuid() => id_calls::geteuid,
    getgid() => id_calls::getgid,
    getegid() => id_calls::getegid,
    setfsuid(id) => id_calls::setfsuid,
    setfsgid(id) => id_calls::setfsgid,
    getresuid(real, effective, saved) => id_calls::getresuid,
    getresgid(real, effective, saved) => id_calls::getresgid,
    setuid(id) => id_calls::setuid,
    setgid(id) => id_calls::setgid,
    setreuid(real, effective) => id_calls::setreuid,
    setregid(real, effective) => id_calls::setregid,
    setresuid(real, effective, saved) => id_calls::setresuid,
    setresgid(real, effective, saved) => id_calls::setresgid,
    getgroups(size, groups) => id_calls::getgroups,
    setgroups(size, groups) => id_calls::setgroups,
    capget(header, capabilities) => capability_calls::capget,
    capset(header, capabilities) => capability_calls::capset,
    sethostname() => fails(PERM),
    chroot(path) => names::chroot,
    mount() => fails(PERM),
    umount2() => fails(PERM),
    reboot() => fails(PERM),
    syslog() => fails(PERM),
    bpf() => fails(PERM),
    perf_event_open() => fails(ACCESS),
    add_key() => lacks(NOSYS),
    request_key() => lacks(NOSYS),
    keyctl() => lacks(NOSYS),
}

/// The length of the `syscall` instruction, in bytes.
pub(crate) const INSTRUCTION_LENGTH: u64 = 2;

/// A system call, decoded from a thread's registers.
pub(crate) struct SystemCall {
    pub(crate) number: u64,
    known: Option<Sysno>,
    values: [u64; 6],
}

impl SystemCall {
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
            None if self.number == MESSAGE_CALL => {
                devices::sdk_message(kernel, self.values[0], self.values[1] as usize)
            }
            None => Err(missing(kernel, (self.number as u32).into(), &self.name())),
        }
    }
}

/// Handles a call that isn't in the table.
fn missing(kernel: &mut Kernel, number: i64, name: &str) -> Stop {
    // The Linux version that the host claims to be doesn't have the newer calls either.
    if libc::SYS_process_madvise < number {
        return kernel.lacks(&format!("`{name}`"), Errno::NOSYS);
    }
    unsupported("a missing system call")
}

/// Encodes an error as the return value of a system call.
pub(crate) fn encode(error: Errno) -> u64 {
    -i64::from(error.raw_os_error()) as u64
}

/// The name of the error that a return value encodes, or `None` if the call succeeded.
pub(crate) fn error_name(result: u64) -> Option<&'static str> {
    syscalls::Errno::from_ret(result as usize).err()?.name()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_readme_lists_the_partly_supported_calls() {
        let row = |[call, feature, effect]: &[&str; 3]| format!("| `{call}` | {feature} | {effect} |\n");
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/README.md");
        let head = "| call | feature | on a host |\n|---|---|---|\n";
        let page = std::fs::read_to_string(path).unwrap();
        let before = page.split_once(head).unwrap().0;
        let expected =
            format!("{before}{head}{}", String::from_iter(super::PARTLY_SUPPORTED.iter().map(row)));
        if std::env::var_os("INSTA_UPDATE").is_some_and(|value| value == "always") {
            return std::fs::write(path, expected).unwrap();
        }
        assert!(
            page == expected,
            "programs/linux/README.md is not up to date; INSTA_UPDATE=always updates it"
        );
    }
}
