//! Servers listen only to their own cluster, even if another one has the same name, node ids and addresses.

use crate::backup::{run, succeed};
use crate::server_process::{ServerProcess, free_addresses, member, program};
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

type Addresses = [String; 3];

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
fn assert_clusters_do_not_mix(ours: &Path, theirs: &Path, addresses: &Addresses) {
    let mut stray = start_member(ours, 3, addresses);
    let mut others = [1, 2].map(|node| start_member(theirs, node, addresses));
    for server in others.iter_mut().chain([&mut stray]) {
        wait_for_log(server, "belongs to another cluster with the same name");
    }
    execute(&addresses[..2], "SET owner overwritten");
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
    assert_clusters_do_not_mix(&ours, &theirs, &addresses);
}

#[test]
fn clusters_without_rosters_refuse_each_other_once_they_are_upgraded() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let addresses = free_addresses();
    let [ours, theirs] = ["ours", "theirs"].map(|owner| {
        let cluster = root.path().join(owner);
        found(&cluster, &addresses, owner);
        for node in ["1", "2", "3"] {
            // Without this file, the directory looks as if an earlier release wrote it.
            fs::remove_file(cluster.join(node).join("roster.json")).expect("the server has written it");
        }
        for server in &mut [1, 2, 3].map(|node| start_member(&cluster, node, &addresses)) {
            wait_for_log(server, "all members are upgraded");
        }
        cluster
    });
    assert_clusters_do_not_mix(&ours, &theirs, &addresses);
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
    let _restored = start_member(&new, 1, &addresses);
    wait_for_log(&mut second, "belongs to another cluster with the same name");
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
