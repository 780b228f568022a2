//! What a host refuses. Without its guard, each program would still stay on this machine and in a temporary folder.

use crate::{Transcript, assert_undecided, transcripts};
use rustix::fs::{AtFlags, CWD, Mode, OFlags, StatxFlags};
use seaworthy_tokio::server::{Error, Host};
use std::ffi::CStr;
use std::net::ToSocketAddrs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

static FILE: OnceLock<PathBuf> = OnceLock::new();

/// No machine has its folder, so nothing can be created there.
const MISSING: &str = "/data/seaworthy-missing/file";
const C_MISSING: &CStr = c"/data/seaworthy-missing/file";

const REAL_FILE: &str = "a real file";

undecided! {
    std_socket: std::net::TcpListener::bind("127.0.0.1:0")? => "a real socket",
    tokio_socket: tokio::net::UdpSocket::bind("127.0.0.1:0").await? => "a real socket",
    std_lookup: "localhost:80".to_socket_addrs()? => "a real lookup of a name",
    std_thread: std::thread::spawn(|| ()) => "a thread",
    tokio_file: tokio::fs::write(FILE.wait(), "").await? => "a thread",
    std_file: std::fs::write(FILE.wait(), "").is_ok() => "a real file",
    std_sleep: { std::thread::sleep(std::time::Duration::from_millis(1)); true } => "a sleep of the thread",
    subprocess: std::process::Command::new("true").status()? => "a subprocess",
    // SAFETY: Here and below, each path is a C string, and each buffer has room for the result.
    c_open: unsafe { libc::open(c"seaworthy-missing/file".as_ptr(), libc::O_RDWR | libc::O_CREAT, 0o644) } => REAL_FILE,
    c_openat: unsafe { libc::openat(libc::AT_FDCWD, C_MISSING.as_ptr(), libc::O_RDONLY) } => REAL_FILE,
    c_stat: unsafe { libc::stat(C_MISSING.as_ptr(), &mut std::mem::zeroed()) } => REAL_FILE,
    c_syscall: unsafe { libc::syscall(libc::SYS_unlinkat, libc::AT_FDCWD, C_MISSING.as_ptr(), 0) } => REAL_FILE,
    unknown_call: unsafe { libc::mkfifo(C_MISSING.as_ptr(), 0o644) } => "the system call",
    direct_open: rustix::fs::open(MISSING, OFlags::RDONLY, Mode::empty()).is_ok() => REAL_FILE,
    direct_statx: rustix::fs::statx(CWD, MISSING, AtFlags::empty(), StatxFlags::SIZE).is_ok() => REAL_FILE,
    path_exists: Path::new(MISSING).exists() => REAL_FILE,
    std_read: std::fs::read_to_string(MISSING).unwrap() => REAL_FILE,
    std_list: std::fs::read_dir("/data").is_ok() => REAL_FILE,
    std_directory: std::fs::create_dir(MISSING).is_ok() => REAL_FILE,
    relative_path: Path::new("./data/file").exists() => REAL_FILE,
    indirect_path: Path::new("/proc/..//data/file").exists() => REAL_FILE,
    simulated_file: {
        seaworthy_tokio::fs::write("state", "text").await?;
        Path::new("state").exists()
    } => REAL_FILE,
}

#[test]
fn the_run_ends_undecided_with_the_cause() {
    let folder = tempfile::tempdir().unwrap();
    let file = FILE.get_or_init(|| folder.path().join("file"));
    for (program, cause) in CAUSES {
        assert_undecided(program, cause);
    }
    assert!(!file.exists());
}

static INPUT: OnceLock<PathBuf> = OnceLock::new();

pub(crate) async fn real_input(_: &Host) -> Result<Transcript, Error> {
    Ok(vec![std::fs::read_to_string(INPUT.wait().canonicalize()?)?])
}

#[test]
fn a_host_reads_a_real_file_that_its_own_disk_does_not_have() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(INPUT.get_or_init(|| folder.path().join("certificate")), "text").unwrap();
    assert_eq!(transcripts("real_input", 0)[0], ["text"]);
}

#[test]
fn outside_of_a_host_there_are_no_simulated_sockets() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let error = runtime.block_on(seaworthy_tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap_err();
    assert!(error.to_string().contains("only in a simulated host"), "{error}");
}
