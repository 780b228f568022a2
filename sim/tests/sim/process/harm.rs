//! `harm` for a system in another process, which has no injected bug that could be removed for a comparison.

use super::{Seaworthy, broken};

/// Elections take so long that the time to recover is too short for one.
const SLOW: &str = r#"{
    "name": "slow", "claim": "A leader is elected.", "duration": "300ms", "liveness": { "within": "5s" },
    "cluster": { "election_timeout_min": "6s", "election_timeout_max": "12s", "heartbeat_interval": "2s" },
    "timeline": [{ "at": "1ms", "do": { "campaign": 1 } }, { "at": "200ms", "do": { "crash": ["all"] } }]
}"#;

fn with_slow_elections() -> Option<Seaworthy> {
    let seaworthy = Seaworthy::with_python()?;
    std::fs::write(seaworthy.0.path().join("slow.json"), SLOW).unwrap();
    Some(seaworthy)
}

#[test]
fn a_vote_that_is_not_stored_leads_to_a_harm() {
    let Some(seaworthy) = with_slow_elections() else { return };
    let system = broken("[write.update(vote=None) for write in output.get('writes', []) if 'vote' in write]");
    let report = seaworthy.expect(&system, "run slow.json", 1, &["[persist_before_send.vote]"]);
    let suggests = |line: &str| {
        line.starts_with("Harm:    seaworthy --system ") && line.contains(" harm seaworthy.out/")
    };
    assert!(report.lines().any(suggests), "{report}");
    let parts = ["runs: persist_before_send.vote → ", "can affect the users", " --harms-only replay "];
    seaworthy.expect(&system, "harm --runs 500 --candidates 3 --budget 10min", 1, &parts);
}

#[test]
fn a_standstill_that_the_faults_explain_is_no_harm() {
    let Some(seaworthy) = with_slow_elections() else { return };
    // The leader only shows a wrong vote.
    let system = broken("output.get('role') == 'leader' and output.update(vote=None)");
    seaworthy.expect(&system, "run slow.json --harms-only", 1, &["VIOLATION liveness"]);
    seaworthy.expect(
        &broken(""),
        "harm slow.json --seed 0",
        2,
        &["already a harm: it violates liveness.leader"],
    );
    seaworthy.expect(
        &system,
        "harm slow.json --seed 0 --runs 30 --budget 10min",
        3,
        &["no harm found in 30 runs"],
    );
}

#[test]
fn a_panic_is_the_result_only_if_the_further_runs_show_no_other_harm() {
    let Some(seaworthy) = with_slow_elections() else { return };
    let system =
        broken("output.get('role') == 'leader' and output.update(vote=None); assert not event.get('log')");
    let parts = ["HARM found in 4 runs: monotonicity.vote → no_panic"];
    seaworthy.expect(&system, "harm slow.json --seed 0 --runs 4 --candidates 1 --budget 10min", 1, &parts);
}
