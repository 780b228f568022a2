//! Suspects, with a server that fails to stop as the example.

use super::Seaworthy;
use super::facts_and_properties::detector;
use super::services::{services, timeline};
use super::system_files::{run, write_scenario};
use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::fs;

const STOP: [(u64, &str); 2] = [(3, r#""stop": 1"#), (4, r#""restart": 1"#)];
const FAILS: &str = "echo fatal: cannot flush; exit 1";

/// A server that runs this shell command when it gets SIGTERM.
pub(super) fn server(on_sigterm: &str) -> TestDirectory {
    let start = format!(
        "start = '''trap '{on_sigterm}' TERM; echo always true it runs >/proc/seaworthy; while :; do sleep 1000 & wait || :; done'''"
    );
    let directory = services("", &[("api", &start)]);
    write_scenario(&directory, &timeline(1, &STOP));
    directory
}

fn sweep(directory: &TestDirectory, options: &str) -> Value {
    json(&directory.run(&format!("sweep x.json --seeds 4 --format json{options}")).expect(3, "").stdout)
}

fn id_of_first(result: &Value) -> &str {
    result["suspects"][0]["id"].as_str().unwrap()
}

#[test]
fn only_a_stop_that_ends_with_an_error_or_never_ends_is_a_suspect() {
    require!(linux_host);
    for (on_sigterm, headline) in [
        ("exit 0", None),
        ("exit 143", None),
        ("sleep 20; exit 0", None),
        (FAILS, Some("api failed to stop cleanly after SIGTERM: exit code 1: fatal: cannot flush")),
        // The rest of the run is over by the time this stop ends.
        ("sleep 20; exit 3", Some("api failed to stop cleanly after SIGTERM: exit code 3")),
        (":", Some("api was still running 30s after SIGTERM, and had to be killed")),
    ] {
        let code = if headline.is_some() { 3 } else { 0 };
        let result = json(&server(on_sigterm).run("run x.json --format json").expect(code, "").stdout);
        assert_eq!(result["suspects"][0]["headline"].as_str(), headline, "{on_sigterm}");
    }
}

#[test]
fn a_failed_stop_ignores_what_was_printed_before_the_signal() {
    require!(linux_host);
    let suspect = |earlier: &str| {
        let start = format!(
            "start = '''trap 'exit 99' TERM; echo always true it runs >/proc/seaworthy; {earlier}; sleep 1000 & wait'''"
        );
        let directory = services("", &[("api", &start)]);
        write_scenario(&directory, &timeline(1, &STOP));
        let result = json(&directory.run("run x.json --format json").expect(3, "").stdout);
        assert_eq!(
            result["suspects"][0]["headline"],
            "api failed to stop cleanly after SIGTERM: exit code 99"
        );
        id_of_first(&result).to_owned()
    };
    assert_eq!(suspect("echo ERROR: unclean shutdown"), suspect("printf recovering"));
}

#[test]
fn a_shell_around_the_server_does_not_hide_its_exit_code() {
    require!(linux_host);
    let start = r#"start = '''echo always true it runs >/proc/seaworthy; sh -c 'trap "exit 3" TERM; sleep 1000 & wait'; echo done'''"#;
    run(&services("", &[("api", start)]), &timeline(1, &STOP), "")
        .expect(3, "stop cleanly after SIGTERM: exit code 3");
}

#[test]
fn a_stop_that_another_fault_hinders_is_counted_but_is_no_suspect() {
    require!(linux_host);
    let paused = timeline(1, &[STOP[0], (4, r#""pause": 1"#), (8, r#""resume": 1"#)]);
    let text = run(&server("sleep 28; sleep 4; exit 0"), &paused, "")
        .expect(0, "1 after SIGTERM: still running")
        .text();
    assert!(!text.contains("Suspect"), "{text}");
}

#[test]
fn a_sweep_ranks_a_suspect_below_its_verdict_and_saves_a_run_for_replay_and_shrink() {
    require!(linux_host);
    let directory = server(FAILS);
    let text = directory.run("sweep x.json --seeds 4 --all-rows").expect(3, "").stdout;
    let (_, below) = text.split_once("\nUNDECIDED: 4 runs, ").expect(&text);
    assert!(below.contains("; 1 suspect\n\nSuspects (") && below.contains("(in 4 of 4 runs)"), "{text}");
    assert!(text.lines().next_back().unwrap().starts_with("UNDECIDED: 1 suspect. Fix it, or"), "{text}");
    let saved =
        below.split_whitespace().find(|word| word.starts_with("seaworthy.out/suspects/")).expect(&text);
    directory
        .run(&format!("replay {saved}"))
        .expect(1, "SUSPECT")
        .expect(1, "same violation, same fingerprint");
    directory.run("replay").expect(1, "fatal: cannot flush");
    directory.run(&format!("shrink {saved} --candidates 10")).expect(0, "suspect.failed_stop");
    directory.replace("seaworthy.toml", FAILS, "exit 0");
    directory.run(&format!("replay {saved}")).expect(0, "passes");
}

#[test]
fn a_suspect_is_undecided_until_it_is_listed_as_known() {
    require!(linux_host);
    let directory = server(FAILS);
    let id = id_of_first(&sweep(&directory, "")).to_owned();
    directory
        .run("run x.json")
        .expect(3, "UNDECIDED 1 suspect")
        .expect(3, "exit code 1: fatal: cannot flush");
    directory.run("run x.json --fail-on-suspects").expect(1, &id);
    let strict = "sweep x.json --seeds 1 --fail-on-suspects";
    directory.run(&format!("{strict} --all-rows")).expect(1, "\nFAILED: 1 suspect");
    directory.run(&format!("{strict} --without suspect.failed_stop")).expect(0, "");
    fs::write(directory.path("known.txt"), format!("{id} harmless")).unwrap();
    let known = directory.run(&format!("{strict} --known known.txt")).expect(0, "1 run: harmless").text();
    assert!(!known.contains("did not appear") && !known.contains("SUSPECT"), "{known}");
    directory.run("run x.json --known known.txt").expect(0, "Known:   harmless");
    directory.run("replay x.json --seed 0").expect(3, &id);
    directory.run("replay x.json --seed 0 --known known.txt").expect(0, "");
    let listed = |name: &str| format!(r#"{}, "fail_on_suspects": ["{name}"]"#, timeline(1, &STOP));
    run(&directory, &listed("suspect.failed_stop"), "").expect(1, "SUSPECT");
    run(&directory, &listed("suspect.failed_stop-00000000"), "").expect(3, &id);
    run(&directory, &listed("failed_stop"), "").expect(2, "there is no suspect");
}

#[test]
fn two_ways_to_fail_have_two_ids() {
    require!(linux_host);
    let [one, same, other] = [
        "echo error: no flush of 7; exit 1",
        "echo error: no flush of 81; exit 1",
        "echo error: no lock; exit 1",
    ]
    .map(|on_sigterm| id_of_first(&sweep(&server(on_sigterm), "")).to_owned());
    assert_eq!(one, same);
    assert_ne!(one, other);
}

#[test]
fn every_format_and_merged_shards_have_the_suspects_and_what_was_not_tested() {
    require!(linux_host);
    let directory = server("echo \"error: <b>&\"; exit 1");
    let whole = sweep(&directory, "");
    assert_eq!(whole["suspects"][0]["runs"], 4);
    assert!(whole["not_tested"][0]["remedy"].is_string(), "{whole}");
    for shard in 1..=2 {
        let result = sweep(&directory, &format!(" --shard {shard}/2"));
        fs::write(directory.path(&format!("{shard}.json")), result.to_string()).unwrap();
    }
    let merged = json(&directory.run("merge 1.json 2.json --format json").expect(3, "").stdout);
    assert_eq!((&merged["suspects"], &merged["not_tested"]), (&whole["suspects"], &whole["not_tested"]));
    let merge = |code, options: &str, part: &str| {
        directory.run(&format!("merge 1.json 2.json {options}")).expect(code, part);
    };
    merge(3, "--html page.html --all-rows", "\nNot tested:\n  - ");
    merge(3, "--format junit", r#"<error type="suspect" message="api failed to stop"#);
    merge(3, "--format junit", r#"<testsuite name="not tested""#);
    merge(1, "--format junit --fail-on-suspects", r#"<failure type="suspect""#);
    merge(3, "--format github", "::error title=seaworthy suspect::api failed to stop");
    let page = fs::read_to_string(directory.path("page.html")).unwrap();
    let places = ["id=\"verdict\"", "error: &lt;b&gt;&amp;", "id=\"not-tested\"", "id=\"faults\""]
        .map(|part| page.find(part));
    assert!(places[0].is_some() && places.is_sorted() && !page.contains("<svg"), "{page}");
}

#[test]
fn two_leaders_of_a_protocol_are_a_suspect() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    seaworthy.expect(&detector("", ""), "new a.json", 0, &[]);
    let system = detector("", "output.update(leads=True, shown_term=3)");
    seaworthy.expect(&system, "sweep a.json --seeds 2", 3, &["Suspect: suspect.two_leaders-"]);
    seaworthy.expect(&system, "replay", 1, &["SUSPECT", "n1 and n2 were both leaders of term 3"]);
}
