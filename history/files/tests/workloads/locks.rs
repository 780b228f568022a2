//! Each rule of locks, in a file.

use seaworthy_history::workloads::{Rule, Workload};
use seaworthy_history_files::report::{FileOptions, FileReport, Rules, check_file};
use std::io::Cursor;

const LEASE_MS: u64 = 100;

/// Each step has a process, its call and its end in milliseconds, a command and an answer. `time` names the field of the times.
fn checked(script: &str, time: &str) -> FileReport {
    let mut events = Vec::new();
    for step in script.split("; ") {
        let [process, call, end, name, answer] = Vec::from_iter(step.split(' '))[..] else {
            panic!("{step}")
        };
        let command = format!(r#""invoke","command":{{"type":"{name}","key":"a","lease_ms":{LEASE_MS}}}"#);
        let ending = if answer == "?" { r#""info""#.into() } else { format!(r#""ok","answer":{answer}"#) };
        for (at, rest) in [(call, command), (end, ending)] {
            let line = format!(r#"{{"process":{process},"{time}":{at},"type":{rest}}}"#);
            events.push((at.parse::<u64>().unwrap(), line + "\n"));
        }
    }
    events.sort();
    let file = String::from_iter(events.into_iter().map(|it| it.1));
    let mut options = FileOptions::default();
    options.rules = Some(Rules::new([Workload::Lock]));
    check_file(&mut || Ok(Box::new(Cursor::new(file.clone()))), true, &options).unwrap()
}

#[test]
fn each_rule_of_locks_has_a_wrong_history_and_a_similar_right_one() {
    for (rule, rest) in [
        ("lock.two_holders", "2 90 91 acquire 6"),
        ("ok", "2 90 101 acquire 6"),
        ("ok", "1 80 95 release ?; 2 90 91 acquire 6"),
        ("lock.two_holders", "1 80 81 renew true; 2 150 151 acquire 6"),
        ("ok", "1 80 81 renew ?; 2 150 151 acquire 6"),
        ("lock.two_holders", "2 150 151 acquire 6; 1 400 401 renew true"),
        ("ok", "1 400 401 renew true"),
        ("lock.lost", "1 80 81 renew false"),
        ("ok", "1 80 101 renew false"),
        ("lock.token_order", "2 150 151 acquire 5"),
        ("ok", "1 50 51 acquire 5; 1 60 61 acquire 5"),
        ("ok", "2 150 320 acquire 6; 3 300 301 acquire 7"),
        ("lock.unfenced", "2 150 151 acquire 6; 2 152 153 use true; 1 160 161 use true"),
        ("ok", "2 150 151 acquire 6; 2 152 153 use true; 1 160 161 use false"),
        ("ok", "2 150 151 acquire 6; 1 152 153 use true; 2 160 161 use true"),
        ("lock.stuck", "2 500 501 settle true; 2 502 503 acquire false"),
        ("ok", "2 50 51 settle true; 2 52 53 acquire null"),
        ("ok", "2 500 501 settle true; 3 502 503 acquire ?; 2 504 505 acquire 0"),
    ] {
        let report = checked(&format!("1 1 2 acquire 5; {rest}"), "time_ms");
        assert_eq!(report.rule.map_or("ok", Rule::name), rule, "{rest}");
    }
}

#[test]
fn a_stated_lease_runs_from_its_answer_and_replaces_the_one_that_was_asked_for() {
    for (rule, script) in [
        ("lock.expired", r#"1 1 150 acquire {"valid_ms":-50}"#),
        ("lock.expired", r#"1 1 2 acquire true; 1 50 200 renew {"valid_ms":0}"#),
        ("ok", r#"1 1 100 acquire {"valid_ms":0.4}"#),
        // The client begins to count at the answer.
        ("lock.two_holders", r#"1 1 60 acquire {"valid_ms":100}; 2 120 121 acquire true"#),
        ("ok", r#"1 1 60 acquire {"valid_ms":41}; 2 120 121 acquire true"#),
        ("lock.two_holders", r#"1 1 150 acquire {"token":5,"valid_ms":100}; 2 120 121 acquire 6"#),
        ("ok", r#"1 1 150 acquire {"token":5,"valid_ms":100}; 2 120 121 acquire 6; 2 130 131 release true"#),
        ("lock.two_holders", r#"1 1 2 acquire 5; 1 10 70 renew {"valid_ms":100}; 2 150 151 acquire 6"#),
        // The server grants less, or more, than was asked for.
        ("ok", r#"1 1 2 acquire {"valid_ms":30}; 2 50 51 acquire true; 1 60 61 renew false"#),
        ("lock.lost", r#"1 1 2 acquire {"valid_ms":900}; 1 500 501 renew false"#),
        ("ok", r#"1 1 2 acquire {"valid_ms":900}; 2 500 501 settle true; 2 502 503 acquire false"#),
        ("ok", r#"1 1 2 acquire {"valid_ms":900}; 1 10 11 renew ?; 2 150 151 acquire true"#),
        ("lock.token_order", r#"1 1 2 acquire 5; 2 150 151 acquire {"token":4,"valid_ms":90}"#),
    ] {
        assert_eq!(checked(script, "time_ms").rule.map_or("ok", Rule::name), rule, "{script}");
    }
}

#[test]
fn a_warning_says_that_the_leases_of_locks_need_a_unit() {
    let report = checked("1 1 2 acquire 5; 2 3 4 acquire 6", "time");
    assert_eq!(report.rule, None);
    assert!(format!("{:?}", report.warnings).contains("a grant during a lease goes unnoticed"));
}
