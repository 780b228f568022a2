//! The files that releases have stored, in `tests/released`, open whole.

use super::causes;
use super::json_subset::assert_contains;
use crate::requirements;
use crate::test_directory::{TestDirectory, json};
use flate2::read::GzDecoder;
use seaworthy_sim::internal::Link;
use seaworthy_sim::internal::artifact::{self, HistoryRecord, TraceRecord};
use seaworthy_sim::internal::report::{SCHEMA_VERSION, VERSION};
use seaworthy_test_support::skip;
use seaworthy_test_support::test_size::part_or_whole;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

pub(super) const FIRST: &str = "6d33db6";
const SECOND: &str = "2111e44";
const THIRD: &str = "681aaf6e";
const FOURTH: &str = "373902bf";
const FIFTH: &str = "d74d3336";
const SIXTH: &str = "280ac651";
const SEVENTH: &str = "22c8f7f2";
const EIGHTH: &str = "6dab60a3";
pub(super) const NINTH: &str = "cb7c272c";
pub(super) const TENTH: &str = "594f6168";

/// This scenario's bug shows only if a snapshot is half sent at a fixed time, and snapshots are sent faster than it assumes.
const OUTDATED: &str = "scenarios/planted/snapshots-mixed.json";

/// The stored commands that have another result, each after its release and archive. Each needs a line in the changelog.
const CORRECTED: &[(&str, &str, &str)] = &[
    (FIRST, "scenarios", "run scenarios/planted/snapshots-mixed.json exits with 1"),
    // Its known id was made from an exit code alone.
    (
        SEVENTH,
        "services",
        "--system json-log-a.toml sweep -j 1 --seeds 3 --known known.txt failure-exit/scenario.json exits with 1",
    ),
];

pub(super) fn releases() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released")
}

pub(super) fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

impl TestDirectory {
    /// A folder with the content of an archive.
    pub(super) fn unpacked(release: &str, name: &str) -> Self {
        Self::of_archive(release, &format!("sim-{name}"))
    }

    pub(super) fn of_archive(release: &str, name: &str) -> Self {
        let directory = Self { dir: tempfile::tempdir().unwrap() };
        let archive = releases().join(release).join(format!("{name}.tar.gz"));
        let mut archive = tar::Archive::new(GzDecoder::new(fs::File::open(archive).unwrap()));
        archive.unpack(&directory.dir).unwrap_or_else(|error| panic!("{release} {name}: {error}"));
        directory
    }

    /// The exit codes and arguments in `expected.txt`.
    pub(super) fn stored_commands(&self) -> Vec<(i32, String)> {
        let text = self.read("expected.txt");
        let lines = text.lines().map(|line| line.split_once(' ').unwrap());
        lines.map(|(code, arguments)| (code.parse().unwrap(), arguments.to_owned())).collect()
    }

    pub(super) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap()
    }

    fn edit(&self, file: &str, change: impl FnOnce(&mut Value)) {
        let mut value = json(&self.read(file));
        change(&mut value);
        fs::write(self.path(file), value.to_string()).unwrap();
    }
}

fn json_lines(text: &str) -> Value {
    text.lines().map(json).collect()
}

/// Runs every `step`th command of `expected.txt`. Its output must contain the same line of `texts.txt`, if that exists,
/// and a line for each of its `causes`.
fn changed_results(directory: &TestDirectory, causes: &[causes::Cause], step: usize) -> Vec<String> {
    let commands = directory.stored_commands();
    assert!(!commands.is_empty());
    for (end, _) in causes {
        assert!(commands.iter().any(|(_, arguments)| arguments.ends_with(end)), "no command ends with {end}");
    }
    let texts = fs::read_to_string(directory.path("texts.txt")).unwrap_or_default();
    let texts = texts.lines().chain(std::iter::repeat(""));
    let changes = commands.iter().zip(texts).step_by(step).filter_map(|((code, arguments), text)| {
        // A gap that the user cannot close is only in the full report.
        let shows_gap = arguments.starts_with("merge ") && !text.is_empty() && *code == 0;
        let result = directory.run(&format!("{arguments}{}", if shows_gap { " --all-rows" } else { "" }));
        assert!(!result.stdout.is_empty(), "{arguments}\n{}", result.stderr);
        let change = match result.code == *code {
            true if result.text().contains(text) => {
                format!("{arguments} lacks {}", causes::lost(causes, arguments, &result.text())?)
            }
            true => format!("{arguments} lacks {text}"),
            false => format!("{arguments} exits with {}", result.code),
        };
        println!("{change}:\n{}", result.text());
        Some(change)
    });
    changes.collect()
}

fn assert_stored_exit_codes(release: &str) {
    let mut archives = names_in(&releases().join(release));
    archives.retain(|name| name.starts_with("sim-"));
    let least = match release {
        NINTH => 1,
        SEVENTH | EIGHTH | TENTH => 2,
        SIXTH => 3,
        _ => 4,
    };
    assert!(least <= archives.len());
    for archive in &archives {
        let name = archive.strip_prefix("sim-").and_then(|name| name.strip_suffix(".tar.gz")).unwrap();
        if name == "process" && !requirements::bash() || name == "pack" && !requirements::linux_host() {
            continue;
        }
        assert_stored_results(&TestDirectory::unpacked(release, name), release, name);
    }
}

fn assert_stored_results(directory: &TestDirectory, release: &str, name: &str) {
    let mut changes = changed_results(directory, causes::of(release, name), part_or_whole(4, 1));
    changes.retain(|change| !CORRECTED.contains(&(release, name, change.as_str())));
    assert!(changes.is_empty(), "{release} {name}: {changes:#?}");
}

/// Fingerprints are not compared, because they depend on the compiler, the machine's libraries and our version.
#[test]
fn linux_programs_give_their_stored_exit_codes_and_causes() {
    require!(linux_host);
    for (release, name) in [(SIXTH, "program"), (SEVENTH, "services"), (EIGHTH, "settings-and-suites")] {
        let directory = TestDirectory::of_archive(release, &format!("sdk-{name}"));
        // Rust links with `cc`, so the machine has it.
        directory.shell("./build").expect(0, "");
        assert_stored_results(&directory, release, name);
    }
}

#[test]
fn a_stored_suspect_is_replayed_listed_and_merged() {
    require!(linux_host);
    // A simulated host has only the system's folders on its path.
    if !Path::new("/usr/bin/python3").exists() {
        return skip::needs("/usr/bin/python3");
    }
    for (release, name) in [(NINTH, "suspects"), (TENTH, "accepted-work")] {
        assert_stored_results(&TestDirectory::of_archive(release, &format!("sdk-{name}")), release, name);
    }
}

#[test]
fn another_rule_is_noticed_although_the_name_of_the_file_has_the_stored_text() {
    let directory = TestDirectory::unpacked(SIXTH, "histories");
    let arguments = "check --workload counter counter.jsonl";
    fs::write(directory.path("expected.txt"), format!("1 {arguments}")).unwrap();
    fs::write(directory.path("texts.txt"), "counter").unwrap();
    let changes = |line| changed_results(&directory, &[(arguments, line)], 1);
    assert_eq!(changes("VIOLATION *: counter.lost"), [""; 0]);
    for line in ["VIOLATION *: counter.stale", "ok *: counter.lost"] {
        assert_eq!(changes(line), [format!("{arguments} lacks {line}")]);
    }
}

#[test]
fn another_exit_code_and_a_lost_text_are_noticed() {
    let directory = TestDirectory::new();
    fs::write(directory.path("expected.txt"), "0 run calm.json\n1 run calm.json\n0 run calm.json\n").unwrap();
    fs::write(directory.path("texts.txt"), "ok\nok\nVIOLATION\n").unwrap();
    assert_eq!(
        changed_results(&directory, &[], 1),
        ["run calm.json exits with 0", "run calm.json lacks VIOLATION"]
    );
}

#[test]
fn every_file_of_the_first_release_gives_its_stored_exit_code() {
    assert_stored_exit_codes(FIRST);
}

#[test]
fn every_file_of_a_later_release_gives_its_stored_exit_code() {
    let mut later = names_in(&releases());
    later.retain(|name| name != FIRST && name != "README.md");
    assert!(
        [SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH, NINTH, TENTH]
            .iter()
            .all(|release| later.iter().any(|name| name == release))
    );
    later.iter().for_each(|release| assert_stored_exit_codes(release));
}

#[test]
fn every_record_of_a_saved_failure_is_read() {
    for (release, name) in [
        (FIRST, "saved-failures"),
        (SECOND, "saved-failures"),
        (SECOND, "missed-expectation"),
        (THIRD, "saved-failures"),
        (FOURTH, "saved-failures"),
        (FIFTH, "saved-failures"),
        (FIFTH, "harm"),
        (SIXTH, "saved-failures"),
        (SEVENTH, "saved-failures"),
        (EIGHTH, "saved-failures"),
        (NINTH, "waits-and-late-messages"),
        (TENTH, "saved-failures"),
        (TENTH, "mutants-and-deadlines"),
    ] {
        let directory = TestDirectory::unpacked(release, name);
        let mut replays = directory.stored_commands();
        replays.retain(|(_, arguments)| arguments.starts_with("replay ") && !arguments.contains("--known"));
        assert!(!replays.is_empty(), "{release} {name}");
        for (_, arguments) in replays {
            let folder = arguments.rsplit(' ').next().unwrap();
            let place = format!("{release} {folder}");
            let file = |name: &str| format!("{folder}/{name}");
            let saved = artifact::read(&directory.path(folder), &Default::default()).unwrap();
            let result = serde_json::to_value(&saved.result).unwrap();
            let mut stored = json(&directory.read(&file("result.json")));
            // The public record has no field for it. Another test reads it.
            stored.as_object_mut().unwrap().remove("evidence");
            assert_contains(&result, &stored, &place);

            let history: Vec<HistoryRecord> = saved.history().unwrap().map(Result::unwrap).collect();
            let stored = json_lines(&directory.read(&file("history.jsonl")));
            assert_contains(&serde_json::to_value(history).unwrap(), &stored, &place);

            let trace: Vec<TraceRecord> = saved.trace().unwrap().unwrap().map(Result::unwrap).collect();
            // The step that violates a property may have no line.
            assert!(saved.result.run.steps - trace.last().unwrap().step <= 1, "{place}");

            let same =
                if result["verdict"] == "violation" { "same violation" } else { "same missed expectation" };
            let version = match release {
                TENTH => "0.2.0",
                NINTH => "0.1.7",
                EIGHTH => "0.1.6",
                SEVENTH => "0.1.5",
                SIXTH => "0.1.4",
                FIFTH => "0.1.3",
                FOURTH => "0.1.2",
                THIRD => "0.1.1",
                _ => "0.1.0",
            };
            directory.run(&arguments).expect(1, same).expect(1, &format!("was saved by seaworthy {version}"));
        }
    }
}

#[test]
fn the_evidence_of_a_saved_failure_is_read_and_is_written_again() {
    let directory = TestDirectory::unpacked(SEVENTH, "saved-failures");
    let stored = json(&directory.read("failure/result.json"));
    directory.run(&format!("run failure/scenario.json --seed {}", stored["seed"])).expect(1, "VIOLATION");
    let written = json(&directory.read(directory.artifact().join("result.json").to_str().unwrap()));
    assert_contains(&written["evidence"], &stored["evidence"], "evidence");

    directory.edit("failure/result.json", |result| result["evidence"]["rule"] = "vote_once.other".into());
    directory.run("replay failure").expect(2, "there is no rule \"vote_once.other\"");
}

/// The trace is compressed, so its lines were counted with `zstd -dc`.
#[test]
fn a_saved_trace_has_all_its_lines() {
    let first = [("votes-twice", 14), ("figure-8-commits", 59), ("stale-read", 1268)];
    let third = [("votes-twice", 14), ("stale-read", 4511), ("progress", 581), ("missed-expectation", 238)];
    let fourth = [("learner-promotes-itself", 261), ("new-leader-drops-reads", 44)];
    let fifth = [("session", 294)];
    let sixth = [("failure", 628)];
    for (release, traces) in [
        (FIRST, &first[..]),
        (SECOND, &first),
        (THIRD, &third),
        (FOURTH, &fourth),
        (FIFTH, &fifth),
        (SIXTH, &sixth),
        (SEVENTH, &[("failure", 48)]),
        (EIGHTH, &[("failure", 23)]),
    ] {
        let directory = TestDirectory::unpacked(release, "saved-failures");
        for &(folder, lines) in traces {
            let saved = artifact::read(&directory.path(folder), &Default::default()).unwrap();
            assert_eq!(
                saved.trace().unwrap().unwrap().map(Result::unwrap).count(),
                lines,
                "{release} {folder}"
            );
        }
    }
}

#[test]
fn a_failure_of_another_version_is_never_called_fixed() {
    for release in [FIRST, SECOND, THIRD] {
        let directory = TestDirectory::unpacked(release, "saved-failures");
        directory.edit("stale-read/scenario.json", |scenario| {
            let bugs = if release == FIRST { "planted" } else { "injected" };
            scenario[bugs].as_array_mut().unwrap().clear();
        });
        let result = directory.run("replay stale-read").expect(3, "not repeated: another version saved");
        assert!(!result.stdout.contains("passes: "), "{}", result.stdout);
        directory.edit("stale-read/result.json", |result| result["version"] = VERSION.into());
        directory.run("replay stale-read").expect(0, "passes: ");
    }
}

#[test]
fn merged_shards_give_the_stored_totals() {
    for (release, files) in [
        (SECOND, ["1.json", "2.json"]),
        (THIRD, ["1.json", "2.json"]),
        (THIRD, ["failed-1.json", "failed-2.json"]),
        (FOURTH, ["failed-1.json", "failed-2.json"]),
        (FIFTH, ["not-judged-1.json", "not-judged-2.json"]),
        (SIXTH, ["shard-1.json", "shard-2.json"]),
        (SIXTH, ["points-1.json", "points-2.json"]),
    ] {
        let directory = TestDirectory::unpacked(release, "shards");
        let merged = json(&directory.run(&format!("merge {} --format json", files.join(" "))).stdout);
        let shards = files.map(|file| json(&directory.read(file)));
        for count in ["/runs", "/ok", "/steps", "/elections", "/messages/sent", "/operations/ok"] {
            let of = |summary: &Value| summary.pointer(count).unwrap().as_u64().unwrap();
            assert_eq!(of(&merged), shards.iter().map(of).sum::<u64>(), "{count}");
        }
        let failures = |summary: &Value| summary["failures"].as_array().unwrap().clone();
        for mut stored in shards.iter().flat_map(failures) {
            // The archive does not have the folders of the failures.
            stored["artifact"] = Value::Null;
            let is_same =
                |failure: &Value| ["argument", "seed"].iter().all(|key| failure[key] == stored[key]);
            assert_contains(&failures(&merged).into_iter().find(is_same).unwrap(), &stored, "failure");
        }
    }

    let directory = TestDirectory::unpacked(SECOND, "shards-with-failures");
    let merged = json(&directory.run("merge 1.json 2.jsonl --format json").stdout);
    assert_contains(&merged, &json(&directory.read("merged.json")), "merged");
}

#[test]
fn damaged_disks_are_counted_once_under_their_current_key() {
    let directory = TestDirectory::unpacked(SECOND, "shards");
    // The first releases wrote only the former key, and later ones wrote both.
    for (file, keys, count) in [("1.json", &["rot"][..], 1), ("2.json", &["rot", "corrupt_disk"], 2)] {
        directory.edit(file, |shard| {
            for key in keys {
                shard["faults"][key] = count.into();
                shard["scenarios"][0]["faults"][key] = count.into();
            }
        });
    }
    let faults = &json(&directory.run("merge 1.json 2.json --format json").stdout)["faults"];
    assert_eq!((faults.get("rot"), faults["corrupt_disk"].as_u64()), (None, Some(3)));
}

#[test]
fn merged_shards_keep_their_causes() {
    let causes = |summary: &str| {
        let name = |cause: &Value| ["name", "property", "rule", "after"].map(|key| cause[key].to_string());
        BTreeSet::from_iter(json(summary)["causes"].as_array().unwrap().iter().map(name))
    };
    let directory = TestDirectory::unpacked(SIXTH, "shards");
    let stored = &causes(&directory.read("shard-1.json")) | &causes(&directory.read("shard-2.json"));
    assert_eq!(stored.len(), 4);
    assert_eq!(causes(&directory.run("merge shard-1.json shard-2.json --format json").stdout), stored);
}

/// Merging needs neither the program nor the Linux host.
#[test]
fn merged_shards_keep_their_coverage() {
    let directory = TestDirectory::of_archive(EIGHTH, "sdk-settings-and-suites");
    let merged =
        json(&directory.run("merge shard-1.json shard-2.json --lcov lines.info --format json").stdout);
    let program = &merged["code"]["programs"][0];
    // These are the figures that 0.1.6 printed for the same command.
    for (unit, reached, all) in [("functions", 9, 10), ("lines", 66, 86), ("blocks", 83, 184)] {
        assert_eq!(program[unit], serde_json::json!({"reached": reached, "all": all}), "{unit}");
    }
    let lcov = directory.read("lines.info");
    assert_eq!(lcov.lines().filter(|line| line.starts_with("DA:") && line.ends_with(",1")).count(), 66);
}

#[test]
fn merged_shards_keep_their_excuses() {
    let directory = TestDirectory::unpacked(FIFTH, "shards");
    let merged = json(&directory.run("merge not-judged-1.json not-judged-2.json --format json").stdout);
    let shards = ["not-judged-1.json", "not-judged-2.json"].map(|file| json(&directory.read(file)));
    let mut sums = serde_json::json!({});
    for (property, excuses) in shards.iter().flat_map(|shard| shard["not_judged"].as_object().unwrap()) {
        for (excuse, runs) in excuses.as_object().unwrap() {
            let sum = &mut sums[property][excuse];
            *sum = (sum.as_u64().unwrap_or(0) + runs.as_u64().unwrap()).into();
        }
    }
    assert!(sums["linearizability"]["no_answer"].is_u64());
    assert_eq!(merged["not_judged"], sums);
}

#[test]
fn the_page_of_merged_shards_says_what_they_lack() {
    for (release, archive, files, part) in [
        (SECOND, "shards-with-failures", "1.json 2.jsonl", "so no check is shown as held"),
        (FOURTH, "shards", "failed-1.json failed-2.json", "href=\"sweep-causes/1.html\""),
        (
            FIFTH,
            "shards",
            "not-judged-1.json not-judged-2.json",
            "<b>no client got an answer in 5 of 8 runs</b>",
        ),
    ] {
        let directory = TestDirectory::unpacked(release, archive);
        let result = directory.run(&format!("merge {files} --html sweep.html"));
        assert!(result.code <= 1, "{}", result.stderr);
        let page = directory.read("sweep.html");
        assert!(page.contains("They do not list the checks") && page.contains(part), "{page}");
    }
}

#[test]
fn a_file_of_a_newer_schema_is_refused_with_the_remedy() {
    let newer = |file: &mut Value| file["schema_version"] = (SCHEMA_VERSION + 1).into();
    let remedy = format!("reads at most {SCHEMA_VERSION}: use a newer version");
    let directory = TestDirectory::unpacked(SECOND, "shards");
    directory.edit("2.json", newer);
    directory.run("merge 1.json 2.json").expect(2, &remedy);
    let directory = TestDirectory::unpacked(SECOND, "saved-failures");
    directory.edit("votes-twice/result.json", newer);
    directory.run("replay votes-twice").expect(2, &remedy);
}

#[test]
fn a_link_gives_its_scenario_and_seed() {
    for release in [SECOND, THIRD] {
        let directory = TestDirectory::unpacked(release, "link");
        let (_, arguments) = directory.stored_commands().remove(0);
        let link = Link::parse(&arguments).unwrap();
        let name = json(&link.scenario)["name"].as_str().unwrap().to_owned();
        directory.run(&arguments).expect(0, &format!("seed 0 · scenario {name} · "));
    }
}

#[test]
fn a_saved_history_shows_its_stale_read() {
    TestDirectory::unpacked(SECOND, "histories").run("check stale-read.jsonl").expect(1, "\"old\"");
    TestDirectory::unpacked(FIRST, "saved-failures")
        .run("check stale-read/history.jsonl")
        .expect(1, "\"old\"");
}

/// The script gives the recorded outputs of `examples/python/raft.py`. The scenario has no random times.
#[test]
fn a_process_of_protocol_1_gets_all_inputs_that_it_got_from_the_release() {
    require!(unix);
    let directory = TestDirectory::unpacked(SECOND, "process");
    directory.run("--system ./player.sh run scenario.json").expect(0, "operations ok 2");
    let inputs = |file: &str| {
        let mut inputs = json_lines(&directory.read(file));
        // Any version may draw other random numbers.
        let seeds = inputs.as_array_mut().unwrap().iter_mut().filter_map(|input| input.get_mut("seed"));
        seeds.for_each(|seed| *seed = seed.is_u64().into());
        inputs
    };
    assert_contains(&inputs("heard.jsonl"), &inputs("inputs.jsonl"), "input");
}

#[test]
fn scenarios_pass_if_a_new_checker_fires_first_or_their_control_needs_an_election() {
    let directory = TestDirectory::unpacked(FIRST, "scenarios");
    for name in
        ["stale-refusal-echoes-round", "transfer-never-expires", "index-before-term", "stale-vote-counted"]
    {
        directory.run(&format!("sweep scenarios/planted/{name}.json --seeds 0..20")).expect(0, "ok: 40 runs");
    }
}

#[test]
fn the_outdated_scenario_shows_its_bug_if_chunks_are_sent_one_by_one() {
    let directory = TestDirectory::unpacked(FIRST, "scenarios");
    directory.run(&format!("run {OUTDATED}")).expect(1, "expected liveness to be violated; nothing is");
    directory.edit(OUTDATED, |scenario| scenario["cluster"]["max_inflight_messages"] = 1.into());
    directory.run(&format!("sweep {OUTDATED} --seeds 0..20")).expect(0, "ok: 40 runs");
}
