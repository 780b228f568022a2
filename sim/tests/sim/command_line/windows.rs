//! Files and paths as Windows has them give the same results as those of Unix.

use crate::test_directory::{TestDirectory, json};
use std::fs;
use std::path::Path;

/// Rewrites a file with the line endings of Windows.
fn with_crlf(path: &Path) {
    fs::write(path, fs::read_to_string(path).unwrap().replace('\n', "\r\n")).unwrap();
}

#[test]
fn a_scenario_with_crlf_has_the_same_run_and_the_same_errors() {
    let directory = TestDirectory::new();
    directory.replace("failing.json", "\"duration\"", "// A comment.\n\"duration\"");
    directory.scenario("wrong", "{\"election_at_least\":\n1}");
    for (file, code) in [("failing.json", 1), ("wrong.json", 2)] {
        let run = || directory.run(&format!("run {file}")).expect(code, file).text();
        let expected = run();
        with_crlf(&directory.path(file));
        assert_eq!(run(), expected);
    }
}

/// Git converts the text files of a committed failure, of shards and of known causes.
#[test]
fn saved_results_with_crlf_are_read() {
    let directory = TestDirectory::new();
    let sweep =
        "sweep message-orders --inject votes_twice --seeds 60 --max-failures 1 --shard 1/1 --format json";
    let summary = directory.run(sweep).expect(1, "vote_once").stdout;
    let id = json(&summary)["causes"][0]["id"].as_str().unwrap().to_owned();
    fs::write(directory.path("shard.json"), summary).unwrap();
    fs::write(directory.path("known.txt"), format!("# Known.\n{id} It is injected.\n")).unwrap();
    let saved = directory.artifact().display().to_string();
    for file in
        ["shard.json", "known.txt", &format!("{saved}/scenario.json"), &format!("{saved}/result.json")]
    {
        with_crlf(&directory.path(file));
    }
    directory.run(&format!("replay {saved}")).expect(1, "same violation, same fingerprint");
    directory.run("merge shard.json").expect(1, "vote_once");
    directory.run("merge shard.json --known known.txt --format json").expect(0, "\"known\":1");
}

/// This can fail only on Windows, where the nightly steps run it under wine.
#[test]
fn paths_in_results_and_in_source_code_have_forward_slashes() {
    let directory = TestDirectory::new();
    let folder = Path::new("mine").join("deep");
    fs::create_dir_all(directory.path("mine/deep")).unwrap();
    fs::rename(directory.path("failing.json"), directory.path("mine/deep/failing.json")).unwrap();
    let sweep = directory.run(&format!("sweep {} --seeds 1 --format json", folder.display()));
    let failure = &json(&sweep.stdout)["failures"][0];
    assert_eq!(failure["argument"], "mine/deep/failing.json");
    assert!(failure["artifact"].as_str().unwrap().starts_with("seaworthy.out/"), "{failure}");
    directory.run("keep").expect(0, "::file(\"scenarios/regressions/failing");
}
