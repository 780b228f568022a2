//! Decides what a host can see of the real disk. It may read inputs, such as certificates, but it may change nothing,
//! and may not read a path that also exists on its simulated disk.
//!
//! `open`, `look_up` and `change` take the path argument of a system call, which must be null or a C string. They return
//! the result of the call, or `None` to pass the call on to Linux.

use super::CORES;
use super::registers::call_linux;
use crate::environment::Environment;
use libc::{c_char, c_int};
use std::ffi::{CStr, OsStr};
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

/// The paths from which a program could learn the real number of cores. They are hidden from hosts, except for the
/// files that have fake contents in [`Inputs::about_cores`].
const ABOUT_CORES: [&str; 5] =
    ["/sys/devices/system/cpu", "/sys/fs/cgroup", "/proc/self/cgroup", "/proc/cpuinfo", "/proc/stat"];

static INPUTS: OnceLock<Inputs> = OnceLock::new();

/// Data that is computed in advance, because the system call that needs it may come from the allocator.
struct Inputs {
    /// The path and fake contents of each file that describes the cores.
    about_cores: [(&'static str, String); 5],
    /// The path of this executable. It is always readable, because backtraces need it.
    program: Option<PathBuf>,
}

pub(super) fn prepare() {
    let for_each_core = |text: fn(usize) -> String| String::from_iter((0..CORES).map(text));
    let descriptions = for_each_core(|core| {
        format!("processor\t: {core}\nphysical id\t: 0\ncore id\t\t: {core}\ncpu cores\t: {CORES}\n\n")
    });
    let times = for_each_core(|core| format!("cpu{core} 0 0 0 0 0 0 0 0 0 0\n"));
    let range = format!("0-{}\n", CORES - 1);
    let about_cores = [
        ("/sys/devices/system/cpu/online", range.clone()),
        ("/sys/devices/system/cpu/possible", range.clone()),
        ("/sys/devices/system/cpu/present", range),
        ("/proc/cpuinfo", descriptions),
        ("/proc/stat", format!("cpu  0 0 0 0 0 0 0 0 0 0\n{times}ctxt 0\nbtime 0\nprocesses 1\n")),
    ];
    INPUTS.get_or_init(|| Inputs { about_cores, program: std::env::current_exe().ok() });
}

/// Handles a call that opens a file. Only reading is allowed.
pub(super) unsafe fn open(host: &Environment, path: *const c_char, flags: c_int) -> Option<isize> {
    // SAFETY: The caller has promised it.
    let path = unsafe { to_path(path) }?;
    let only_reads = flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) == libc::O_RDONLY;
    if !only_reads {
        return refuse(host, path);
    }
    match text_about_cores(path) {
        Some(text) => Some(file_with(text)),
        None => read(host, path),
    }
}

/// Handles a call that only asks about a path, such as `stat`.
pub(super) unsafe fn look_up(host: &Environment, path: *const c_char) -> Option<isize> {
    // SAFETY: The caller has promised it.
    let path = unsafe { to_path(path) }?;
    // Both disks have these folders, and the path of an input may lead through them.
    let is_on_both = ["/", ".", "/tmp"].iter().any(|folder| path == Path::new(folder));
    if is_on_both || text_about_cores(path).is_some() { None } else { read(host, path) }
}

/// Handles a call that would change the real disk, which is always refused.
pub(super) unsafe fn change(host: &Environment, path: *const c_char) -> Option<isize> {
    // SAFETY: The caller has promised it.
    refuse(host, unsafe { to_path(path) }.unwrap_or(Path::new("it")))
}

/// Decides whether a host may read `path` on the real disk. `None` means that it may.
fn read(host: &Environment, path: &Path) -> Option<isize> {
    if ABOUT_CORES.iter().any(|hidden| path.starts_with(hidden)) {
        return Some(-libc::ENOENT as isize);
    }
    // Allocators read their settings from these folders.
    let is_kernel_file = ["/proc", "/sys"].iter().any(|folder| path.starts_with(folder))
        && path.components().all(|part| part != Component::ParentDir);
    let is_executable =
        |program: &PathBuf| path.as_os_str().as_bytes().starts_with(program.as_os_str().as_bytes());
    if is_kernel_file || INPUTS.wait().program.as_ref().is_some_and(is_executable) {
        return None;
    }
    let on_host = absolute(path);
    if on_host.starts_with("/data") || host.machine.has_file(&on_host) { refuse(host, path) } else { None }
}

fn refuse(host: &Environment, path: &Path) -> Option<isize> {
    host.refuse("a real file", &format!("use seaworthy_tokio::fs for {}", path.display()));
    Some(-libc::EPERM as isize)
}

/// Resolves `path` against a host's working directory, which is `/`.
fn absolute(path: &Path) -> PathBuf {
    let mut result = PathBuf::from("/");
    for part in path.components() {
        match part {
            Component::Normal(name) => result.push(name),
            Component::ParentDir => _ = result.pop(),
            _ => {}
        }
    }
    result
}

fn text_about_cores(path: &Path) -> Option<&'static str> {
    let found = INPUTS.wait().about_cores.iter().find(|(name, _)| path == Path::new(name));
    found.map(|(_, text)| text.as_str())
}

/// Creates an in-memory file that contains `text`, and returns its descriptor.
fn file_with(text: &str) -> isize {
    let name = c"cores".as_ptr() as usize;
    let flags = libc::MFD_CLOEXEC as usize;
    // SAFETY: The calls only read the name and the text.
    unsafe {
        let file = call_linux(libc::SYS_memfd_create, [name, flags, 0, 0, 0, 0]);
        call_linux(libc::SYS_pwrite64, [file as usize, text.as_ptr() as usize, text.len(), 0, 0, 0]);
        file
    }
}

/// Converts a path argument. Returns `None` if it is null or empty, as in calls that refer to a descriptor.
unsafe fn to_path<'a>(path: *const c_char) -> Option<&'a Path> {
    if path.is_null() {
        return None;
    }
    // SAFETY: The caller has promised a C string.
    let bytes = unsafe { CStr::from_ptr(path) }.to_bytes();
    (!bytes.is_empty()).then(|| Path::new(OsStr::from_bytes(bytes)))
}
