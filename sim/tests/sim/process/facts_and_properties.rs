//! The facts and the own properties of a process, and a process without clients.

use super::{PYTHON, Seaworthy, broken};

pub(super) fn detector(hello: &str, statement: &str) -> String {
    let folder = env!("CARGO_MANIFEST_DIR");
    format!("'{}' -S '{folder}/tests/sim/process/detector.py' '{{{hello}}}' \"{statement}\"", *PYTHON)
}

/// With `a.json`, in which node 1 is isolated for a while.
fn with_template() -> Option<Seaworthy> {
    let seaworthy = Seaworthy::with_python()?;
    seaworthy.expect(&detector("", ""), "new a.json", 0, &[]);
    Some(seaworthy)
}

#[test]
fn a_correct_process_without_clients_passes() {
    let Some(seaworthy) = with_template() else { return };
    let system = detector("", "");
    for command in ["process check", "run a.json", "sweep staged --seeds 20"] {
        let text = seaworthy.expect(&system, command, 0, &[]);
        assert!(!text.contains("warning"), "{text}");
    }
    seaworthy.expect(&system, "run calm.json", 2, &["detector has no clients"]);
}

#[test]
fn two_leaders_of_a_term_are_undecided_until_the_process_declares_that_it_has_one() {
    let Some(seaworthy) = with_template() else { return };
    let all_lead = "output.update(leads=True, shown_term=3)";
    let warning = ["n1 and n2 were both leaders of term 3", "`one_leader_per_term`"];
    seaworthy.expect(&detector("", all_lead), "run a.json", 3, &warning);
    seaworthy.expect(
        &detector("", all_lead),
        "sweep a.json --seeds 2 --all-rows",
        3,
        &["two leaders in 2 of 2 runs"],
    );
    let declared = r#""one_leader_per_term":true"#;
    let violation = ["VIOLATION election_safety", "[election_safety.one_leader]"];
    seaworthy.expect(&detector(declared, all_lead), "run a.json", 1, &violation);
    let own_terms = "output.update(leads=True, shown_term=event['node'])";
    seaworthy.expect(&detector(declared, own_terms), "run a.json", 0, &[]);
}

#[test]
fn a_node_that_contradicts_itself_is_found_replayed_and_shrunk() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = detector("", "");
    let expected = ["VIOLATION facts_agree", "had stated that port 1", "states that"];
    let text =
        seaworthy.expect(&system, "sweep staged --inject forgets_incarnation --max-failures 1", 1, &expected);
    let saved = text.split_whitespace().find(|word| word.starts_with("seaworthy.out/")).unwrap();
    seaworthy.expect(&system, &format!("replay {saved}"), 1, &expected);
    seaworthy.expect(&system, &format!("shrink {saved} --candidates 10"), 0, &["facts_agree"]);
}

#[test]
fn the_properties_of_a_process_find_its_bug() {
    let Some(seaworthy) = with_template() else { return };
    let system = detector("", "");
    let command = "run a.json --inject never_revives";
    seaworthy.expect(&system, command, 1, &[r#"VIOLATION "accurate" at 9."#, "n1 reports: n2 is dead"]);
    seaworthy.expect(
        &system,
        &format!("{command} --without accurate"),
        1,
        &[r#"VIOLATION "recovers" at 13s"#],
    );
}

#[test]
fn values_without_clients_must_be_equal_at_the_end() {
    let Some(seaworthy) = with_template() else { return };
    let system = |value| detector(r#""guarantee": "convergence""#, &format!("output['value'] = {value}"));
    seaworthy.expect(&system("len(output['unmet'])"), "run a.json", 0, &[]);
    seaworthy.expect(
        &system("event['node'] * (event['now'] > 11e6)"),
        "run a.json",
        1,
        &["VIOLATION convergence"],
    );
}

#[test]
fn runs_that_check_nothing_are_not_ok() {
    let Some(seaworthy) = with_template() else { return };
    let system = detector(r#""properties": []"#, "output.update(unmet=None, facts=None)");
    seaworthy.expect(&system, "run a.json", 4, &["UNCHECKED the system has no clients"]);
    seaworthy.expect(&system, "sweep a.json --seeds 2", 4, &["UNCHECKED: 2 runs"]);
    seaworthy.expect(&system, "sweep a.json --seeds 2 --format json", 4, &[r#""nothing_checked":true"#]);
    seaworthy.expect(&system, "sweep a.json --seeds 2 --format junit", 4, &[r#"<error type="unchecked""#]);
    let failing = detector(r#""properties": []"#, "output.update(unmet=None, facts=None, error='broken')");
    let junit = seaworthy.expect(&failing, "sweep a.json --seeds 2 --format junit", 1, &["<failure"]);
    assert!(!junit.contains("nothing was checked"), "{junit}");
    seaworthy.expect(&detector(r#""properties": []"#, "output.update(unmet=None)"), "run a.json", 0, &[]);
}

#[test]
fn a_raft_has_facts_and_properties() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let stating = |value| broken(&format!("output['facts'] = [dict(key='a', value={value})]"));
    seaworthy.expect(
        &stating("dict(x=1, y=2) if event['node'] == 1 else dict(y=2, x=1)"),
        "run calm.json",
        0,
        &[],
    );
    let differs_late = stating("['é' * 300, event['node']]");
    seaworthy.expect(
        &differs_late,
        "run calm.json",
        1,
        &["n2 stated that a is …é", r#"é",2], but"#, r#"é",1]"#],
    );
    seaworthy.expect(&differs_late, "run calm.json --without facts_agree", 0, &[]);
    let hello = r#"HELLO='{"properties":[{"name":"a","holds":"always"}]}'"#;
    let system = format!("{hello} {}", broken("output['unmet'] = [dict(name='a')] * proposed"));
    seaworthy.expect(&system, "run calm.json", 1, &[r#"VIOLATION "a""#]);
}

#[test]
fn mistakes_in_these_fields_are_named() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    for (hello, statement, expected) in [
        (r#""guarantee": "linearizability""#, "", "without clients cannot have the guarantee"),
        (r#""guarantee": "convergence""#, "", "`start` needs `value`"),
        (r#""properties": [{"name": "a", "holds": "often"}]"#, "", "`eventually_always`"),
        ("", "output['facts'] = [dict(key='a', val=1)]", "missing field `value`"),
        ("", "output['unmet'] = [dict(name='a')]", "must be among the `properties`"),
    ] {
        seaworthy.expect(&detector(hello, statement), "process check", 1, &[expected]);
    }
}
