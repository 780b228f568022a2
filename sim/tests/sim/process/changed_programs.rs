//! A program that has only changed does not count as fixed.

use super::folders::{RUN, checkout};
use crate::test_directory::json;
use seaworthy_test_support::skip;
use std::fs;

const SYSTEM: &str = "--system checkout/test/s.toml";

/// Two threads add 1 under two separate locks.
const RACE: &str = "#include <pthread.h>
#include <stdio.h>
pthread_mutex_t lock; int sum;
static void add() {
    if (LOG) puts(\"adding\");
    pthread_mutex_lock(&lock); int seen = sum;
    if (!FIXED) { pthread_mutex_unlock(&lock); pthread_mutex_lock(&lock); }
    sum = seen + 1; pthread_mutex_unlock(&lock);
}
void *work(void *none) { add(); return none; }
int main() { pthread_t other; pthread_create(&other, 0, work, 0); work(0); pthread_join(other, 0); return sum != 2; }";

#[test]
fn a_replay_that_passes_by_chance_finds_the_failure_in_a_similar_run() {
    require!(linux_host);
    let directory = checkout(
        "/tmp",
        "echo 0 >bad",
        "start = 'read bad <bad; [ $(($(od -An -N1 -tu1 /dev/urandom) % 2)) != $bad ]'",
    );
    assert!((0..20).any(|seed| directory.run(&format!("{RUN} --seed {seed}")).code == 1));
    let replay = format!("{SYSTEM} replay {}", directory.artifact().display());

    fs::write(directory.path("checkout/test/bad"), "1\n").unwrap();
    directory.run(&format!("{replay} --similar 0")).expect(0, "passes: ");
    let found = json(&directory.run(&format!("{replay} --format json")).expect(1, "changed since").stdout);
    assert_eq!(
        (found["replay"].as_str(), found["verdict"].as_str()),
        (Some("same_failure"), Some("violation"))
    );
    directory
        .run(&format!("{SYSTEM} replay {}", found["artifact"].as_str().unwrap()))
        .expect(1, "same fingerprint");

    fs::write(directory.path("checkout/test/bad"), "2\n").unwrap();
    directory.run(&format!("{replay} --similar 5")).expect(0, "5 of 5 similar runs pass\npasses: ");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_kept_stall_follows_its_function_and_says_when_that_is_gone() {
    require!(linux_host);
    let directory = checkout("/tmp", "true", "start = 'exec ./race'");
    if directory.shell("command -v cc").code != 0 {
        return skip::needs("cc");
    }
    fs::write(directory.path("race.c"), RACE).unwrap();
    let build = |flags| {
        directory.shell(&format!("cc -g -pthread {flags} race.c -o checkout/test/race")).expect(0, "")
    };
    let run = |arguments| directory.run(&format!("{SYSTEM} {arguments}"));
    let rules = r#"[{"name": "stall", "nth": 1}, {"name": "stall", "probability": 0.2}]"#;
    fs::write(
        directory.path("x.json"),
        format!(r#"{{"name": "x", "claim": "It adds.", "fault_points": {rules}}}"#),
    )
    .unwrap();
    build("-DLOG=0 -DFIXED=0");
    run("sweep x.json --max-failures 1").expect(1, "VIOLATION");
    run("keep -o kept.json --candidates 40").expect(0, "kept as");
    let kept = fs::read_to_string(directory.path("kept.json")).unwrap();
    assert!(kept.contains(r#""function": "add""#) && kept.contains(r#""line": "race.c:"#), "{kept}");
    run("run kept.json").expect(1, "VIOLATION");

    for flags in ["-DLOG=1 -DFIXED=0", "-DLOG=0 -DFIXED=0 -O2"] {
        build(flags);
        let changed = run("sweep kept.json --max-failures 1").expect(1, "VIOLATION");
        assert!(!changed.stderr.contains("no longer exists"), "{}", changed.stderr);
    }
    build("-DLOG=0 -DFIXED=1");
    run("run kept.json").expect(0, "tried 1 of the 5 seeds");
    let fixed = run("sweep kept.json --seeds 500..503")
        .expect(0, "with 5 seeds that it used to fail with, and in 3 similar runs");
    assert!(!fixed.stderr.contains("no longer exists"), "{}", fixed.stderr);
    build("-DLOG=0 -DFIXED=1 -Dadd=increase");
    run("run kept.json").expect(0, "no longer exists: no program has the function `add`");
}

#[test]
fn a_kept_fault_finds_a_window_that_has_moved() {
    require!(linux_host);
    let start = "start = 'read delay <delay; [ ! -e /data/lock ]; sleep $delay; : >/data/lock; sleep 2; rm /data/lock'";
    let directory = checkout("/tmp", "echo 0 >delay", start);
    let run = |arguments| directory.run(&format!("{SYSTEM} {arguments}"));
    let scenario = r#"{"name": "x", "claim": "It starts.", "duration": "1s", "cluster": {"nodes": 1},
        "timeline": [{"at": "100ms", "do": {"kill": [1]}}, {"at": "200ms", "do": {"restart": [1]}}]}"#;
    fs::write(directory.path("x.json"), scenario).unwrap();
    run("run x.json").expect(1, "VIOLATION");
    run("keep -o kept.json --candidates 10").expect(0, "kept as");
    fs::write(directory.path("checkout/test/delay"), "0.5\n").unwrap();
    run("run kept.json").expect(0, "to try them all, plus similar runs");
    run("replay").expect(1, "same violation, found in");
    run("sweep kept.json --max-failures 1").expect(1, "VIOLATION");
    run("replay").expect(1, "same fingerprint");
}

#[test]
fn an_unrelated_exit_is_not_the_saved_failure() {
    require!(linux_host);
    let directory = checkout("/tmp", "echo 'echo lock 17 exists; exit 1' >script", "start = '. ./script'");
    directory.run(RUN).expect(1, "VIOLATION");
    for (script, summary) in [
        ("echo starting; echo lock 2f exists; exit 1", "same violation"),
        ("./missing", "different failure"),
        ("echo no such option; exit 1", "different failure"),
        ("echo lock 17 exists; exit 3", "different failure"),
    ] {
        fs::write(directory.path("checkout/test/script"), script).unwrap();
        directory.run(&format!("{SYSTEM} replay")).expect(1, summary);
    }
}

#[test]
fn a_program_that_prints_the_name_of_a_rule_has_not_broken_it() {
    require!(linux_host);
    let directory = checkout("/tmp", "true", "start = 'echo \"see [no_panic.child]\"; exit 1'");
    let object =
        |command: &str| json(&directory.run(&format!("{command} --format json")).expect(1, "").stdout);
    assert_eq!(object(RUN)["violation"]["rule"], "no_panic");
    let saved = directory.artifact();
    assert_eq!(
        json(&fs::read_to_string(directory.path(&format!("{}/result.json", saved.display()))).unwrap())["violation"]
            ["rule"],
        "no_panic"
    );
    let sweep = object(&format!("{SYSTEM} sweep {}/scenario.json --seeds 1", saved.display()));
    assert_eq!(sweep["failures"][0]["rule"], "no_panic");
    directory.run(&format!("{SYSTEM} replay --without no_panic.child")).expect(1, "same violation");
}
