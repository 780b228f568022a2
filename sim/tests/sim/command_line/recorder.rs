//! The examples in `docs/check.md`: a small history, and a recorder for real Redis servers.

use super::check::as_text;
use crate::generated_files::read;
use crate::program::seaworthy;
use seaworthy_test_support::skip;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

#[test]
fn the_first_history_in_the_manual_gets_the_verdict_that_is_shown() {
    let page = read("docs/check.md");
    let session =
        page.split("```").find_map(|block| block.strip_prefix("text\n$ cat history.csv\n")).unwrap();
    let (history, shown) = session.split_once("$ seaworthy check history.csv\n").unwrap();
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("history.csv"), history).unwrap();
    let output = seaworthy(folder.path()).args(["check", "history.csv"]).output().unwrap();
    assert_eq!(as_text(&output), format!("exit 0\n{shown}"));
}

/// A Redis server, which ends with this value.
struct Redis {
    process: Child,
    port: u16,
    /// Kept open, since the server writes to it.
    log: BufReader<ChildStdout>,
}

impl Redis {
    /// Starts a server on a free port, and waits until it accepts connections.
    fn start(folder: &Path, options: &[&str]) -> Self {
        let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let mut command = Command::new("redis-server");
        command.current_dir(folder).args(["--save", "", "--bind", "127.0.0.1", "--port", &port.to_string()]);
        let mut process = command.args(options).stdout(Stdio::piped()).spawn().unwrap();
        let log = BufReader::new(process.stdout.take().unwrap());
        let mut server = Self { process, port, log };
        let mut line = String::new();
        while !line.contains("Ready to accept connections") {
            line.clear();
            assert_ne!(server.log.read_line(&mut line).unwrap(), 0, "the server ended");
        }
        server
    }
}

impl Drop for Redis {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A Python that has the module for Redis, if there is also a server.
fn python() -> Option<&'static str> {
    let runs = |program: &str, arguments: &[&str]| {
        let status =
            Command::new(program).args(arguments).stdout(Stdio::null()).stderr(Stdio::null()).status();
        status.is_ok_and(|status| status.success())
    };
    let mut pythons = ["python3", "/usr/bin/python3"].into_iter();
    pythons.find(|python| runs(python, &["-c", "import redis"]) && runs("redis-server", &["--version"]))
}

/// The program of `docs/check.md` records what the page says: a server of Redis is linearizable, and a replica that lags
/// is not.
#[test]
fn the_documented_recorder_finds_stale_reads_of_a_redis_replica() {
    let Some(python) = python() else { return skip::needs("redis-server and the Python module redis") };
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/python/record.py");
    let folder = tempfile::tempdir().unwrap();

    let check = |primary: &Redis, replica: &Redis| {
        let ports = [primary.port.to_string(), replica.port.to_string()];
        let recorder = Command::new(python).current_dir(&folder).arg(&program).args(ports).status().unwrap();
        assert!(recorder.success());
        as_text(&seaworthy(folder.path()).args(["check", "--quiet", "history.csv"]).output().unwrap())
    };
    let alone = Redis::start(folder.path(), &[]);
    assert_eq!(check(&alone, &alone), "exit 0\nok history.csv: 8,000 operations (register)\n");
    let primary = Redis::start(folder.path(), &[]);
    // Whether a connected replica lags behind a read is a matter of timing. This one has no primary at its address.
    let replica = Redis::start(folder.path(), &["--replicaof", "127.0.0.1 1"]);
    let text = check(&primary, &replica);
    assert!(text.starts_with("exit 1\nVIOLATION history.csv: not linearizable after "), "{text}");
}
