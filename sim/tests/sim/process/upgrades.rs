//! Two programs in one cluster.

use super::{PYTHON, Seaworthy, broken};
use crate::program::{CommandResult, seaworthy, shell};
use seaworthy_test_support::test_size::{part_or_whole, plain_or_gate, short_or_full};

const ROLLING: &str = r#"{ "name": "rolling", "claim": "It holds.", "duration": "1500ms", "workload": { "clients": 1 },
    "old_nodes": "all", "timeline": [{ "at": "500ms", "do": { "upgrade": 1 } }, { "at": "1s", "do": { "upgrade": [2, 3] } }] }"#;

/// The command of `two_versions.py` with these arguments.
fn version(arguments: &str) -> String {
    format!("'{}' -S '{}/tests/sim/process/two_versions.py' {arguments}", *PYTHON, env!("CARGO_MANIFEST_DIR"))
}

impl Seaworthy {
    /// As [`Seaworthy::expect`], with an old program. Line breaks in the output do not count.
    #[track_caller]
    fn expect_of_pair(&self, [old, new]: [&str; 2], command: &str, code: i32, parts: &[&str]) -> String {
        std::fs::write(self.0.path().join("rolling.json"), ROLLING).unwrap();
        let mut program = seaworthy(&self.0);
        let result = CommandResult::of(
            program.args(["--system", new]).args(command.split(' ')).args(["--upgrade-from", old]),
        );
        let text = result.text();
        let words = Vec::from_iter(text.split_whitespace()).join(" ");
        assert_eq!(result.code, code, "{text}");
        parts.iter().for_each(|part| assert!(words.contains(part), "no {part:?} in: {text}"));
        text
    }
}

#[test]
fn the_default_sweep_finds_each_mistake_and_says_that_it_needs_both_versions() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let mistakes = [
        ("stored_format", "starting as the new version, from a disk that the old version had used"),
        ("message", "failed as the old version, on a message that n1 had sent as the new version"),
        ("meaning", "VIOLATION linearizability"),
    ];
    for (mistake, finding) in &mistakes[..part_or_whole(1, 3)] {
        let alone = ["old", "new"].map(|it| {
            format!("With the {it} version alone and the same restarts, this seed and 4 others do not fail.")
        });
        let pair = [&*version("old"), &version(&format!("new {mistake}"))];
        seaworthy.expect_of_pair(
            pair,
            "sweep --test-defaults --jobs 1 --all-rows",
            1,
            &[finding, &alone[0], &alone[1]],
        );
    }
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_compatible_pair_passes() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let pair = [&*version("old"), &version("new")];
    let seeds = short_or_full(plain_or_gate(3, 10), 40);
    seaworthy.expect_of_pair(
        pair,
        &format!("sweep upgrades --seeds {seeds} --jobs 2"),
        0,
        &[&format!("ok: {seeds} runs")],
    );
    let starts = ["n1 booted, as the old version", "n1 booted, as the new version", "upgrade 3"];
    seaworthy.expect_of_pair(pair, "run rolling.json --trace --verify-determinism", 0, &starts);
    // Without `old_nodes`, a mistake of the old program does not count.
    seaworthy.expect_of_pair([&version("old early"), pair[1]], "sweep staged --seeds 20 --jobs 1", 0, &[]);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_failure_of_two_programs_is_replayed_shrunk_and_kept() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let pair = [&*version("old"), &version("new stored_format")];
    let text = seaworthy.expect_of_pair(
        pair,
        "run rolling.json",
        1,
        &["n2, n3 had the old version, and n1 (since 0.500000s)"],
    );
    let replay = text.lines().find_map(|line| line.strip_prefix("Replay:  ")).unwrap();
    let replayed = CommandResult::of(&mut shell(seaworthy.0.path(), replay)).text();
    assert!(
        replayed.contains("same violation") && replayed.contains("With the old version alone"),
        "{replayed}"
    );
    seaworthy.expect(pair[1], "replay", 2, &["needs an old version of the system", "--upgrade-from"]);
    seaworthy.expect_of_pair(pair, "keep --output kept.json --jobs 1", 0, &["--upgrade-from"]);
    let kept: serde_json::Value = serde_json::from_str(&seaworthy.read("kept.json")).unwrap();
    assert_eq!(
        (kept["old_nodes"].to_string(), kept["timeline"].to_string().matches("upgrade").count()),
        ("[1]".into(), 1),
        "{kept}"
    );
    seaworthy.expect_of_pair(pair, "run kept.json", 1, &[]);
    seaworthy.expect_of_pair([pair[0], &version("new")], "run kept.json", 0, &[]);
    seaworthy.expect(pair[1], "run kept.json", 2, &["it has only one version", "--upgrade-from OLD"]);
    seaworthy.expect(pair[1], "sweep upgrades", 2, &["has only one version: name the old one"]);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn two_rafts_keep_their_own_features_and_must_both_be_deterministic() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let raft = broken("");
    seaworthy.expect_of_pair([&raft, &raft], "sweep upgrades --seeds 4 --jobs 1", 0, &["ok: 4 runs"]);
    let random = broken("output['notes'] = [str(os.getpid())]");
    seaworthy.expect_of_pair(
        [&random, &raft],
        "sweep calm.json --seeds 1",
        5,
        &["not deterministic: in `", "getpid"],
    );
    seaworthy.expect_of_pair(
        [&raft, &version("new")],
        "sweep",
        2,
        &["cannot run in the same cluster", "`guarantee` is null"],
    );
}

#[test]
fn a_rule_that_the_old_program_breaks_is_followed_to_its_harm() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let scenario = r#"{ "name": "mixed", "claim": "It holds.", "duration": "1s", "old_nodes": [2, 3] }"#;
    std::fs::write(seaworthy.0.path().join("mixed.json"), scenario).unwrap();
    let early = broken(
        "[send.update(early=True) for send in output.get('sends', []) if send['type'] == 'AppendReply']",
    );
    let pair = [&*early, &broken("")];
    let report = seaworthy.expect_of_pair(pair, "run mixed.json", 1, &["[persist_before_send.entries]"]);
    let harm = report.lines().find_map(|line| line.strip_prefix("Harm:    ")).unwrap();
    let command = format!("{harm} --runs 500 --candidates 3 --budget 10min");
    let found = CommandResult::of(&mut shell(seaworthy.0.path(), &command)).expect(1, "HARM found in ");
    assert!(found.stdout.contains("With the new version alone"), "{}", found.stdout);
}
