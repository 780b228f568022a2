//! The programs of the examples, as a user runs them.

use seaworthy_sim::internal::catch_panic;
use std::fs;
use std::path::Path;
use std::process::Command;

const BANK: &str = env!("CARGO_BIN_EXE_bank");
const PRIMARY_BACKUP: &str = env!("CARGO_BIN_EXE_primary_backup");

/// Runs a program in a folder, checks its exit code, and returns all that it printed.
#[track_caller]
pub(crate) fn run(folder: impl AsRef<Path>, program: &str, arguments: &str, code: i32) -> String {
    let output = Command::new(program).args(arguments.split(' ')).current_dir(folder).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments}\n{text}");
    text
}

#[test]
fn each_application_passes_a_sweep_and_is_deterministic() {
    let folder = tempfile::tempdir().unwrap();
    for program in [BANK, env!("CARGO_BIN_EXE_queue"), env!("CARGO_BIN_EXE_lock")] {
        run(&folder, program, "sweep --seeds 1 --swarm-seeds 100..105 --verify-determinism", 0);
        assert!(run(&folder, program, "server --help", 0).contains("send"));
    }
}

#[test]
fn a_failure_of_another_system_is_replayed_shrunk_and_kept_by_its_program_only() {
    let folder = tempfile::tempdir().unwrap();
    let report = run(&folder, PRIMARY_BACKUP, "sweep swarm --max-failures 1", 1);
    let advice = report.lines().find(|line| line.starts_with("Replay:")).unwrap();
    assert!(advice.contains(PRIMARY_BACKUP), "{advice}");
    let saved = advice.rsplit(' ').next().unwrap();

    let replay = run(&folder, PRIMARY_BACKUP, &format!("replay {saved} --html run.html"), 1);
    assert!(replay.contains("same violation, same fingerprint"), "{replay}");
    assert!(fs::read_to_string(folder.path().join("run.html")).unwrap().contains("\"Stored\""));
    run(&folder, PRIMARY_BACKUP, &format!("keep {saved} --candidates 600 -o kept.json"), 0);
    run(&folder, PRIMARY_BACKUP, "run kept.json", 1);

    let error = run(&folder, BANK, &format!("replay {saved}"), 2);
    assert!(error.contains("is a run of primary-backup") && error.contains(PRIMARY_BACKUP), "{error}");
}

#[test]
fn a_scenario_is_checked_against_the_system() {
    let folder = tempfile::tempdir().unwrap();
    let refuse = |program, action: &str| {
        let text =
            format!(r#"{{ "name": "a", "claim": "b", "timeline": [{{ "at": "1s", "do": {action} }}] }}"#);
        fs::write(folder.path().join("a.json"), text).unwrap();
        run(&folder, program, "run a.json", 2)
    };
    let error = refuse(BANK, r#"{ "invoke": { "client": 1, "command": { "Deposit": { "to": 1 } } } }"#);
    assert!(error.contains("missing field `amount`") && error.contains("a.json:1:"), "{error}");
    let error =
        refuse(BANK, r#"{ "invoke": { "client": 1, "command": { "Balance": { "of": 1, "x": 2 } } } }"#);
    assert!(error.contains("unknown field `x`"), "{error}");
    let error = refuse(PRIMARY_BACKUP, r#"{ "wipe": 2 }"#);
    assert!(error.contains("primary-backup does not support the fault `wipe`"), "{error}");
}

#[test]
fn a_new_scenario_suits_the_system() {
    for program in [BANK, PRIMARY_BACKUP] {
        let folder = tempfile::tempdir().unwrap();
        run(&folder, program, "new a.json", 0);
        run(&folder, program, "run a.json", 0);
    }
}

#[test]
fn injected_bugs_are_found_in_another_system() {
    let folder = tempfile::tempdir().unwrap();
    assert!(run(&folder, BANK, "bugs follower_reads_locally --in swarm", 0).contains("linearizability"));
    assert!(run(&folder, PRIMARY_BACKUP, "bugs votes_twice", 2).contains("primary-backup declares none"));
}

#[test]
fn a_new_crate_holds_the_primary_with_backups() {
    let folder = tempfile::tempdir().unwrap();
    run(&folder, BANK, "new --system primary-backup", 0);
    let created = folder.path().join("primary-backup");
    assert_eq!(
        fs::read_to_string(created.join("src/lib.rs")).unwrap(),
        include_str!("../../src/primary_backup.rs")
    );
    assert!(run(created, env!("CARGO"), "metadata --no-deps --offline", 0).contains("seaworthy-sim"));
    assert!(run(&folder, BANK, "new --system primary-backup", 2).contains("already exists"));
    for name in ["type", "message-orders"] {
        assert!(run(&folder, BANK, &format!("new --system {name}"), 2).contains("is a reserved name"));
    }
}

#[test]
fn an_input_of_random_bytes_is_replayed_and_shrunk() {
    let folder = tempfile::tempdir().unwrap();
    // Three clients and five actions: the disk of the primary is slow, it crashes, it restarts, and two actions let time pass.
    let input =
        [0, 0, 0, 0, 0, 0, 3, 0, 5, 19, 0, 0, 250, 5, 200, 0, 0, 8, 30, 0, 0, 16, 255, 0, 0, 16, 255, 0, 0];
    let panic =
        catch_panic(|| seaworthy_examples::primary_backup::system().fuzz(&input)).unwrap_err().message;
    assert!(panic.starts_with("VIOLATION durability") && panic.contains("cargo run -- replay"), "{panic}");
    fs::write(folder.path().join("input"), input).unwrap();
    assert!(run(&folder, PRIMARY_BACKUP, "replay --fuzz-input input", 1).contains("Shrink:"));
    assert!(
        run(&folder, PRIMARY_BACKUP, "shrink --fuzz-input input --candidates 50", 0).contains("violated")
    );
}

#[test]
fn a_program_lists_the_properties_of_its_own_system() {
    assert!(run(".", BANK, "list properties", 0).contains("Holds after every step."));
    let list = run(".", PRIMARY_BACKUP, "list --quiet", 0);
    assert!(list.contains("linearizability") && !list.contains("election_safety"), "{list}");
}

#[test]
fn viewstamped_replication_passes_and_its_mistakes_in_view_changes_are_found() {
    let folder = tempfile::tempdir().unwrap();
    let program = env!("CARGO_BIN_EXE_viewstamped");
    run(&folder, program, "sweep --seeds 2 --swarm-seeds 40", 0);
    let mistakes = "truncates_before_state_transfer longest_log_wins view_change_not_durable";
    let report = run(&folder, program, &format!("bugs {mistakes} --searches 1"), 0);
    assert!(
        report.contains("drops its uncommitted entries") && report.contains("3 of 3 bugs found"),
        "{report}"
    );
}

#[test]
fn chain_replication_passes_a_sweep() {
    let folder = tempfile::tempdir().unwrap();
    run(&folder, env!("CARGO_BIN_EXE_chain_replication"), "sweep --seeds 2 --swarm-seeds 20", 0);
}

#[test]
fn each_guarantee_of_the_gossiped_set_finds_its_bug_and_nothing_without_it() {
    let folder = tempfile::tempdir().unwrap();
    let program = env!("CARGO_BIN_EXE_gossip_set");
    fs::copy("scenarios/gossip_set/storage-crashes.json", folder.path().join("a.json")).unwrap();
    run(&folder, program, "run a.json", 0);
    run(&folder, program, "sweep --seeds 1 --swarm-seeds 10", 0);
    let only_states = " --without read_your_writes --without monotonic_reads";
    for (bug, options, property, words) in [
        ("answers_before_sync", only_states, "no_lost_updates", "had it when it crashed"),
        ("merge_keeps_removed", only_states, "no_lost_updates", "but no node has it"),
        ("gossips_only_once", "", "convergence", "still lacks operation"),
        (
            "proxy_picks_any_node",
            " --without monotonic_reads",
            "read_your_writes",
            "an earlier update of the same",
        ),
        ("gossip_not_stored", "", "monotonic_reads", "the same client had read"),
    ] {
        let report =
            run(&folder, program, &format!("sweep --inject {bug} --max-failures 1 --all-rows{options}"), 1);
        let report = report.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(report.contains(&format!("VIOLATION {property}")) && report.contains(words), "{report}");
        if bug == "gossips_only_once" {
            run(&folder, program, "keep --candidates 100 -o kept.json", 0);
            run(&folder, program, "run kept.json#without-bugs", 0);
            run(&folder, program, "run kept.json", 1);
            run(&folder, program, "run kept.json --without convergence", 0);
        }
    }
}

/// The bugs of `opaque_raft` that a short search finds. Each of its others has a scenario.
const SOON_FOUND_IN_RAFT: [&str; 3] =
    ["learner_confirms_read", "truncates_always", "half_elects_and_commits"];

#[test]
fn each_mistake_of_a_protocol_has_a_scenario_that_fails_only_with_it() {
    for (protocol, program) in [
        ("viewstamped", env!("CARGO_BIN_EXE_viewstamped")),
        ("chain_replication", env!("CARGO_BIN_EXE_chain_replication")),
        ("opaque_raft", env!("CARGO_BIN_EXE_opaque_raft")),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let list = run(&folder, program, "list bugs --quiet", 0);
        let names = Vec::from_iter(list.lines().filter(|name| !SOON_FOUND_IN_RAFT.contains(name)));
        assert_eq!(names.len(), fs::read_dir(format!("scenarios/{protocol}")).unwrap().count(), "{list}");
        for name in names {
            let scenario = format!("scenarios/{protocol}/{}.json", name.replace('_', "-"));
            fs::copy(scenario, folder.path().join("a.json")).unwrap();
            // Some need a crash that loses a write, which depends on the seed.
            let sweep = "sweep a.json --seeds 20 --max-failures 1";
            run(&folder, program, sweep, 0);
            assert!(run(&folder, program, &format!("{sweep} --inject {name}"), 1).contains("VIOLATION"));
        }
    }
}

#[test]
fn answers_and_applied_entries_suffice_to_find_the_bugs_of_a_raft() {
    let folder = tempfile::tempdir().unwrap();
    let program = env!("CARGO_BIN_EXE_opaque_raft");
    let search = format!("bugs {} --searches 1 --seeds 100", SOON_FOUND_IN_RAFT.join(" "));
    assert!(run(&folder, program, &search, 0).contains("3 of 3 bugs found"));
    run(&folder, program, "sweep --seeds 0..0 --swarm-seeds 10", 0);
}
