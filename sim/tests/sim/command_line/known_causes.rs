//! A sweep goes on past the causes in a file, and fails only for others.

use crate::test_directory::{TestDirectory, json};
use seaworthy_sim::prelude::*;
use seaworthy_test_support::skip;
use serde_json::Value;
use std::fs;

/// Users commit ids, so these must never change.
const OF_EXPECTATION: &str = "expectation-b381646e";
const OF_SECOND_VOTE: &str = "vote_once.granted-4e7e7212";

const SWEEP: &str = "sweep failing.json calm.json --seeds 4";

fn with_known_expectation() -> TestDirectory {
    let directory = TestDirectory::new();
    let text =
        format!("# Ours\r\n\r\n{OF_EXPECTATION}  too <few> elections\r\n{OF_SECOND_VOTE}\tfixed soon\r\n");
    fs::write(directory.path("known.txt"), text).unwrap();
    directory
}

#[track_caller]
fn result(directory: &TestDirectory, command: &str, code: i32) -> Value {
    let result = directory.run(&format!("{command} --format json"));
    assert_eq!(result.code, code, "{}", result.text());
    json(&result.stdout)
}

#[test]
fn a_known_cause_is_counted_in_each_format_and_is_not_ok() {
    let directory = with_known_expectation();
    let sweep = format!("{SWEEP} --known known.txt --max-failures 1");
    for (options, part) in [
        ("--html page.html", "no new failure: 8 runs, 4 ok, 4 known"),
        ("--quiet", "did not appear: fixed soon"),
        ("--format junit", "in 4 runs: too &lt;few&gt; elections</skipped>"),
        ("--format github", "::warning title=seaworthy::known cause expectation-"),
    ] {
        directory.run(&format!("{sweep} {options}")).expect(0, part);
    }
    assert!(fs::read_to_string(directory.path("page.html")).unwrap().contains("too &lt;few&gt; elections"));
    let saved = &result(&directory, &sweep, 0)["known_causes"][OF_EXPECTATION]["forms"][0]["shortest"];
    directory.run(&format!("replay {}", saved["artifact"].as_str().unwrap())).expect(1, "same fingerprint");
    assert_eq!(fs::read_dir(directory.path("seaworthy.out/known")).unwrap().count(), 1);
    assert_eq!(fs::read_dir(directory.path("seaworthy.out")).unwrap().count(), 1);
    directory.scenario("calm", r#"{"elections_at_least": 999}"#);
    directory.run(&sweep).expect(1, "Cause:   expectation-");
}

#[test]
fn shards_with_and_without_the_file_merge_to_the_whole_sweep() {
    let directory = with_known_expectation();
    let whole = result(&directory, &format!("{SWEEP} --known known.txt"), 0);
    for (file, options, code) in [("1", "1/2", 1), ("2", "2/2", 1), ("known", "2/2 --known known.txt", 0)] {
        let shard = result(&directory, &format!("{SWEEP} --shard {options}"), code);
        fs::write(directory.path(&format!("{file}.json")), shard.to_string()).unwrap();
    }
    assert_eq!(result(&directory, "merge 1.json 2.json", 1)["causes"][0]["id"], OF_EXPECTATION);
    for merge in ["merge 1.json 2.json --known known.txt", "merge 1.json known.json"] {
        let merged = result(&directory, merge, 0);
        for key in ["known", "known_causes", "ok", "expectations", "failures", "fingerprint"] {
            // A shard without the file has saved its runs as new failures.
            let [merged, whole] =
                [&merged, &whole].map(|sweep| sweep[key].to_string().replace("/known/", "/"));
            assert_eq!(merged, whole, "{merge}: {key}");
        }
    }
}

#[test]
fn a_test_passes_with_a_known_cause_whose_rule_is_counted_as_violated() {
    let directory = with_known_expectation();
    let sweep = result(&directory, "sweep swarm --inject votes_twice --seeds 2 --known known.txt", 0);
    let cause = &sweep["known_causes"][OF_SECOND_VOTE];
    assert_eq!(cause["violated"]["vote_once"], sweep["known"]);
    directory
        .run("sweep swarm --inject votes_twice --seeds 2 --known known.txt")
        .expect(0, "from a rule alone");
    let seed = cause["shortest"]["seed"].as_u64().unwrap();
    Sweep::<Raft>::generator("swarm")
        .inject("votes_twice")
        .seeds(seed..seed + 1)
        .known(directory.path("known.txt"))
        .assert_holds();
}

#[test]
fn the_file_may_have_any_ends_of_lines_a_byte_order_mark_or_utf_16() {
    let directory = with_known_expectation();
    let sweep = format!("{SWEEP} --known known.txt");
    let clean = result(&directory, &sweep, 0)["known_causes"].clone();
    let text = fs::read_to_string(directory.path("known.txt")).unwrap();
    let marked = format!("\u{feff}{text}");
    let utf_16 = |text: &str, bytes: fn(u16) -> [u8; 2]| Vec::from_iter(text.encode_utf16().flat_map(bytes));
    for bytes in [
        text.replace("\r\n", "\r").into_bytes(),
        text.replacen("\r\n", "\r", 2).into_bytes(),
        marked.clone().into_bytes(),
        utf_16(&marked, u16::to_le_bytes),
        utf_16(&marked, u16::to_be_bytes),
        text.replace("\r\n", "\n").into_bytes(),
    ] {
        fs::write(directory.path("known.txt"), bytes).unwrap();
        assert_eq!(result(&directory, &sweep, 0)["known_causes"], clean);
    }
    for (bytes, error) in [
        (utf_16(&text, u16::to_le_bytes), "UTF-16 without a byte order mark"),
        (b"# one\r# caf\xe9\r".to_vec(), "line 2 is not valid UTF-8; save the file as UTF-8"),
    ] {
        fs::write(directory.path("known.txt"), bytes).unwrap();
        directory.run(&sweep).expect(2, error);
    }
}

#[test]
fn a_mistake_in_the_file_is_refused_with_its_line() {
    let directory = TestDirectory::new();
    let sweep = format!("{SWEEP} --known known.txt");
    directory.run(&sweep).expect(2, "cannot read the known causes");
    for (text, error) in [
        ("\nno_panic all of them", "known.txt:2: `no_panic` is not an id"),
        ("no_panic-0123abcd ", "known.txt:1: no_panic-0123abcd has no reason"),
        ("a-0123abcd x\na-0123abcd y", "known.txt:2: a-0123abcd is listed twice"),
        (&"#".repeat(2 << 20), "larger than 1 MiB"),
    ] {
        fs::write(directory.path("known.txt"), text).unwrap();
        directory.run(&sweep).expect(2, error);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn crashes_differ_by_their_stacks_and_keep_their_ids_after_an_edit_in_another_folder() {
    require!(linux_host);
    const SOURCE: &str = "#include <sys/random.h>
        static volatile int *volatile nowhere;
        static void parse(void) { *nowhere = 1; }
        static void compact(void) { nowhere[1] = 2; }
        int main(void) { char coin; getrandom(&coin, 1, 0); coin & 1 ? parse() : compact(); }";
    const OF_PARSE: &str = "no_panic-b8ad064c";
    for (line, flags) in [(4, "-g"), (9, "-g -O2")] {
        let directory = TestDirectory::new();
        if directory.shell("command -v cc").code != 0 {
            return skip::needs("cc");
        }
        for (file, text) in [
            ("two.c", &*("\n".repeat(line - 4) + SOURCE)),
            ("seaworthy.toml", "name = 'two'\nstart = 'exec ./two'"),
            ("x.json", r#"{"name": "x", "claim": "It works.", "duration": "1s", "cluster": {"nodes": 1}}"#),
            ("known.txt", &format!("{OF_PARSE} in the parser")),
        ] {
            fs::write(directory.path(file), text).unwrap();
        }
        directory.shell(&format!("cc {flags} two.c -o two")).expect(0, "");
        let sweep = result(&directory, "sweep x.json --seeds 8 --known known.txt --html page.html", 1);
        assert_eq!(sweep["known_causes"][OF_PARSE]["places"][0], format!("two.c:{}", line - 1), "{sweep}");
        let [new] = &sweep["causes"].as_array().unwrap()[..] else { panic!("{sweep}") };
        assert_eq!(new["place"], format!("two.c:{line}"));
        assert_eq!(new["functions"], serde_json::json!(["compact", "main"]));
        fs::write(directory.path("both.txt"), format!("{OF_PARSE} one\n{} two", new["id"].as_str().unwrap()))
            .unwrap();
        directory.run("sweep x.json --seeds 3 --known both.txt").expect(0, "3 runs, 0 ok, 3 known");
        let page = fs::read_to_string(directory.path("page.html")).unwrap();
        assert!(page.contains("1 new cause") && page.contains("/two</span>"), "{page}");
    }
}
