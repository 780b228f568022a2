//! Each rule with histories that break it, and histories that come close.

use crate::script::{checked, events, judged, verdict};
use seaworthy_history::workloads::{Answer, Checker, Command, Promises, Rule, Workload};
use seaworthy_history::{Outcome, Value};

const WRONG: &[(&str, &str)] = &[
    ("register.lost", "1 write b 5; 1 write b 7; 2 read b = 5; 3 read b = 5"),
    ("register.lost", "1 write b 7; settle; 2 read b = nil; 3 read b = 7"),
    ("register.lost", "1 write b 7 = unknown; 2 read b = 7; 3 read b = nil"),
    ("register.lost", "1 write b 7; 2 cas b 7 8 = false; 2 read b = nil"),
    ("register.stale", "1 write b 5; 1 write b 7; 2 read b = 5; 3 read b = 7"),
    ("register.stale", "1 write b 5; 1 delete b; 2 read b = 5; 3 read b = nil"),
    ("register.stale", "1 write b 7; 2 read b = nil; 3 cas b 7 8 = true"),
    ("register.stale", "1 write b 7; 2 read b ...; 3 read b = 7; 2 = nil"),
    ("register.resurrected", "1 write b 7; 1 delete b; 2 read b = nil; 2 read b = 7"),
    ("register.phantom", "1 write b 7; 2 read b = 8"),
    ("register.phantom", "1 write a 7; 2 read b = 7"),
    ("register.phantom", "1 write b 7 ...; 2 read b = 7; 1 = refused"),
    ("register.phantom", "1 cas b 1 7 = false; 2 read b = 7"),
    ("register.order", "1 write b 5; 1 write b 7; 2 read b = 5; 1 write b 9; 2 read b = 9"),
    ("register.order", "1 write b 5; 1 write b 7; 2 read b = 5; 1 write b 7; 2 read b = 7"),
    ("register.order", "1 write b 5; 1 delete b; 2 read b = 5; 1 delete b; 2 read b = nil"),
    ("register.order", "1 write b 5; 1 delete b; 2 read b = 5; 1 delete b = unknown; 2 read b = nil"),
    ("register.order", "1 write b 5; 1 cas b 5 6 ...; 2 cas b 5 7 = true; 1 = true"),
    ("register.order", "1 write b 5 ...; 2 write b 7; 1 = ok; 3 read b = 5; 3 read b = 7"),
    ("counter.lost", "1 add c 2; 1 add c 3; 2 sum c = 2; 1 add c 4; 2 sum c = 6"),
    ("counter.lost", "1 add c 3 = unknown; 2 sum c = 3; 2 add c 2; 2 sum c = 3"),
    ("counter.lost", "1 add c 3 ...; 2 add c 4; 1 = ok; 3 add c 5 = unknown; 1 sum c = 4; 1 sum c = 9"),
    ("counter.stale", "1 add c 2; 1 add c 3; 2 sum c = 2; 3 sum c = 5"),
    ("counter.stale", "1 add c 3; 2 add c 4; 3 add c 5 = unknown; 1 sum c = 4; 1 sum c = 9; 1 sum c = 12"),
    ("counter.applied_twice", "1 add c 2; 1 add c 3 = unknown; 2 sum c = 8"),
    ("counter.applied_twice", "1 add c 2 ...; 2 sum c = 2; 1 = refused"),
    ("counter.order", "1 add c 2 = unknown; 2 sum c = 1"),
    ("counter.order", "1 add c 5; 1 add c -2; 2 sum c = 1"),
    ("transactions.lost", "1 txn x+1; 1 txn x+2; 2 txn x = [1]"),
    ("transactions.lost", "1 txn x+1 y+1; 2 txn x = [1]; 1 txn x+2; 2 txn x = [2]"),
    ("transactions.lost", "1 txn x x+1 = []; 2 txn x x+2 = []; 3 txn x = [2]"),
    ("transactions.stale", "1 txn x+1; 2 txn x = []; 3 txn x = [1]"),
    ("transactions.stale", "1 txn x+1; 2 txn x+2; 3 txn x = [2 1]"),
    ("transactions.stale", "1 txn x y+1 ...; 2 txn x+1; 3 txn y = []; 1 = []"),
    ("transactions.applied_twice", "1 txn x+1; 2 txn x = [1 1]"),
    ("transactions.phantom", "1 txn x+1; 2 txn y = [1]"),
    ("transactions.aborted_read", "1 txn x+1 y+1 ...; 2 txn x y = [1] []; 1 = refused"),
    ("transactions.intermediate_read", "1 txn x+1 x+2 ...; 2 txn x = [1]; 1 = ok"),
    ("transactions.internal", "1 txn x+1 x = []"),
    ("transactions.internal", "1 txn x x ...; 2 txn x+1; 1 = [] [1]"),
    ("transactions.internal", "1 txn x+1 x+2; 2 txn x = [2 1]"),
    ("transactions.diverged", "1 txn x+1 ...; 2 txn x+2; 1 = ok; 3 txn x = [1 2]; 3 txn x = [2 1]"),
    ("transactions.write_cycle", "1 txn x+1 y+1 ...; 2 txn x+2 y+2; 1 = ok; 3 txn x y = [1 2] [2 1]"),
    ("transactions.circular_flow", "1 txn x+1 y ...; 2 txn y+2 x = [1]; 1 = [2]"),
    ("transactions.lost_update", "1 txn x x+1 ...; 2 txn x x+2 = []; 1 = []; 3 txn x = [1]"),
    ("transactions.lost_update", "1 txn x x+1 ...; 2 txn x+2; 1 = []; 3 txn x = [2 1]"),
    ("transactions.read_skew", "1 txn x y ...; 2 txn x+1 y+1; 1 = [] [1]"),
    (
        "transactions.read_skew",
        "1 txn x y ...; 2 txn x+1; 2 txn x+2; 2 txn x+3 y+3; 1 = [] [3]; 2 txn x = [1 2 3]",
    ),
    ("transactions.long_fork", "1 txn x+1 ...; 2 txn y+2 ...; 3 txn x y = [1] []; 4 txn x y = [] [2]"),
    ("transactions.write_skew", "1 txn x y+1 ...; 2 txn y x+2 = []; 1 = []"),
    ("log.lost", "1 append 7 = @3; 1 append 8 = @3"),
    ("log.lost", "1 append 7 = @3; 1 append 8 = unknown; 2 subscribe = from:3 3:8"),
    ("log.lost", "1 append 7 = @3; 2 subscribe = from:0 trimmed:4"),
    ("log.lost", "1 append 7 = @3; 1 append 8 = @2; 2 subscribe = from:0 2:8; settle; 2 receive = -"),
    ("log.diverged", "1 append 7 ...; 2 append 8 ...; 3 subscribe = from:0 1:7; 4 subscribe = from:0 1:8"),
    ("log.diverged", "1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:0 1:8 2:7"),
    ("log.skipped", "1 append 7 = @1; 1 tombstone = @2; 1 append 9 = @5; 2 subscribe = from:0 1:7 5:9"),
    ("log.skipped", "1 append 7 = @1; 3 append 8 ...; 1 append 9 = @5; 2 subscribe = from:0 1:7 5:9; 3 = @2"),
    ("log.late_start", "1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:1 2:8"),
    (
        "log.late_start",
        "1 append 7 = unknown; 1 append 8 = @2; 2 subscribe = from:0 2:8; 3 subscribe = from:0 1:7",
    ),
    ("log.early_start", "1 append 7 = @1; 2 subscribe = from:4; 2 receive = 1:7"),
    ("log.repeated", "1 append 7 = @1; 2 subscribe = from:0 1:7; 2 receive = refused; 2 receive = 1:7"),
    ("log.repeated", "1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:0 1:7 2:8; 2 receive = 1:7"),
    ("log.applied_twice", "1 append 7 = @2; 2 subscribe = from:0 1:7 2:7"),
    ("log.phantom", "1 append 7 = @1; 2 subscribe = from:0 1:9"),
    ("log.phantom", "1 append 7 ...; 2 subscribe = from:0 1:7; 1 = refused"),
    ("log.phantom", "1 tombstone = @; 2 subscribe = from:0 1:nil"),
    ("log.order", "1 append 7 = @5; 2 append 8 = @3"),
    ("log.order", "1 append 7 = @5; 2 append 8 = unknown; 3 subscribe = from:0 3:8 5:7"),
    ("log.stalled", "2 subscribe = from:0; 1 append 7 = @1; 3 subscribe = from:0 1:7; settle; 2 receive = -"),
    ("queue.lost", "1 put 7; settle; 2 take = nil"),
    ("queue.lost", "1 put 7; 1 put 8; 2 take = unknown; 2 take = refused; settle; 2 take = nil"),
    ("queue.phantom", "1 put 7; 2 take = 8"),
    ("queue.phantom", "1 put 7 ...; 2 take = 7; 1 = refused"),
    ("queue.repeated", "1 put 7; 2 take = 7; 2 confirm; 3 take = 7"),
    ("queue.repeated", "1 put 7; 1 put 8; 2 take = 7; 2 take = 8; 2 confirm 7; 3 take = 7"),
    ("queue.repeated", "1 put 7; 1 put 7; 2 take = 7; 2 confirm; 2 take = 7; 2 confirm; 3 take = 7"),
];

const RIGHT: &[&str] = &[
    "1 write b 5 = unknown; 1 write b 7; 2 read b = 7; 2 read b = 5",
    "1 write b 5; 1 write b 7; 1 write b 5; 2 read b = 5",
    "1 delete b = unknown; 1 write b 7; settle; 2 read b = nil",
    "1 write b 5; 2 read b ...; 1 write b 7; 2 = 5",
    "1 write b 7 = refused; 1 write b 7 = unknown; 2 read b = 7",
    "1 write b 7; 1 cas b 1 2 = ok; 2 read b = 7",
    "1 add c 2 = unknown; 1 add c 3; 2 sum c = 3; 2 sum c = 5",
    "1 add c 5; 2 sum c = 5; 1 add c -2; 2 sum c = 3",
    "1 add c 9223372036854775807; 1 add c 1; 2 sum c = -9223372036854775808",
    "1 txn x+1 y+1 = unknown; 2 txn x y = [] []; 2 txn x y = [1] [1]",
    "1 txn x+1 = refused; 1 txn x+1; 2 txn x = [1]",
    "1 txn x+1; 1 txn x+2; 1 txn x+1; 2 txn x = [1 2 1]",
    "1 append 7 ...; 2 subscribe = from:0 4:7; 1 = @4; 1 append 8 = @9; 2 receive = 9:8",
    "1 append 7 = @1; 1 append 7 = @2; 2 subscribe = from:2 2:7; 2 subscribe = from:1 1:7",
    "1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:0; 2 receive = unknown; 2 receive = 2:8",
    "1 append 7 = @1; 2 subscribe = from:0 trimmed:1",
    "1 append 7 = @1; 2 subscribe = from:5; 3 subscribe = from:0; settle; 2 receive = -; 3 receive = ended",
    "1 append 7 = @18446744073709551615; 2 subscribe = from:0 18446744073709551615:7; settle; 2 receive = -",
    "2 subscribe = from:0; settle; 1 append 7 = @1; 2 receive = -",
    "1 put 7; 2 take = nil; 2 take = 7; 3 take = 7; 2 confirm; 3 confirm; settle; 2 take = nil",
    "1 put 7; 2 take = 7; 3 take ...; 2 confirm; 3 = 7",
    "1 put 7; 1 put 8; 2 take = 7; 2 take = 8; 2 confirm 7; 3 take = 8",
    "1 put 7; 2 take = 7; 2 confirm = unknown; 2 confirm; 3 take = 7",
    "1 put 7; 1 put 7; 2 take = 7; 3 take = 7; 2 confirm; 3 confirm; 2 take = 7",
    "2 take = unknown; 1 put 7; 1 put 8 = unknown; settle; 2 take = nil",
    "1 put 7; settle; 2 take ...; 3 take = nil; 2 = 7",
];

#[test]
fn each_mistake_gets_its_own_rule_and_sentence() {
    let mut sentences = String::new();
    for (rule, script) in WRONG {
        assert_eq!(verdict(script, &Promises::default()), *rule, "{script}");
        let anomaly = judged(script, &Promises::default(), &[]).unwrap();
        let sentence = anomaly.sentence(&|operation| format!("#{operation}"));
        sentences += &format!("{script}\n  {rule} {:?}: {sentence}\n\n", anomaly.operations);
    }
    insta::assert_snapshot!(sentences);
    // Only stale reads can diverge, so `promises.rs` has that rule.
    let has_row =
        |rule: &Rule| *rule == Rule::RegisterDiverged || WRONG.iter().any(|(name, _)| *name == rule.name());
    // `locks.rs` has the rules that need a clock.
    assert!(Rule::ALL.iter().filter(|rule| rule.workload() != Workload::Lock).all(has_row));
    assert!(Rule::ALL.iter().all(|rule| rule.name().starts_with(rule.workload().name())));
}

#[test]
fn what_a_correct_system_can_do_is_no_anomaly() {
    for script in RIGHT {
        assert_eq!(verdict(script, &Promises::default()), "ok", "{script}");
    }
}

#[test]
fn a_rule_that_is_off_is_not_reported_and_hides_no_other_anomaly() {
    let off = |name: &str| *Rule::ALL.iter().find(|rule| rule.name() == name).unwrap();
    let found = |script: &str, name| {
        judged(script, &Promises::default(), &[off(name)]).map_or("ok", |found| found.rule.name())
    };
    for (rule, script) in WRONG {
        assert_ne!(found(script, rule), *rule, "{script}");
    }
    for (name, script, expected) in [
        ("register.phantom", "1 write b 5; 2 read b = 6; 2 read b = 5", "ok"),
        ("register.phantom", "1 write b 5; 2 read b = 6; 2 cas b 4 7 = true", "register.order"),
        ("register.lost", "1 write b 5; 2 read b = nil; settle; 2 read b = nil", "ok"),
        (
            "register.lost",
            "1 write a 5; 2 read a = nil; 1 write b 5; 1 delete b; 2 read b = 5",
            "register.resurrected",
        ),
        (
            "register.stale",
            "1 write b 5; 2 read b = nil; 2 read b = 5; settle; 2 read b = nil",
            "register.lost",
        ),
        ("counter.applied_twice", "1 add c 2; 2 sum c = 4; 1 add c 3; 2 sum c = 2", "counter.lost"),
        ("transactions.lost", "1 txn x+1; 2 txn x = []", "ok"),
        ("transactions.aborted_read", "1 txn x+1 y+1 ...; 2 txn x y = [1] []; 1 = refused", "ok"),
        (
            "transactions.read_skew",
            "1 txn x y ...; 2 txn x+1 y+1; 1 = [] [1]; 1 txn u v+1 ...; 2 txn v u+2 = []; 1 = []",
            "transactions.write_skew",
        ),
        ("log.late_start", "1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:1 2:8 2:8", "log.repeated"),
    ] {
        assert_eq!(found(script, name), expected, "{script}");
    }
}

#[test]
fn a_missed_update_is_a_doubt_and_its_read_is_behind() {
    for (workload, script, is_doubt) in [
        (Workload::Register, "1 write b 7; 2 read b = nil", true),
        (Workload::Counter, "1 add c 2; 2 sum c = 0", true),
        (Workload::Transactions, "1 txn x+1; 2 txn x = []", true),
        (Workload::Log, "1 append 7 = @1; 2 subscribe = from:0", false),
        (Workload::Queue, "1 put 7; 2 take = nil", false),
    ] {
        let mut checker = checked(&events(script), &Promises::default(), &[]);
        assert_eq!(checker.check(), Ok(()), "{script}");
        assert_eq!((checker.has_doubt(), checker.was_tested(workload)), (is_doubt, is_doubt), "{script}");
        assert!(checker.is_behind(1) && !checker.is_behind(0), "{script}");
    }
    for (workload, script) in [
        (Workload::Register, "1 write b 7; 2 read b = 7"),
        (Workload::Counter, "1 add c 2; 2 sum c = 2"),
        (Workload::Transactions, "1 txn x+1; 2 txn x = [1]"),
        (Workload::Log, "1 append 7 = @1; 2 subscribe = from:0 1:7"),
        (Workload::Queue, "1 put 7; 2 take = 7"),
    ] {
        let checker = checked(&events(script), &Promises::default(), &[]);
        assert!(!checker.is_behind(1) && !checker.has_doubt() && checker.was_tested(workload), "{script}");
    }
}

#[test]
fn a_text_stays_text_and_a_long_one_is_shortened() {
    let mut checker = Checker::new(Promises::default(), &[]);
    let read = checker.call(1, Command::Read { key: "a\u{0}7\u{0}\n\u{1b}[2J".into() });
    checker.end(read, Outcome::Ok(Answer::Value(Value::from(&*"long_".repeat(1_000)))));
    insta::assert_snapshot!(checker.check().unwrap_err().sentence(&|_| "it".into()), @r#"`read "a\07\0\n\u{1b}[2J"` (it) returned long_long_long_l…long_long_long_ (5000 bytes), but no operation had written that value"#);
}
