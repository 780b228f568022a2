use super::*;
use crate::base::time::Time;
use crate::testing::{line, sample};
use std::time::Duration;

#[test]
fn the_json_of_a_run_has_exactly_the_documented_fields() {
    let record = RunRecord::new(&sample(7, Verdict::Violation), Some(Duration::from_millis(250)));
    insta::assert_json_snapshot!(record, @r#"
        {
          "schema_version": 1,
          "system": "seaworthy-core",
          "scenario": "sample",
          "seed": 7,
          "verdict": "violation",
          "violation": {
            "property": "election_safety",
            "at": "3.39s",
            "step": 12,
            "node": 1,
            "detail": "n1@3 and n2@3 both lead",
            "rule": "election_safety",
            "harm": false
          },
          "missed": null,
          "cutoff": null,
          "fingerprint": "00c0ffee00000007",
          "steps": 1247,
          "virtual_seconds": 10.5,
          "wall_seconds": 0.25,
          "messages": {
            "sent": 900,
            "delivered": 800,
            "dropped": 110,
            "duplicated": 10
          },
          "operations": {
            "ok": 70,
            "fail": 1,
            "info": 2
          },
          "elections": 3,
          "faults": {
            "crash": 2,
            "partition": 1
          }
        }
    "#);
}

#[test]
fn a_record_without_wall_time_reads_back_as_it_was() {
    for verdict in [Verdict::Ok, Verdict::Violation, Verdict::Expectation, Verdict::Cutoff] {
        let record = RunRecord::new(&sample(u64::MAX, verdict), None);
        let text = serde_json::to_string(&record).unwrap();
        let mut read: RunRecord = serde_json::from_str(&text).unwrap();
        read.restore_evidence(Some(record.evidence().clone()));
        assert_eq!(read, record);
    }
}

#[test]
fn a_fingerprint_is_sixteen_hexadecimal_digits_and_nothing_else() {
    assert_eq!("00c0ffee00000001".parse(), Ok(Fingerprint(0x00c0_ffee_0000_0001)));
    assert_eq!(Fingerprint(1).to_string(), "0000000000000001");
    for wrong in ["", "1", "+0c0ffee00000001", "00c0ffee0000000g", "00c0ffee000000011", "0x00000000000001"] {
        assert!(wrong.parse::<Fingerprint>().is_err(), "{wrong}");
    }
}

#[test]
fn two_runs_that_a_limit_ends_at_different_lines_of_one_step_do_not_differ() {
    let ended = |seed, place: &str| {
        let mut report = sample(seed, Verdict::Cutoff);
        report.reached.unsupported = Some(format!("a longer step, at {place}"));
        report
    };
    assert_eq!(ended(7, "a.rs:1").settled_with(&ended(7, "a.rs:2")), Some(ended(7, "a.rs:1")));
    assert_eq!(ended(7, "a.rs:1").settled_with(&ended(8, "a.rs:1")), None);
}

#[test]
fn the_headline_says_how_the_run_ended() {
    let lines: Vec<String> = [Verdict::Ok, Verdict::Violation, Verdict::Expectation, Verdict::Cutoff]
        .map(|verdict| {
            let (word, rest) = headline(&sample(7, verdict));
            format!("{word} {rest}").trim_end().to_owned()
        })
        .to_vec();
    insta::assert_snapshot!(lines.join("\n"), @r#"
        ok
        VIOLATION election_safety at 3.39s (step 12): n1@3 and n2@3 both lead
        EXPECTATION missed: at 5s: a leader exists
        UNDECIDED stopped after 1247 steps: the search for a linearizable order took too long
    "#);
    let mut demanded = sample(7, Verdict::Violation);
    demanded.verdict = Verdict::Ok;
    demanded.violation.as_mut().unwrap().detail = "two lead\nsince long".to_owned();
    insta::assert_snapshot!(headline(&demanded).1, @r#"
        expected violation: election_safety at 3.39s (step 12): two lead
          since long
    "#);
    insta::assert_snapshot!(run_identity(&sample(7, Verdict::Ok)), @"seed 7 · scenario sample · fingerprint 00c0ffee00000007 · seaworthy 0.3.0");
}

#[test]
fn a_line_of_the_trace_stands_under_the_one_before() {
    let mut late = line(1_247, Some(1), "n1@3 ⇨ leader");
    late.at = Time(3_434_850_400);
    insta::assert_snapshot!(format!("{}\n{late}", line(11, None, "all faults ended")), @r#"
        0.011000s      11  all faults ended
        3.434850s    1247  n1@3 ⇨ leader
    "#);
}
