//! `replay`, `shrink` and `keep` take the artifact of a fuzzer.

use crate::test_directory::TestDirectory;
use seaworthy_test_support::test_size::short_or_full;
use std::fs;

const HASH: &str = "0123456789abcdef0123456789abcdef01234567";

/// A failure at the seed 5.
fn failing() -> String {
    include_str!("../../../../docs/stale-read.json").replacen('{', r#"{ "seeds": [5],"#, 1)
}

fn compressed(text: &str) -> Vec<u8> {
    zstd::encode_all(text.as_bytes(), 3).unwrap()
}

/// The line with the seed and the fingerprint.
fn identity(output: &str) -> &str {
    output.lines().find(|line| line.starts_with("seed ")).unwrap()
}

#[test]
fn an_artifact_repeats_its_run_under_any_name_and_is_saved() {
    let directory = TestDirectory::new();
    fs::write(directory.path("plain.json"), failing()).unwrap();
    let by_seed = directory.run("replay plain.json --seed 5").expect(1, "VIOLATION linearizability");
    fs::write(directory.path(&format!("crash-{HASH}")), failing()).unwrap();
    fs::write(directory.path("renamed"), compressed(&failing())).unwrap();
    for argument in [&format!("crash-{HASH}"), "renamed", "--fuzz-input renamed", "--fuzz-input plain.json"] {
        let replayed = directory.run(&format!("replay {argument}")).expect(1, "Shrink:  seaworthy shrink ");
        assert_eq!(identity(&replayed.stdout), identity(&by_seed.stdout), "{argument}");
    }
    directory.run("replay").expect(1, "same violation, same fingerprint");
}

#[test]
fn an_artifact_is_shrunk_and_kept() {
    let directory = TestDirectory::new();
    fs::write(directory.path("artifact"), compressed(&failing())).unwrap();
    let limit = short_or_full("--candidates 2", "--candidates 30");
    directory.run(&format!("shrink artifact {limit}")).expect(0, "violates linearizability");
    directory.run(&format!("keep --fuzz-input artifact {limit} -o kept.json")).expect(0, "kept as kept.json");
    directory.run("run kept.json").expect(1, "VIOLATION linearizability");
}

#[test]
fn an_input_that_cannot_be_shrunk_is_refused_with_the_reason() {
    let directory = TestDirectory::new();
    let bytes = compressed(&failing());
    for (folder, bytes, reason) in [
        ("cut", &bytes[..bytes.len() / 2], "the file cannot be read"),
        ("message_orders", b"no scenario", "error[E0"),
        ("schedule", b"", "violates no property"),
        ("kv_command", b"GET k", "does not run a cluster"),
        ("elsewhere", b"GET k", "must be in a folder named after a fuzz target"),
    ] {
        fs::create_dir(directory.path(folder)).unwrap();
        fs::write(directory.path(&format!("{folder}/crash-{HASH}")), bytes).unwrap();
        directory.run(&format!("shrink {folder}/crash-{HASH}")).expect(2, reason);
    }
}
