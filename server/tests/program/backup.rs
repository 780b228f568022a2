//! Backups of running clusters, and new clusters that start from them.

use crate::server_process::{ServerProcess, free_addresses, program};
use crate::start_single_server::{ONE, server_of};
use seaworthy_core::config::Config;
use seaworthy_core::kv::state_machine::{Operation, Outcome, Request, StateMachine};
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::SessionId;
use seaworthy_server::backup::Backup;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::driver::{Server, ServerHandle};
use seaworthy_server::grpc::Endpoints;
use seaworthy_server::in_process_network::InProcessNetwork;
use seaworthy_server::storage::MemoryStorage;
use std::ffi::OsStr;
use std::fmt::Debug;
use std::process::{Output, Stdio};
use tokio::sync::watch;

fn parse(line: &str) -> Command {
    Command::parse(line).expect("the command is valid")
}

async fn request(server: &ServerHandle, session: SessionId, sequence: u64, line: Option<&str>) -> Outcome {
    let operation = line.map_or(Operation::Register, |line| Operation::Command(parse(line)));
    let request = Request { session, sequence, operation };
    server.request(request, ReadMode::Leader).await.expect("the server leads")
}

async fn open_session(server: &ServerHandle) -> SessionId {
    match request(server, SessionId::ZERO, 0, None).await {
        Outcome::Registered(session) => session,
        other => panic!("{other:?}"),
    }
}

/// The number under a key in a backup.
fn number(state: &StateMachine, key: &str) -> u64 {
    match state.query(&parse(&format!("GET {key}"))) {
        Some(Answer::Value(value)) => {
            str::from_utf8(&value).expect("it is a number").parse().expect("it is a number")
        }
        other => panic!("{other:?}"),
    }
}

/// A client sets `a` and then `b` to the same ascending numbers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_shows_one_moment_after_all_acknowledged_writes() {
    let (_server, address) = server_of(7, 1, None).await;
    let endpoints = Endpoints::new(vec![address.clone()], None);
    let mut client = Client::new(endpoints.clone(), Settings::default());
    let (counter, mut acknowledged) = watch::channel(0);
    for key in ["a", "b"] {
        client.execute(parse(&format!("SET {key} 0"))).await.expect("the server runs");
    }
    let writer = tokio::spawn(async move {
        for number in 1..=u64::MAX {
            for key in ["a", "b"] {
                client.execute(parse(&format!("SET {key} {number}"))).await.expect("the server runs");
            }
            counter.send_replace(number);
        }
    });
    let root = tempfile::tempdir().expect("the directory can be created");
    for round in 0..20 {
        acknowledged.changed().await.expect("the client writes");
        let before = *acknowledged.borrow_and_update();
        let backup = endpoints.save_backup(&address, &root.path().join(round.to_string())).await;
        let state = backup.expect("the server runs").state.read().expect("it is in memory");
        let state = StateMachine::decode(&state).expect("it was checked");
        let a = number(&state, "a");
        let b = number(&state, "b");
        assert!(before <= b && (a == b || a == b + 1), "{before} were acknowledged, a is {a} and b is {b}");
    }
    writer.abort();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_cluster_runs_no_request_of_the_old_one_again() {
    let (old, address) = server_of(7, 1, None).await;
    let endpoints = Endpoints::new(vec![address.clone()], None);
    // The client waits until the server leads.
    Client::new(endpoints.clone(), Settings::default())
        .execute(parse("GET k"))
        .await
        .expect("the server runs");
    let old = old.handle();
    let before = open_session(&old).await;
    request(&old, before, 1, Some("APPEND k a")).await;
    let root = tempfile::tempdir().expect("the directory can be created");
    let file = root.path().join("backup");
    let saved = endpoints.save_backup(&address, &file).await;
    let backup = Backup::read(&file).expect("it was written");
    assert_eq!(saved.expect("the server runs"), backup);
    let after = open_session(&old).await;

    let disk = MemoryStorage::new(backup.restored_state(ONE));
    let network = InProcessNetwork::new();
    let new = Server::start(Config::new(ONE, 0), disk, network.sender()).expect("the state is valid");
    network.connect(new.handle());
    // The client waits until the server leads.
    let read = Client::new(network, Settings::default()).execute(parse("GET k")).await;
    assert_eq!(read, Ok(Answer::Value("a".into())));
    let new = new.handle();
    let mut opened = Vec::new();
    for _ in 0..10 {
        opened.push(open_session(&new).await);
    }
    for session in [before, after] {
        assert!(!opened.contains(&session), "a session of the old cluster never belongs to another client");
        assert_eq!(request(&new, session, 1, Some("APPEND k a")).await, Outcome::UnknownSession);
    }
    assert_eq!(request(&new, opened[0], 1, Some("APPEND k b")).await, Outcome::Answer(Answer::Integer(2)));
}

pub(crate) fn run(arguments: &[impl AsRef<OsStr> + Debug]) -> Output {
    program().args(arguments).stdin(Stdio::null()).output().expect("the program starts")
}

/// The output of a command that must succeed.
pub(crate) fn succeed(arguments: &[impl AsRef<OsStr> + Debug]) -> String {
    let output = run(arguments);
    let [stdout, stderr] =
        [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    assert!(output.status.success(), "{arguments:?}: {stdout}{stderr}");
    stdout
}

/// The error of a command that must fail.
fn fail(arguments: &[impl AsRef<OsStr> + Debug]) -> String {
    let output = run(arguments);
    assert!(!output.status.success(), "{arguments:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn a_new_cluster_starts_from_a_backup_and_grows() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let path = |name: &str| root.path().join(name).to_str().expect("the path is UTF-8").to_owned();
    let file = path("backup");
    let data = path("new");
    let old = ServerProcess::start(&root.path().join("old"), "1", &[]);
    let execute = |address: &str, line: &str| succeed(&["client", "--endpoints", address, "--command", line]);
    execute(&old.address, "SET ship Beagle");
    succeed(&["backup", "save", "--endpoints", &old.address, &file]);
    execute(&old.address, "SET ship Endeavour");
    assert!(succeed(&["backup", "status", &file]).contains("keys        1\n"));
    assert!(fail(&["backup", "save", "--endpoints", &old.address, &file]).contains("exists already"));

    assert_eq!(old.terminate(), Some(0));

    let restore =
        |cluster, data| ["backup", "restore", &file, "--id", "1", "--cluster", cluster, "--data", data];
    succeed(&restore("second", &data));
    assert!(fail(&restore("second", &data)).contains("already belongs to a server"));
    let first = ServerProcess::start(data.as_ref(), "1", &["--cluster", "second", "--join"]);
    assert_eq!(execute(&first.address, "GET ship"), "\"Beagle\"\n");

    let peers = format!("1={}", first.address);
    let options = ["--cluster", "second", "--join", "--peers", &peers];
    let second = ServerProcess::start(&root.path().join("2"), "2", &options);
    assert_eq!(succeed(&["member", "--endpoints", &first.address, "add", "2"]), "OK\n");
    assert_eq!(succeed(&["transfer", "--endpoints", &first.address, "2"]), "OK\n");
    assert_eq!(execute(&second.address, "GET ship"), "\"Beagle\"\n");
}

#[test]
fn a_cluster_that_has_lost_its_majority_continues_from_a_survivor() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let path = |name: &str| root.path().join(name).to_str().expect("the path is UTF-8").to_owned();
    let addresses = free_addresses();
    let servers = [1, 2, 3].map(|node| ServerProcess::start_member(root.path(), node, &addresses));
    let endpoints = addresses.join(",");
    succeed(&["client", "--endpoints", &endpoints, "--command", "SET ship Beagle"]);
    let recover = |node: &str, lost| {
        let file = path(&format!("backup-{node}"));
        let data = path(node);
        ["backup", "recover", &file, "--id", node, "--data", &data, "--lost", lost].map(str::to_owned)
    };
    assert!(fail(&recover("1", "2,3")).contains("in use by another process"));
    drop(servers);
    let refused = fail(&recover("1", "2"));
    assert!(refused.contains("without n2, a majority of the voters n1, n2, n3 is left"), "{refused}");
    assert!(fail(&recover("1", "2,4")).contains("n4 is not among the voters"));
    let report = succeed(&recover("1", "2,3"));
    let without_digits = |line: &str| line.trim().replace(char::is_numeric, "");
    let mut page = include_str!("../../../docs/store.md").lines();
    page.find(|line| line.contains("$ seaworthy-server backup recover"));
    assert_eq!(page.next().map(without_digits), report.lines().next().map(without_digits));
    assert!(report.contains("are lost: n1 has not received them"), "{report}");
    assert!(report.contains("The backup may contain writes that were never acknowledged"), "{report}");

    // One of any two servers has the write.
    succeed(&recover("2", "1,3"));
    let last = |file: &String| Backup::read(file.as_ref()).expect("it was checked").last;
    let newest = [path("backup-1"), path("backup-2")].into_iter().max_by_key(last).expect("there are two");
    let new = path("new");
    succeed(&["backup", "restore", &newest, "--id", "4", "--cluster", "second", "--data", &new]);
    let server = ServerProcess::start(new.as_ref(), "4", &["--cluster", "second"]);
    let answer = succeed(&["client", "--endpoints", &server.address, "--command", "GET ship"]);
    assert_eq!(answer, "\"Beagle\"\n");
}

/// Repeats `status` until its output has this text, and returns the exit code.
fn wait_for_status(address: &str, wanted: impl Fn(&str) -> bool) -> Option<i32> {
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(60);
    loop {
        let output = run(&["status", "--endpoints", address]);
        let text = String::from_utf8_lossy(&output.stdout);
        if wanted(&text) {
            return output.status.code();
        }
        assert!(std::time::Instant::now() < deadline, "{text}");
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
}

#[test]
fn status_fails_if_a_server_has_started_from_an_old_copy_of_its_directory() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let start = |node| {
        // Only the leader that has received the acknowledgements can know, so no other server may take its place.
        let timeout = if node == 1 { "2000" } else { "60000" };
        let mut command = crate::server_process::member(root.path(), node, &addresses);
        command.args(["--election-timeout", timeout]).stdout(Stdio::null()).stderr(Stdio::null());
        ServerProcess {
            child: command.spawn().expect("the program starts"),
            address: addresses[node - 1].clone(),
        }
    };
    let [first, _second, third] = [1, 2, 3].map(start);
    let write_to_all = || {
        succeed(&["client", "--endpoints", &first.address, "--command", "APPEND log x"]);
        // The columns `commit` and `match`.
        let is_matched = |line: &str| {
            let cells = Vec::from_iter(line.split_whitespace());
            cells.len() == 7
                && cells[1] == "follower"
                && cells[3] == cells[6]
                && cells[5].starts_with(cells[6])
        };
        let code =
            wait_for_status(&first.address, |text| text.lines().filter(|line| is_matched(line)).count() == 2);
        assert_eq!(code, Some(0));
    };
    let shell = |line| std::process::Command::new("sh").args(["-c", line]).current_dir(&root).status();
    write_to_all();
    drop(third);
    assert!(shell("cp -pR 3 copy").is_ok_and(|status| status.success()));
    let third = start(3);
    write_to_all();
    drop(third);
    assert!(shell("rm -r 3 && mv copy 3").is_ok_and(|status| status.success()));
    let _third = start(3);
    assert_eq!(
        wait_for_status(&first.address, |text| text.contains("ALARM: n3 has acknowledged entry")),
        Some(1)
    );
}
