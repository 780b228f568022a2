//! Servers listen only to their own cluster, even if another one has the same name, node ids and addresses.

use crate::backup::{run, succeed};
use crate::server_process::{ServerProcess, free_addresses, member, program};
use seaworthy_core::kv::{Answer, Command as StoreCommand};
use seaworthy_server::client::{Client, ClientError, Settings};
use seaworthy_server::grpc::Endpoints;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

type Addresses = [String; 3];

const OTHER_CLUSTER: &str = "belongs to another cluster with the same name";

/// A server whose output the test reads.
fn start(mut command: Command, address: &str) -> ServerProcess {
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts");
    ServerProcess { child, address: address.to_owned() }
}

fn start_member(root: &Path, node: usize, addresses: &Addresses) -> ServerProcess {
    start(member(root, node, addresses), &addresses[node - 1])
}

/// Waits for a line of the server's log. The pipe stays open, so that the server can go on logging.
fn wait_for_log(server: &mut ServerProcess, text: &str) {
    let stderr = server.child.stderr.as_mut().expect("stderr is piped");
    let mut lines = BufReader::new(stderr).lines().map(|line| line.expect("the log is UTF-8"));
    assert!(lines.any(|line| line.contains(text)), "the server has ended without logging {text:?}");
}

fn wait_until_listening(server: &mut ServerProcess) {
    let stdout = server.child.stdout.as_mut().expect("stdout is piped");
    let mut line = String::new();
    BufReader::new(stdout).read_line(&mut line).expect("stdout is UTF-8");
    assert!(line.contains("listens on"), "{line:?}");
}

fn execute(addresses: &[String], command: &str) -> String {
    succeed(&["client", "--endpoints", &addresses.join(","), "--command", command])
}

/// Founds a cluster with the default name, writes its `owner`, and stops it.
fn found(root: &Path, addresses: &Addresses, owner: &str) {
    let mut servers = [1, 2, 3].map(|node| start_member(root, node, addresses));
    servers.iter_mut().for_each(wait_until_listening);
    execute(addresses, &format!("SET owner {owner}"));
}

/// Runs node 3 of the cluster in `ours` among nodes 1 and 2 of the cluster in `theirs`.
fn assert_clusters_do_not_mix(ours: &Path, theirs: &Path, addresses: &Addresses, refusal: &str) {
    let mut stray = start_member(ours, 3, addresses);
    let mut others = [1, 2].map(|node| start_member(theirs, node, addresses));
    for server in others.iter_mut().chain([&mut stray]) {
        wait_for_log(server, refusal);
    }
    execute(&addresses[..2], "SET owner overwritten");
    let mixed = run(&["client", "--endpoints", &addresses.join(","), "--command", "GET owner"]);
    assert!(String::from_utf8_lossy(&mixed.stderr).contains("belong to different clusters"), "{mixed:?}");
    drop(others);
    let _first = start_member(ours, 1, addresses);
    let _second = start_member(ours, 2, addresses);
    assert_eq!(execute(addresses, "GET owner"), "\"ours\"\n");
}

#[test]
fn two_clusters_with_the_default_name_refuse_each_other() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let [ours, theirs] = ["ours", "theirs"].map(|owner| {
        found(&root.path().join(owner), &addresses, owner);
        root.path().join(owner)
    });
    assert_clusters_do_not_mix(&ours, &theirs, &addresses, OTHER_CLUSTER);
}

#[test]
fn clusters_without_rosters_refuse_each_other_once_they_are_upgraded() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let [ours, theirs] = ["ours", "theirs"].map(|owner| {
        let cluster = root.path().join(owner);
        found(&cluster, &addresses, owner);
        for node in ["1", "2", "3"] {
            // Without these files, the directory looks as if an early release wrote it.
            for file in ["roster.json", "founding.json"] {
                fs::remove_file(cluster.join(node).join(file)).expect("the server has written it");
            }
        }
        for server in &mut [1, 2, 3].map(|node| start_member(&cluster, node, &addresses)) {
            wait_for_log(server, "all members are upgraded");
        }
        cluster
    });
    assert_clusters_do_not_mix(&ours, &theirs, &addresses, OTHER_CLUSTER);
}

#[test]
fn a_cluster_that_is_restored_under_its_old_name_refuses_its_old_servers() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let old = root.path().join("old");
    let new = root.path().join("new");
    let backup = root.path().join("backup").display().to_string();
    found(&old, &addresses, "old");
    let [first, mut second, _third] = [1, 2, 3].map(|node| start_member(&old, node, &addresses));
    execute(&addresses, "SET owner saved");
    succeed(&["backup", "save", "--endpoints", &addresses.join(","), &backup]);
    drop(first);
    succeed(&["backup", "restore", &backup, "--id", "1", "--data", &new.join("1").display().to_string()]);
    let without_join = member(&new, 1, &addresses).output().expect("the program starts");
    assert!(String::from_utf8_lossy(&without_join.stderr).contains("n1 is the only member of its cluster"));
    assert_eq!(without_join.status.code(), Some(1));
    let mut command = member(&new, 1, &addresses);
    command.arg("--join");
    let _restored = start(command, &addresses[0]);
    wait_for_log(&mut second, OTHER_CLUSTER);
    execute(&addresses[1..], "SET owner old");
    assert_eq!(execute(&addresses[..1], "GET owner"), "\"saved\"\n");
}

#[test]
fn an_id_can_return_with_its_own_directory_but_not_with_another() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    found(root.path(), &addresses, "ours");
    let [_first, _second, third] = [1, 2, 3].map(|node| start_member(root.path(), node, &addresses));
    let endpoints = addresses[..2].join(",");
    let change = |verb| ["member", "--endpoints", &endpoints, verb, "3"];
    succeed(&change("remove"));
    drop(third);

    let mut command = member(&root.path().join("new"), 3, &addresses);
    command.arg("--join");
    let mut replacement = start(command, &addresses[2]);
    wait_for_log(&mut replacement, "the id n3 belongs to a server with another data directory");
    let refusal = run(&change("add"));
    assert!(String::from_utf8_lossy(&refusal.stdout).contains("n3 was a member before"), "{refusal:?}");
    assert!(!refusal.status.success());
    drop(replacement);

    let mut third = start_member(root.path(), 3, &addresses);
    wait_until_listening(&mut third);
    assert_eq!(succeed(&change("add")), "OK\n");
}

#[test]
fn a_restore_that_ran_out_of_space_can_be_repeated() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let [backup, data] = ["backup", "new"].map(|name| root.path().join(name).display().to_string());
    let old = ServerProcess::start(&root.path().join("old"), "1", &[]);
    execute(std::slice::from_ref(&old.address), &format!("SET large {}", "x".repeat(50_000)));
    succeed(&["backup", "save", "--endpoints", &old.address, &backup]);
    let restore = ["backup", "restore", &backup, "--id", "1", "--data", &data];
    let mut limited = Command::new("sh");
    limited.args(["-c", r#"ulimit -f 8; trap '' XFSZ; exec "$@""#, "sh"]).arg(program().get_program());
    let output = limited.args(restore).output().expect("the program starts");
    assert!(String::from_utf8_lossy(&output.stderr).contains("too large"), "{output:?}");
    succeed(&restore);
    let restored = ServerProcess::start(data.as_ref(), "1", &[]);
    assert_eq!(execute(std::slice::from_ref(&restored.address), "TYPE large").to_lowercase(), "string\n");
}

/// Founds the cluster `ours`, and copies it to `theirs` while it is stopped.
fn found_and_copy(root: &Path, addresses: &Addresses) -> [std::path::PathBuf; 2] {
    let [ours, theirs] = ["ours", "theirs"].map(|name| root.join(name));
    found(&ours, addresses, "ours");
    let copied = Command::new("cp").arg("-pR").arg(&ours).arg(&theirs).status();
    assert!(copied.is_ok_and(|status| status.success()));
    [ours, theirs]
}

#[test]
fn a_copy_cannot_overwrite_the_original_once_both_have_run() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let [ours, theirs] = found_and_copy(root.path(), &addresses);
    for (cluster, nodes) in [(&ours, [1, 3]), (&theirs, [1, 2])] {
        let mut servers = nodes.map(|node| {
            let mut command = member(cluster, node, &addresses);
            command.env("SEAWORTHY_LOG", "seaworthy_server::grpc::admission=debug");
            start(command, &addresses[node - 1])
        });
        execute(&addresses, "SET has run");
        for (node, server) in nodes.iter().zip(&mut servers) {
            let roster = cluster.join(node.to_string()).join("roster.json");
            while !has_committed_latest_term(&roster) {
                wait_for_log(server, "stored the roster");
            }
        }
    }
    assert_clusters_do_not_mix(&ours, &theirs, &addresses, "history has forked");
}

/// A server learns about its leader's first commit only shortly after a client does.
fn has_committed_latest_term(roster: &Path) -> bool {
    let roster: serde_json::Value =
        serde_json::from_slice(&fs::read(roster).expect("it exists")).expect("it is JSON");
    let terms = roster["lineage"]["terms"].as_object().expect("it has terms").keys();
    terms.filter_map(|term| term.parse().ok()).max() == roster["lineage"]["committed"].as_u64()
}

#[test]
fn a_copy_with_a_new_identity_is_another_cluster() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let [ours, theirs] = found_and_copy(root.path(), &addresses);
    let [one, two] = ["1", "2"].map(|node| theirs.join(node).display().to_string());
    succeed(&["new-identity", "staging", "--data", &one]);
    succeed(&["new-identity", "staging", "--data", &one, "--data", &two]);
    assert_clusters_do_not_mix(&ours, &theirs, &addresses, OTHER_CLUSTER);
}

#[test]
fn operators_keep_to_their_cluster_if_another_one_has_taken_an_address() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    found(root.path(), &addresses, "ours");
    let _ours = [2, 3].map(|node| start_member(root.path(), node, &addresses));
    let mut command = program();
    command.args(["serve", "--id", "1", "--listen", &addresses[0], "--data"]).arg(root.path().join("other"));
    let mut other = start(command, &addresses[0]);
    wait_until_listening(&mut other);
    execute(&addresses[..1], "SET owner theirs");
    execute(&addresses[1..], "SET owner ours");

    let ours = addresses[1..].join(",");
    let status = run(&["status", "--endpoints", &ours]);
    let alarm = format!("ALARM: {} belongs to another cluster", addresses[0]);
    assert!(String::from_utf8_lossy(&status.stdout).contains(&alarm), "{status:?}");
    assert_eq!(status.status.code(), Some(1));
    let ambiguous = run(&["member", "--endpoints", &addresses.join(","), "remove", "1"]);
    assert!(String::from_utf8_lossy(&ambiguous.stderr).contains("so nothing was sent"), "{ambiguous:?}");
    let removal = run(&["member", "--endpoints", &ours, "remove", "1"]);
    assert_eq!(removal.stdout, b"OK\n");
    assert!(String::from_utf8_lossy(&removal.stderr).contains(&addresses[0]), "{removal:?}");
    assert_eq!(execute(&addresses[..1], "GET owner"), "\"theirs\"\n");
}

#[tokio::test]
async fn a_client_does_not_follow_an_address_into_another_cluster() -> Result<(), Box<dyn std::error::Error>>
{
    let root = tempfile::tempdir()?;
    let [address, ..] = free_addresses();
    let serve = |name: &str| ServerProcess::start(&root.path().join(name), "1", &["--listen", &address]);
    let settings =
        Settings { operation_timeout: Duration::from_secs(60), attempt_timeout: Duration::from_secs(10) };
    let mut client = Client::new(Endpoints::new(vec![address.clone()], None), settings);
    let ours = serve("ours");
    client.execute(StoreCommand::parse("SET balance 100")?).await?;
    drop(ours);

    let theirs = serve("theirs");
    let refusal = client.execute(StoreCommand::parse("GET balance")?).await;
    let names_it = |reason: &str| reason.contains(&address) && reason.contains("another cluster");
    assert!(matches!(&refusal, Err(ClientError::Refused { reason }) if names_it(reason)), "{refusal:?}");
    drop(theirs);

    let _ours = serve("ours");
    assert_eq!(client.execute(StoreCommand::parse("GET balance")?).await?, Answer::Value("100".into()));
    Ok(())
}

#[test]
fn a_server_does_not_start_without_its_roster() {
    let root = tempfile::tempdir().expect("the directory can be created");
    for (name, options) in [("founder", &[][..]), ("joining", &["--join"])] {
        let data = root.path().join(name);
        drop(ServerProcess::start(&data, "1", options));
        fs::remove_file(data.join("roster.json")).expect("the server has written it");
        let mut command = program();
        command.args(["serve", "--id", "1", "--listen", "127.0.0.1:0", "--data"]).arg(&data).args(options);
        let output = command.output().expect("the program starts");
        assert!(
            String::from_utf8_lossy(&output.stderr).contains("roster.json: the file is missing"),
            "{output:?}"
        );
        assert!(!data.join("roster.json").exists());
    }
}

#[test]
fn status_shows_a_server_that_waits_to_be_added() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let server = ServerProcess::start(&root.path().join("4"), "4", &["--join"]);
    let status = run(&["status", "--endpoints", &server.address]);
    let text = String::from_utf8_lossy(&status.stdout);
    assert!(text.contains("no server leads") && text.contains("n4    blank"), "{text}");
    assert_eq!(status.status.code(), Some(1));
}
