//! `harm` follows a broken rule to what it costs.

use crate::test_directory::{TestDirectory, json};
use serde_json::Value;

/// The result of `harm` for a bundled scenario that shows an injected bug.
fn harm_of(directory: &TestDirectory, scenario: &str, options: &str, code: i32) -> Value {
    let command =
        format!("harm injected/{scenario} --seed 0 --candidates 30 --budget 10min --format json {options}");
    json(&directory.run(command.trim_end()).expect(code, r#""type":"harm""#).stdout)
}

#[test]
fn a_broken_rule_leads_to_a_scenario_that_breaks_it_first_and_then_does_harm() {
    let directory = TestDirectory::new();
    for (scenario, rule) in [
        ("vote-not-persisted", "persist_before_send.vote"),
        ("acknowledged-before-durable", "persist_before_send.entries"),
        ("figure-8-commits", "commit_justified.own_term"),
        ("lease-without-grant", "lease_exclusivity.election"),
        ("lease-too-long", "lease_exclusivity.length"),
        ("lease-survives-transfer", "lease_exclusivity.transfer"),
        ("lease-grant-forgotten-at-restart", "lease_exclusivity.vote"),
        ("any-round-confirms", "linearizability.read_quorum"),
        ("read-before-own-commit", "linearizability.read_index"),
    ] {
        let result = harm_of(&directory, scenario, "--runs 1000", 1);
        assert_eq!(
            [&result["rule"], &result["broken"]["rule"], &result["rules"][0]],
            [rule; 3],
            "{scenario}"
        );
        let shrunk = &result["harm"];
        assert_eq!(shrunk["run"]["violation"]["harm"], true, "{scenario}");
        // Without its expectation, the scenario shows what each set of checks reports first.
        let mut plain = shrunk["scenario"].clone();
        plain["expect"] = Value::Array(Vec::new());
        std::fs::write(directory.path("plain.json"), plain.to_string()).unwrap();
        let first = |options: &str| {
            let command = format!("run plain.json --seed {} --format json{options}", shrunk["seed"]);
            json(&directory.run(&command).expect(1, "").stdout)["violation"].clone()
        };
        assert_eq!(first(""), result["broken"], "{scenario}");
        assert_eq!(first(" --harms-only"), shrunk["run"]["violation"], "{scenario}");
    }
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn the_result_does_not_depend_on_the_number_of_threads() {
    let directory = TestDirectory::new();
    let [one, three] =
        ["--jobs 1", "--jobs 3"].map(|jobs| harm_of(&directory, "vote-not-persisted", jobs, 1));
    assert!(one["runs"].as_u64() > Some(1), "the given run has no harm");
    assert_eq!(one, three);
}

#[test]
fn a_run_that_breaks_an_avoided_rule_does_not_count() {
    let directory = TestDirectory::new();
    let found = harm_of(&directory, "vote-not-persisted", "", 1);
    assert!(found["rules"].as_array().unwrap().contains(&"vote_once.granted".into()), "{found}");
    // A vote that is not stored does harm only through a second vote.
    harm_of(
        &directory,
        "vote-not-persisted",
        &format!("--avoid vote_once.granted --runs {}", found["runs"]),
        3,
    );
    for (rule, reason) in [
        ("persist_before_send.vote", "it is the rule being followed"),
        ("durability.committed", "--without to look past a harm"),
        ("monotonicity.votes", "did you mean"),
    ] {
        directory.run(&format!("harm injected/vote-not-persisted --seed 0 --avoid {rule}")).expect(2, reason);
    }
}

/// The clocks break a lease, but it is the old backups that lose an entry.
#[test]
fn a_harm_that_does_not_need_the_rule_is_another_failure() {
    let directory = TestDirectory::new();
    let scenario = r#"{"name": "two-causes", "claim": "It holds.", "duration": "3s",
        "cluster": {"lease_drift": 0.01}, "network": {"latency": "1ms"}, "disk": {"sync": "1ms"},
        "liveness": {"check": false}, "timeline": [
            {"at": "0s", "do": {"back_up": 2}},
            {"at": "0s", "do": {"back_up": 3}},
            {"at": "700ms", "do": {"transfer_leadership": 1}},
            {"at": "1s", "do": {"isolate": 1}},
            {"at": "1s", "do": {"jump_clock": {"node": 3, "by": "160ms"}}},
            {"at": "1001ms", "do": {"jump_clock": {"node": 2, "by": "1s"}}},
            {"at": "2s", "do": {"restore_backup": 2}},
            {"at": "2s", "do": {"restore_backup": 3}}]}"#;
    std::fs::write(directory.path("two.json"), scenario).unwrap();
    let command = "harm two.json --seed 0 --candidates 200 --budget 10min";
    directory.run(command).expect(3, "also happens in a run that keeps lease_exclusivity.election");
    let result = json(&directory.run(&format!("{command} --format json")).expect(3, "").stdout);
    assert_eq!(result["harm"], Value::Null);
    assert_eq!(result["other_failure"]["run"]["violation"]["harm"], true);
}

#[test]
fn a_harmless_rule_gets_the_number_of_runs_and_no_verdict() {
    let directory = TestDirectory::new();
    let result = directory.run("harm injected/accepts-without-limit --seed 0 --runs 100");
    insta::assert_snapshot!(result.expect(3, "").stdout, @"
        no harm found in 100 runs that continued past bounded_resources.uncommitted
        This proves nothing: without this rule, a node can run out of memory.
        Try more --runs, or another failure with this rule: a harm may need more nodes or other settings.
    ");
    let result = harm_of(&directory, "accepts-without-limit", "--runs 2", 3);
    assert_eq!(
        (&result["runs"], &result["stopped"], &result["harm"]),
        (&2.into(), &false.into(), &Value::Null)
    );
    directory
        .run("harm injected/accepts-without-limit --seed 0 --budget 1us")
        .expect(3, "Try a larger --budget");
}

#[test]
fn the_report_of_a_broken_rule_suggests_commands_that_work() {
    require!(bash);
    let directory = TestDirectory::new();
    let command = |text: &str, label: &str| {
        let line = text.lines().find_map(|line| line.strip_prefix(label));
        line.unwrap_or_else(|| panic!("no {label} in {text}")).trim().to_owned()
    };
    let report =
        directory.run("run calm.json --inject ack_not_gated --without liveness").expect(1, "").stdout;
    let harm = command(&report, "Harm:");
    assert_eq!(harm, format!("seaworthy --without liveness harm {}", directory.artifact().display()));
    let found = directory
        .shell(&format!("{harm} --candidates 30 -o harm.json --html harm.html"))
        .expect(1, "HARM found in ");
    assert!(found.stdout.contains("\nFirst the rule: persist_before_send at "), "{}", found.stdout);
    assert!(directory.path("harm.html").is_file());
    directory.shell(&command(&found.stdout, "Replay:")).expect(0, "can affect the users");
    let kept = directory.shell(&command(&found.stdout, "Keep:")).expect(0, "already shrunk");
    directory.shell(&(command(&kept.stdout, "Run:") + " --all-rows")).expect(1, "can affect the users");
    directory.run("shrink --candidates 5").expect(0, "\nHarm:    seaworthy harm ");
}

#[test]
fn a_failure_without_a_broken_rule_is_refused_with_the_reason() {
    let directory = TestDirectory::new();
    directory.run("harm").expect(2, "there is no saved failure");
    for scenario in ["calm.json", "failing.json"] {
        directory
            .run(&format!("harm {scenario} --seed 3"))
            .expect(2, "the run with seed 3 violates no property");
    }
    let report =
        directory.run("run staged --seed 1 --inject no_deduplication").expect(1, "VIOLATION exactly_once");
    assert!(!report.stdout.contains("Harm:"), "{}", report.stdout);
    directory.run("harm").expect(2, "already a harm: it violates exactly_once");
    directory.run("harm --harms-only").expect(2, "no rule is checked");
    directory.run("harm -o calm.json").expect(2, "was not changed");
}

#[test]
fn bugs_compares_it_with_a_sweep_for_each_bug_that_breaks_a_rule() {
    let command = "bugs --harm --for 10min applies_uncommitted no_deduplication --format json";
    let result = json(&TestDirectory::new().run(command).expect(0, r#""type":"harms""#).stdout);
    let [bug] = &result["bugs"].as_array().unwrap()[..] else { panic!("not one bug: {result}") };
    assert_eq!([&bug["bug"], &bug["rule"]], ["applies_uncommitted", "order.indices"]);
    assert!(bug["followed"]["harm"].is_string() && bug["swept"]["harm"].is_string(), "{bug}");
    assert_eq!(result["not_found"], serde_json::json!([]));
}

#[test]
fn bugs_names_a_bug_that_it_could_not_compare() {
    let directory = TestDirectory::new();
    let command = "bugs --harm --harms-only --for 10min --seeds 0..1 vote_not_persisted";
    directory.run(command).expect(0, "the first search found no violation: vote_not_persisted");
    let result = json(&directory.run(&format!("{command} --format json")).expect(0, "").stdout);
    assert_eq!(result["not_found"], serde_json::json!(["vote_not_persisted"]));
}
