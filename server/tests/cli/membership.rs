//! Adding servers to a running cluster, and removing them.

use crate::invocation::{piped, run, stderr, stdout};
use crate::server_process::ServerProcess;
use std::path::Path;

/// A cluster of one server, to which others can be added.
fn found_and_restart_with_join(data: &Path) -> ServerProcess {
    assert_eq!(ServerProcess::start(data, "1", &[]).terminate(), Some(0));
    ServerProcess::start(data, "1", &["--join"])
}

#[test]
fn a_cluster_can_be_extended_and_recovers_from_its_disks() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let [one, two] = ["one", "two"].map(|name| root.path().join(name));
    let first = found_and_restart_with_join(&one);
    let endpoints = first.address.clone();
    let execute = |line: &str| {
        let output = run(&["client", "--endpoints", &endpoints, "--command", line]);
        assert!(output.status.success(), "{}{}", stdout(&output), stderr(&output));
        stdout(&output).to_owned()
    };
    assert_eq!(execute("SET ship Beagle"), "OK\n");
    let peers = format!("1={endpoints}");
    // This server becomes leader below, with two threads.
    let second = ServerProcess::start(&two, "2", &["--join", "--peers", &peers, "--threads", "2"]);
    let added = run(&["member", "--endpoints", &endpoints, "add", "2"]);
    assert_eq!((stdout(&added), added.status.code()), ("OK\n", Some(0)));
    let table = run(&["status", "--endpoints", &endpoints]);
    let mut roles: Vec<&str> =
        stdout(&table).lines().skip(1).filter_map(|line| line.split_whitespace().nth(1)).collect();
    roles.sort();
    assert_eq!(roles, ["follower", "leader"], "{}", stdout(&table));
    let transferred = run(&["transfer", "--endpoints", &endpoints, "2"]);
    assert_eq!(stdout(&transferred), "OK\n", "{}", stderr(&transferred));
    assert_eq!(execute("GET ship"), "\"Beagle\"\n");
    assert_eq!(stdout(&run(&["snapshot", "--endpoints", &endpoints, "1"])), "OK\n");
    assert_eq!(stdout(&run(&["member", "--endpoints", &endpoints, "remove", "2"])), "OK\n");
    assert_eq!(second.terminate(), Some(0));
    assert_eq!(execute("APPEND ship !"), "(integer) 7\n");
    assert_eq!(first.terminate(), Some(0));
    let again = ServerProcess::start(&one, "1", &[]);
    let output = run(&["client", "--endpoints", &again.address, "--command", "GET ship"]);
    assert_eq!(stdout(&output), "\"Beagle!\"\n", "{}", stderr(&output));
}

/// Without `--peers` and `--join`, a server that has lost its disk founds a cluster at once. If it had been one of several,
/// clients would then read an empty store, and lose what they write there.
#[test]
fn options_that_found_a_cluster_without_asking_never_run_one_of_several_servers() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let [one, two] = ["one", "two"].map(|name| root.path().join(name));
    let add = |first: &ServerProcess| run(&["member", "--endpoints", &first.address, "add", "2"]);
    let alone = ServerProcess::start(&one, "1", &[]);
    let refused = add(&alone);
    assert!(stdout(&refused).contains("restart it with --join"), "{}{}", stdout(&refused), stderr(&refused));
    assert_eq!(alone.terminate(), Some(0));
    let first = ServerProcess::start(&one, "1", &["--join"]);
    let second = ServerProcess::start(&two, "2", &["--join", "--peers", &format!("1={}", first.address)]);
    assert_eq!(stdout(&add(&first)), "OK\n");
    drop((first, second));
    let data = one.to_str().expect("the path is UTF-8");
    let refused =
        run(&["serve", "--id", "1", "--listen", "127.0.0.1:0", "--until-stdin-ends", "--data", data]);
    assert!(stderr(&refused).contains("n1 is in a cluster with n2, but"), "{}", stderr(&refused));
    assert_eq!(refused.status.code(), Some(1));
}

#[test]
fn an_impossible_membership_change_is_refused_with_the_reason() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let only = found_and_restart_with_join(&root.path().join("one"));
    let change = |change: [&str; 2]| {
        let output = run(&[&["member", "--endpoints", &only.address][..], &change].concat());
        assert_eq!(output.status.code(), Some(1), "{}", stderr(&output));
        stdout(&output).trim_end().to_owned()
    };
    // Wait until the server leads.
    let started = run(&["client", "--endpoints", &only.address, "--command", "SET a 1"]);
    assert_eq!(stdout(&started), "OK\n", "{}", stderr(&started));
    assert_eq!(change(["remove", "1"]), "(error) n1 is the only voter: ADD another server first");
    let unknown = "(error) n9 is not a member of the cluster";
    assert_eq!(change(["remove", "9"]), format!("{unknown}: STATUS lists the members"));
    assert_eq!(change(["promote", "9"]), format!("{unknown}: start it with --join, then ADD it"));
    assert_eq!(change(["add", "1"]), "(error) n1 is already a voter of the cluster");
    // A member that was never started is listed as well, since it counts as a member.
    let added = change(["add", "7"]);
    assert!(added.contains("n7 has not caught up with the log yet"), "{added}");
    let table = run(&["status", "--endpoints", &only.address]);
    let unreachable =
        |line: &str| line.starts_with("n7 ") && line.ends_with("unreachable: no server knows its address");
    assert!(stdout(&table).lines().any(unreachable), "{}", stdout(&table));
}

#[test]
fn a_client_keeps_its_cluster_after_it_has_removed_the_only_server_that_it_was_given() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let first = found_and_restart_with_join(&root.path().join("one"));
    let peers = format!("1={}", first.address);
    let _second = ServerProcess::start(&root.path().join("two"), "2", &["--join", "--peers", &peers]);
    let output = piped(&["client", "--endpoints", &first.address], "SET a 1\nADD 2\nREMOVE 1\nGET a\n");
    assert_eq!(stdout(&output), "OK\nOK\nOK\n\"1\"\n");
}
