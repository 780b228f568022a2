//! The default output of a sweep of our Raft fits on one screen, and `--all-rows` has the rest.

use crate::test_directory::{TestDirectory, json};
use std::fs;

#[test]
fn a_sweep_that_passes_shows_what_it_tried_three_gaps_and_its_verdict() {
    let directory = TestDirectory::new();
    let sweep = "sweep --runs 6 --html page.html";
    let stdout = directory.run(sweep).expect(0, "  - --runs left out ").fits(15).stdout;
    assert!(stdout.starts_with("Tried ") && stdout.ends_with("\nok: 6 runs, 6 distinct\n"), "{stdout}");
    let shown = stdout.matches("\n  - ").count();
    let all = json(&directory.run(&format!("{sweep} --format json")).stdout)["not_tested"].clone();
    let all = all.as_array().unwrap().len();
    assert!(
        shown <= 3 && stdout.contains(&format!("(and {} more, see --all-rows)", all - shown)),
        "{stdout}"
    );
    let report = directory.run(&format!("{sweep} --all-rows")).expect(0, " times real time").stdout;
    assert_eq!(report.matches("\n  - ").count(), all, "{report}");
}

#[test]
fn a_sweep_ends_with_its_cause_and_a_command_that_repeats_it() {
    require!(bash);
    let directory = TestDirectory::new();
    let long_folder = ["folder"; 40].join("/");
    for (bug, out) in [("votes_twice", "out"), ("no_up_to_date_check", &long_folder)] {
        let sweep = format!("seaworthy sweep message-orders --inject {bug} --max-failures 1 --out {out}");
        let result = directory.shell(&format!("{sweep} --html page.html 2>&1")).expect(1, "\n1 FAILED: ");
        let command = result.expect(1, "\nVIOLATION ").expect(1, "\n* ").command_after_one_cause();
        directory.shell(&command).expect(1, "same fingerprint").expect(1, "At the end:");
    }
    directory.run("sweep failing.json").expect(1, "same expectation in 10 runs").command_after_one_cause();
}

#[test]
fn two_bugs_of_reads_have_different_ids_and_the_released_id_covers_both() {
    let directory = TestDirectory::new();
    let sweep = |scenario: &str, known: &str| {
        fs::write(directory.path("known.txt"), format!("{known} a reason\n")).unwrap();
        directory.run(&format!("sweep {scenario} --seeds 2 --known known.txt"))
    };
    let released = "linearizability.read_quorum-fdf7155c";
    let scenarios = ["read_unconfirmed", "any_round_confirms"].map(|bug| {
        let late = r#""rules": [{ "to": 1, "verdict": { "delay": "20ms" } }],"#;
        let text = format!(
            r#"{{ "name": "reads", "claim": "It holds.", "duration": "2s", "injected": ["{bug}"], {late}
                "workload": {{ "clients": 5 }}, "timeline": [{{ "at": "0s", "do": {{ "campaign": 1 }} }}] }}"#
        );
        fs::write(directory.path(&format!("{bug}.json")), text).unwrap();
        format!("{bug}.json")
    });
    let ids = scenarios.each_ref().map(|scenario| {
        let stdout = sweep(scenario, "no_panic-00000000").expect(1, "same rule in 2 runs").stdout;
        stdout.lines().find_map(|line| line.strip_prefix("Cause:")).unwrap().trim().to_owned()
    });
    for (scenario, [own, other]) in scenarios.iter().zip([[0, 1], [1, 0]]) {
        sweep(scenario, &ids[other]).expect(1, &format!("Cause:   {}", ids[own]));
        let stdout = sweep(scenario, released).stdout;
        assert!(stdout.contains(&format!("known cause {released} in 2 runs")), "{stdout}");
    }
}

#[test]
fn a_cluster_without_a_leader_is_explained_by_its_states_and_its_refused_votes() {
    let directory = TestDirectory::new();
    let text = r#"{ "name": "stuck", "claim": "It holds.", "duration": "1s", "injected": ["index_and_term"],
        "workload": { "clients": 3 }, "cluster": { "nodes": 2, "initial": [
            { "node": 1, "term": 2, "log": [1, 1, 1] }, { "node": 2, "term": 2, "log": [1, 2] }] } }"#;
    fs::write(directory.path("stuck.json"), text).unwrap();
    let result = directory.run("sweep stuck.json --seeds 1").fits(30);
    let result = result.expect(1, "At the end, no node leads:\n  n1@2 ").expect(1, "\n  n2@2 ");
    result.expect(1, "n1 ← n2@3 PreVote last").expect(1, "n2 ← n1@3 PreVote last");
}

#[test]
fn a_failure_says_if_it_does_not_need_the_injected_bug() {
    let directory = TestDirectory::new();
    let note = "This run fails in the same way without injecting `votes_twice`";
    directory.run("sweep failing.json --inject votes_twice --seeds 1").expect(1, note);
    directory.replay().expect(1, note);
    let caused =
        directory.run("sweep message-orders --inject votes_twice --max-failures 1").expect(1, "VIOLATION");
    assert!(!caused.stdout.contains("without injecting"), "{}", caused.stdout);
}

#[test]
fn each_of_several_causes_has_its_id_and_its_command() {
    let directory = TestDirectory::new();
    let names = Vec::from_iter((1..=12).map(|number| format!("s{number}")));
    for (number, name) in (100..).zip(&names) {
        directory.scenario(name, &format!(r#"{{"elections_at_least": {number}}}"#));
    }
    let sweep = |count: usize| {
        let files = names[..count].join(".json ");
        directory.run(&format!("sweep {files}.json --seeds 1 --max-failures 20")).expect(1, "")
    };
    let counts =
        |text: &str| ["\nEXPECTATION ", "\nCause: ", "\nReplay: "].map(|it| text.matches(it).count());
    assert_eq!(counts(&sweep(3).fits(30).stdout), [3; 3]);
    assert_eq!(counts(&sweep(12).expect(1, "the first 10 of 12 causes").stdout), [10; 3]);
}

#[test]
fn many_known_causes_leave_room_for_the_verdict() {
    let directory = TestDirectory::new();
    let reason = "a long reason ".repeat(30);
    let known = String::from_iter((0..40).map(|number| format!("no_panic-{number:08x} {reason}\n")));
    fs::write(directory.path("known.txt"), known).unwrap();
    let sweep = "sweep calm.json --seeds 1 --known known.txt";
    directory.run(sweep).expect(0, " more (see --all-rows)\n").expect(0, "\nok: 1 run").fits(15);
    assert_eq!(directory.run(&format!("{sweep} --all-rows")).stdout.matches("did not appear").count(), 40);
}

#[test]
fn merged_shards_look_like_the_whole_sweep() {
    require!(bash);
    let directory = TestDirectory::new();
    let merged = |sweep: &str| {
        directory.shell(&format!(
            "for k in 1 2; do seaworthy {sweep} --format json --shard $k/2; done >all 2>log"
        ));
        directory.run("merge all")
    };
    let passing = "sweep swarm --seeds 4";
    assert_eq!(merged(passing).expect(0, "Tried ").stdout, directory.run(passing).stdout);
    let failing = "sweep failing.json --seeds 4";
    let whole = directory.run(failing).stdout;
    let merged = merged(failing);
    assert!(merged.stdout.lines().all(|line| whole.lines().any(|own| own == line)), "{}", merged.stdout);
    merged.expect(1, "\nEXPECTATION missed: ").command_after_one_cause();
}

#[test]
fn coverage_takes_its_kind_only_after_an_equals_sign() {
    let directory = TestDirectory::new();
    let bare = directory.run("sweep --coverage calm.json --seeds 1").expect(0, "received by a");
    assert_eq!(directory.run("sweep --coverage=protocol calm.json --seeds 1").stdout, bare.stdout);
    directory.run("sweep --coverage=code calm.json").expect(2, "--coverage=code needs a system file");
    directory.run("sweep --coverage=lines calm.json").expect(2, "invalid value 'lines'");
}
