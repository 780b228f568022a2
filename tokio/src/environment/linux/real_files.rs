//! What a host sees of the real disk: it may read inputs, such as certificates, but nothing that is also on its own disk.
//!
//! Each function takes the path of a system call, which must be null or a C string. It returns the result of the call,
//! or `None` if Linux may answer it.

use super::CORES;
use super::registers::call_linux;
use crate::environment::Environment;
use libc::{c_char, c_int};
use std::ffi::{CStr, OsStr};
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

/// The folders and files from which a program could learn the real number of cores. A host has none of them, except for
/// those with a text in [`Inputs::about_cores`].
const ABOUT_CORES: [&str; 5] =
    ["/sys/devices/system/cpu", "/sys/fs/cgroup", "/proc/self/cgroup", "/proc/cpuinfo", "/proc/stat"];

static INPUTS: OnceLock<Inputs> = OnceLock::new();

/// The inputs are prepared in advance, because an allocator may ask for them.
struct Inputs {
    about_cores: [(&'static str, String); 5],
    /// A backtrace reads it, wherever it is.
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

pub(super) unsafe fn open(host: &Environment, path: *const c_char, flags: c_int) -> Option<isize> {
    // SAFETY: The caller has promised it.
    let path = unsafe { to_path(path) }?;
    if flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != libc::O_RDONLY {
        return refuse(host, path);
    }
    text_about_cores(path).map(file_with).or_else(|| read(host, path))
}

/// A call that only asks about a path.
pub(super) unsafe fn look_up(host: &Environment, path: *const c_char) -> Option<isize> {
    // SAFETY: The caller has promised it.
    let path = unsafe { to_path(path) }?;
    // Both disks have these folders, and the path of an input may lead through them.
    let is_on_both = ["/", ".", "/tmp"].iter().any(|folder| path == Path::new(folder));
    if is_on_both || text_about_cores(path).is_some() { None } else { read(host, path) }
}

pub(super) unsafe fn change(host: &Environment, path: *const c_char) -> Option<isize> {
    // SAFETY: The caller has promised it.
    refuse(host, unsafe { to_path(path) }.unwrap_or(Path::new("it")))
}

fn read(host: &Environment, path: &Path) -> Option<isize> {
    if ABOUT_CORES.iter().any(|hidden| path.starts_with(hidden)) {
        return Some(-libc::ENOENT as isize);
    }
    // An allocator reads its settings there.
    let is_of_linux = ["/proc", "/sys"].iter().any(|folder| path.starts_with(folder))
        && path.components().all(|part| part != Component::ParentDir);
    let is_of_program =
        |program: &PathBuf| path.as_os_str().as_bytes().starts_with(program.as_os_str().as_bytes());
    if is_of_linux || INPUTS.wait().program.as_ref().is_some_and(is_of_program) {
        return None;
    }
    let on_host = absolute(path);
    if on_host.starts_with("/data") || host.machine.has_file(&on_host) { refuse(host, path) } else { None }
}

fn refuse(host: &Environment, path: &Path) -> Option<isize> {
    host.refuse("a real file", &format!("use seaworthy_tokio::fs for {}", path.display()));
    Some(-libc::EPERM as isize)
}

/// The working directory of a host is `/`.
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

/// The descriptor of a new file in memory.
fn file_with(text: &str) -> isize {
    let (name, flags) = (c"cores".as_ptr() as usize, libc::MFD_CLOEXEC as usize);
    // SAFETY: The calls only read the name and the text.
    unsafe {
        let file = call_linux(libc::SYS_memfd_create, [name, flags, 0, 0, 0, 0]);
        call_linux(libc::SYS_pwrite64, [file as usize, text.as_ptr() as usize, text.len(), 0, 0, 0]);
        file
    }
}

/// `None` if the call is about a descriptor, and has no path.
unsafe fn to_path<'a>(path: *const c_char) -> Option<&'a Path> {
    // SAFETY: The caller has promised a C string.
    let bytes = (!path.is_null()).then(|| unsafe { CStr::from_ptr(path) }.to_bytes())?;
    (!bytes.is_empty()).then(|| Path::new(OsStr::from_bytes(bytes)))
}
