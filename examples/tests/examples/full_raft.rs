//! The glue of `docs/your-raft.md` works, hides none of its Raft's bugs, and leads to reports that show their causes.

use crate::command_line::run;
use crate::own_words::{assert_contains, folder_with};
use seaworthy_examples::full_raft::raft::Raft;
use seaworthy_sim::raft_library::{RaftNode, Sweep};

type Node = RaftNode<Raft>;

const PROGRAM: &str = env!("CARGO_BIN_EXE_full_raft");

/// `bug` may be followed by options.
fn report(scenario: &str, bug: &str) -> String {
    let folder = folder_with(&format!("full_raft/{scenario}"));
    run(&folder, PROGRAM, &format!("run a.json --inject {bug}"), 1)
}

#[test]
fn the_glue_needs_only_the_dependency_of_the_starter() {
    let glue = include_str!("../../src/full_raft/mod.rs");
    for line in glue.lines().filter(|line| line.starts_with("use ")) {
        assert!(line.starts_with("use seaworthy_sim::") || line.starts_with("use raft::"), "{line}");
    }
    assert!(!glue.contains("seaworthy_core"));
}

#[test]
fn without_its_bugs_it_passes_written_and_random_scenarios() {
    for name in [
        "every-feature",
        "read-at-a-new-leader",
        "late-read-round",
        "lost-timeout-now",
        "entry-is-replaced",
        "learner-has-the-newest-log",
    ] {
        Sweep::<Node>::file(format!("scenarios/full_raft/{name}.json")).seeds(0..3).assert_holds();
    }
    Sweep::<Node>::random().seeds(0..2).assert_holds();
}

#[test]
fn a_wrong_read_before_the_first_commit_reaches_its_client() {
    assert_contains(
        &report("read-at-a-new-leader", "reads_before_commit --harms-only"),
        &["VIOLATION linearizability", "as leader of term 2 with last 5@2, commit 3"],
    );
}

#[test]
fn a_report_shows_the_late_message_that_confirmed_a_stale_read() {
    assert_contains(
        &report("late-read-round", "old_round_confirms --harms-only"),
        &[
            "n2 sent ReadRoundReply at 0.203000s, and n1 received it at 1.203000s, before the read arrived.",
            "n2 ← n1@1 ReadRound Message(Probe) { term: 1, round: 1 } ⇨ sends → n1 ReadRoundReply",
            "n1@1 booted",
            "n1 ← n2@1 ReadRoundReply Message(Probed) { term: 1, round: 1 } (sent 1s ago, own term 2)",
        ],
    );
}

/// Another transfer and several faults come after it.
#[test]
fn a_report_shows_the_transfer_that_blocks_all_writes() {
    assert_contains(
        &report("lost-timeout-now", "transfer_never_ends"),
        &[
            "At 0.700000s, n1 was told to transfer its leadership. It is still the leader, and has appended nothing since.",
            "n1 told to transfer leadership to n3",
            "⇥ n3 (rule) TimeoutNow",
        ],
    );
}

#[test]
fn a_report_says_that_an_entry_was_never_written() {
    assert_contains(
        &report("entry-is-replaced", "replaces_in_memory"),
        &[
            "n1 applied 2@2, but holds it only in memory: the log that it wrote has 2@1 instead",
            "n1 holds 2@2 in memory, but never wrote it.",
        ],
    );
}

/// The leader has committed nothing yet, so another checker is the first to notice.
#[test]
fn a_report_says_that_an_entry_was_never_written_before_it_is_applied() {
    let folder = folder_with("full_raft/entry-is-replaced");
    let path = folder.path().join("a.json");
    let rule = r#""rules": [{ "from": 3, "to": 2, "kind": "AppendReply", "verdict": "drop" }], "timeline""#;
    std::fs::write(&path, std::fs::read_to_string(&path).unwrap().replace(r#""timeline""#, rule)).unwrap();
    assert_contains(
        &run(&folder, PROGRAM, "run a.json --inject replaces_in_memory", 1),
        &["VIOLATION log_matching", "n1 received 2@2 to replace 2@1, but never wrote it"],
    );
}

#[test]
fn a_rule_whose_delayed_messages_are_all_lost_gets_a_warning() {
    for (heal, warns) in [("900ms", true), ("300ms", false)] {
        let scenario = format!(
            r#"{{ "name": "a", "claim": "It holds.", "duration": "1s",
            "rules": [{{ "from": 1, "to": 2, "after": "100ms", "before": "250ms", "verdict": {{ "delay": "400ms" }} }}],
            "timeline": [{{ "at": "0s", "do": {{ "campaign": 1 }} }}, {{ "at": "200ms", "do": {{ "isolate": 2 }} }},
                {{ "at": "{heal}", "do": "heal" }}] }}"#
        );
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("a.json"), scenario).unwrap();
        let text = run(&folder, PROGRAM, "run a.json", 0);
        assert_eq!(text.contains("every message that this rule delayed was then lost"), warns, "{text}");
    }
}

#[test]
fn keep_reuses_the_result_of_shrink_for_a_run_that_was_never_saved() {
    let folder = folder_with("full_raft/entry-is-replaced");
    let failure = "a.json#inject=replaces_in_memory --seed 5";
    run(&folder, PROGRAM, &format!("shrink {failure} -o small.json"), 0);
    assert_contains(&run(&folder, PROGRAM, &format!("keep {failure}"), 0), &["already shrunk"]);
}
