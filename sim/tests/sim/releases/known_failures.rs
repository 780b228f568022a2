//! The ids, shards and saved runs that releases made of the failures in `tests/known-failures` still identify those failures.

use super::json_subset::assert_contains;
use super::stored_files::{NINTH, TENTH, names_in, releases};
use crate::program::CommandResult;
use crate::requirements;
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::test_size::plain_or_gate;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

const SWEEP: &str = "sweep scenario.json --seeds 1 --jobs 1 --fail-on-suspects";

/// The releases that have a `failures.tar.gz`, oldest first.
const WITH_ARCHIVES: [&str; 2] = [NINTH, TENTH];

/// The ids that these releases printed for each failure.
fn ids_by_failure(of_releases: &[String]) -> BTreeMap<String, BTreeSet<String>> {
    let mut ids = BTreeMap::<_, BTreeSet<_>>::new();
    let files = of_releases.iter().map(|release| releases().join(release).join("known.txt"));
    for file in files.filter(|file| file.exists()) {
        for line in fs::read_to_string(file).unwrap().lines() {
            let (id, names) = line.split_once(' ').unwrap();
            for name in names.split_whitespace() {
                ids.entry(name.to_owned()).or_default().insert(id.to_owned());
            }
        }
    }
    assert!(!ids.is_empty());
    ids
}

/// The failures that this machine can run. A plain `cargo test` runs a sample.
fn runnable<T>(failures: &BTreeMap<String, T>) -> impl Iterator<Item = (&String, &T)> {
    let sample = failures.iter().step_by(plain_or_gate(6, 1));
    sample.filter(|(name, _)| !name.starts_with("linux-") || requirements::linux_host())
}

/// Runs `seaworthy` with the system of this failure.
fn run(directory: &TestDirectory, failure: &str, arguments: &str) -> CommandResult {
    println!("{failure}: {arguments}");
    directory
        .shell(&format!("'{}/tests/known-failures/run' {failure} {arguments}", env!("CARGO_MANIFEST_DIR")))
}

fn list_as_known<'a>(directory: &TestDirectory, ids: impl IntoIterator<Item = &'a String>) {
    let lines = String::from_iter(ids.into_iter().map(|id| format!("{id} A reason.\n")));
    fs::write(directory.path("listed.txt"), lines).unwrap();
}

#[track_caller]
fn assert_known(result: &CommandResult, id: &str) {
    let is_counted = |line: &str| line.starts_with("known ") && line.contains(id) && line.contains(" 1 run");
    // A system whose only finding is a suspect has no checks of its own, so its sweep is `UNCHECKED`.
    let passes = result.code == 0 || result.code == 4 && id.starts_with("suspect.");
    assert!(
        passes && result.stdout.lines().any(is_counted),
        "{id}, exit code {}:\n{}",
        result.code,
        result.text()
    );
}

#[test]
fn each_released_id_covers_its_failure_and_no_other() {
    require!(bash);
    let failures = ids_by_failure(&names_in(&releases()));
    let all = BTreeSet::from_iter(failures.values().flatten().cloned());
    for (failure, ids) in runnable(&failures) {
        let directory = TestDirectory::new();
        // An older id would hide that a finer one has stopped matching, so each id gets its own sweep.
        for id in ids {
            list_as_known(&directory, [id]);
            // An error exit on the way to the listed failure is now a suspect of its own.
            let options = if id.starts_with("suspect.") { "" } else { " --without suspect.logged_exception" };
            assert_known(&run(&directory, failure, &format!("{SWEEP} --known listed.txt{options}")), id);
        }
        list_as_known(&directory, all.difference(ids));
        run(&directory, failure, &format!("{SWEEP} --known listed.txt")).expect(1, "Replay:");
    }
}

#[test]
fn a_saved_failure_or_suspect_is_repeated() {
    require!(bash);
    for release in WITH_ARCHIVES {
        let stored = TestDirectory::of_archive(release, "failures");
        for (failure, _) in runnable(&ids_by_failure(&[release.into()])) {
            let same = if failure == "expectation" { "same missed expectation" } else { "same violation" };
            let replay = format!("replay '{}'", stored.path(failure).join("saved").display());
            run(&TestDirectory::new(), failure, &replay).expect(1, same);
        }
    }
}

/// Merging needs neither the system nor the Linux host. It derives the ids of earlier releases from the shard's evidence.
#[test]
fn a_shard_keeps_its_causes_and_suspects_and_matches_each_released_id() {
    WITH_ARCHIVES.into_iter().for_each(assert_shards_keep_their_causes);
}

fn assert_shards_keep_their_causes(release: &str) {
    let directory = TestDirectory::of_archive(release, "failures");
    // A later release may make its ids from evidence that this one didn't record.
    let later = Vec::from_iter(WITH_ARCHIVES.into_iter().skip_while(|name| *name != release).skip(1));
    let mut so_far = names_in(&releases());
    so_far.retain(|name| !later.contains(&name.as_str()));
    let ids = ids_by_failure(&so_far);
    for failure in ids_by_failure(&[release.into()]).keys().step_by(plain_or_gate(3, 1)) {
        let merge = format!("merge {failure}/shard.json --fail-on-suspects");
        let merged = json(&directory.run(&format!("{merge} --format json")).expect(1, "").stdout);
        let mut stored = json(&directory.read(&format!("{failure}/shard.json")));
        let keys = if failure.contains("suspected") { &["suspects"][..] } else { &["failures", "causes"] };
        for key in keys {
            // The saved run is no longer in the folder that the shard names.
            stored[key][0].as_object_mut().unwrap().remove("artifact");
            assert_contains(&merged[key], &stored[key], failure);
        }
        for id in &ids[failure] {
            list_as_known(&directory, [id]);
            assert_known(&directory.run(&format!("{merge} --known listed.txt")), id);
        }
    }
}
