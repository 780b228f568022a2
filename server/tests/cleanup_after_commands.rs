//! When `torture`, `bench` or the prompt ends, no server process, disk, network or file is left behind. If it is killed
//! with SIGKILL, the next start deletes the files.

#![cfg(target_os = "linux")]

use seaworthy_server::torture::{check_disk_faults_possible, check_kernel_network_possible};
use seaworthy_test_support::skip;
use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

/// Longer than any step takes on the slowest machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The ids of the running child processes of a process, without zombies.
fn children(parent: u32) -> BTreeSet<String> {
    let entries = fs::read_dir("/proc").expect("/proc is mounted").filter_map(Result::ok);
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    names.filter(|id| state(id).is_some_and(|(state, of)| of == parent && state != "Z")).collect()
}

/// The state of a process, and the id of its parent.
fn state(id: &str) -> Option<(String, u32)> {
    let line = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
    let mut words = line.rsplit_once(')')?.1.split_whitespace().map(str::to_owned);
    Some((words.next()?, words.next()?.parse().ok()?))
}

/// The data directory of a running server.
fn data_directory(id: &str) -> Option<PathBuf> {
    let line = fs::read_to_string(format!("/proc/{id}/cmdline")).ok()?;
    line.split('\0').skip_while(|word| *word != "--data").nth(1).map(PathBuf::from)
}

fn names(directory: &str) -> BTreeSet<String> {
    let entries = fs::read_dir(directory).into_iter().flatten().filter_map(Result::ok);
    entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}

/// The loop devices whose image files are in a directory, even if the files are already deleted.
fn loop_devices(root: &Path) -> Vec<String> {
    let root = root.to_str().expect("the path is UTF-8");
    let mut devices = Vec::from_iter(names("/sys/block"));
    devices.retain(|device| {
        let file = fs::read_to_string(format!("/sys/block/{device}/loop/backing_file"));
        file.is_ok_and(|file| file.starts_with(root))
    });
    devices
}

fn eventually(claim: &str, holds: impl Fn() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !holds() {
        assert!(Instant::now() < deadline, "{claim}");
        thread::sleep(Duration::from_millis(20));
    }
}

/// Starts the program, sends it the signal after the first round, and checks that nothing is left behind. `code` is the
/// expected exit code; `None` if the signal kills the program.
fn assert_leaves_nothing_behind(arguments: &str, signal: &str, code: Option<i32>) {
    let case = format!("{arguments}, kill {signal}");
    let root = tempfile::tempdir().expect("the directory can be created");
    let before = names("/sys/class/net");
    let mut command = Command::new(env!("CARGO_BIN_EXE_seaworthy-server"));
    command.args(arguments.split(' ')).env("TMPDIR", root.path());
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("the program starts");
    let mut stderr = BufReader::new(child.stderr.take().expect("stderr is piped")).lines();
    let round = stderr.find(|line| line.as_ref().is_ok_and(|line| line.starts_with("round 1")));
    assert!(round.is_some(), "{case}: the first round ends");
    let servers = children(child.id());
    assert!(3 <= servers.len(), "{case}: {servers:?}");
    let data_directories: Vec<PathBuf> = servers.iter().filter_map(|id| data_directory(id)).collect();
    let networks: Vec<String> =
        names("/sys/class/net").into_iter().filter(|name| !before.contains(name)).collect();
    let id = child.id().to_string();
    assert!(Command::new("kill").args([signal, &id]).status().expect("`kill` is installed").success());
    assert_eq!(child.wait().expect("the program ends").code(), code, "{case}");
    eventually(&format!("{case}: all server processes end"), || {
        servers.iter().all(|id| state(id).is_none_or(|(state, _)| state == "Z"))
    });
    eventually(&format!("{case}: all loop devices are released"), || loop_devices(root.path()).is_empty());
    eventually(&format!("{case}: all network interfaces are removed"), || {
        networks.iter().all(|name| !names("/sys/class/net").contains(name))
    });
    // A killed process cannot delete its files: the next one does.
    if code.is_none() {
        let mut next = Command::new(env!("CARGO_BIN_EXE_seaworthy-server"));
        next.args(["bench", "--rounds", "1", "--duration", "10", "--clients", "1"])
            .env("TMPDIR", root.path());
        assert!(
            next.output().expect("the program starts").status.success(),
            "{case}: the next start succeeds"
        );
    }
    let left = fs::read_dir(root.path()).expect("the directory exists").count();
    assert!(left == 0, "{case}: {left} files are left");
    // `bench` also has data outside of TMPDIR, in /dev/shm.
    assert!(
        data_directories.iter().all(|data_directory| !data_directory.exists()),
        "{case}: one of {data_directories:?} is left"
    );
}

#[test]
fn torture_and_bench_leave_nothing_behind_after_any_signal() {
    let mut torture = "torture --rounds 10000 --faults freeze-leader,isolate-leader".to_owned();
    match check_disk_faults_possible() {
        Ok(()) => torture += ",cut-power",
        Err(error) => skip::needs(&format!("root and loop devices for the cleanup of disks: {error}")),
    }
    match check_kernel_network_possible() {
        Ok(()) => torture += " --network kernel",
        Err(error) => skip::needs(&format!("root and `ip` for the cleanup of networks: {error}")),
    }
    let bench = "bench --rounds 100 --duration 100 --clients 1";
    let signals = [("-HUP", Some(129)), ("-INT", Some(130)), ("-TERM", Some(143)), ("-KILL", None)];
    thread::scope(|scope| {
        for (signal, code) in signals {
            let torture = &torture;
            scope.spawn(move || assert_leaves_nothing_behind(torture, signal, code));
        }
        scope.spawn(|| assert_leaves_nothing_behind(bench, "-TERM", Some(143)));
        scope.spawn(|| assert_leaves_nothing_behind(bench, "-KILL", None));
    });
}

#[test]
fn the_next_prompt_deletes_the_files_of_a_killed_one() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let left = || fs::read_dir(root.path()).expect("the directory exists").count();
    let start = || {
        let mut command = Command::new(env!("CARGO_BIN_EXE_seaworthy-server"));
        command.args(["start", "rpc", "3"]).env("TMPDIR", root.path()).stdout(Stdio::piped());
        command
    };
    let mut child = start().stdin(Stdio::piped()).spawn().expect("the program starts");
    let mut stdin = child.stdin.take().expect("stdin is piped");
    stdin.write_all(b"SET a 1\n").expect("the program reads stdin");
    let mut answer = String::new();
    let mut stdout = BufReader::new(child.stdout.take().expect("stdout is piped"));
    stdout.read_line(&mut answer).expect("the program answers");
    assert_eq!(answer, "OK\n");
    child.kill().expect("the program runs");
    child.wait().expect("the program ends");
    assert_eq!(left(), 1, "a killed process cannot delete its directory");
    assert!(start().stdin(Stdio::null()).output().expect("the program starts").status.success());
    assert_eq!(left(), 0);
}
