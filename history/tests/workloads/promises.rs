//! What each weaker promise allows, and what it still forbids.

use crate::script::{apply, events, promising, verdict};
use seaworthy_history::workloads::{Checker, Isolation, Promises};

/// Each row has a script, its verdict without the promise, and that with it.
fn compare(promise: impl FnOnce(&mut Promises), rows: &[(&str, &str, &str)]) {
    let weaker = promising(promise);
    for (script, without, with) in rows {
        assert_eq!(
            (verdict(script, &Promises::default()), verdict(script, &weaker)),
            (*without, *with),
            "{script}"
        );
    }
}

#[test]
fn stale_reads_of_registers_show_an_earlier_value_until_the_system_has_settled() {
    compare(
        |promises| promises.stale_register_reads = true,
        &[
            ("1 write b 5; 1 write b 7; 2 read b = 7; 2 read b = 5; 2 read b = 7", "register.stale", "ok"),
            ("1 write b 7; 2 cas b 7 8 = false; 2 read b = nil", "register.lost", "ok"),
            ("1 write b 7; settle; 2 read b = nil", "register.lost", "register.lost"),
            ("1 write b 7; 1 delete b; settle; 2 read b = 7", "register.resurrected", "register.resurrected"),
            ("settle; 1 write b 7; 2 read b = nil", "register.lost", "ok"),
            ("1 write b 5; 1 write b 7; 2 cas b 5 8 = true", "register.order", "register.order"),
            ("1 cas b nil 8 = false", "register.order", "register.order"),
            ("1 cas b 1 8 = unknown; 2 read b = 8", "register.order", "register.order"),
            (
                "1 write b 5 ...; 2 write b 7; 1 = ok; settle; 3 read b = 5; 4 read b = 7",
                "register.order",
                "register.diverged",
            ),
            (
                "1 write b 5 ...; 2 write b 7; 1 = ok; 3 read b = 5; settle; 4 read b = 7",
                "register.order",
                "ok",
            ),
            ("1 write b 5; 2 write b 7 = unknown; settle; 3 read b = 5; 4 read b = 7", "ok", "ok"),
            ("1 write b 5; settle; 3 read b = 5; 2 write b 7; 4 read b = 7", "ok", "ok"),
        ],
    );
}

#[test]
fn stale_reads_of_counters_show_an_earlier_sum_until_the_system_has_settled() {
    compare(
        |promises| promises.stale_counter_reads = true,
        &[
            ("1 add c 2; 1 add c 3; 2 sum c = 2; 2 sum c = 0; 2 sum c = 5", "counter.stale", "ok"),
            ("1 add c 2; 1 add c 3; 2 sum c = 3", "counter.lost", "counter.order"),
            ("1 add c 2; 1 add c 3; 2 sum c = 3; settle; 2 sum c = 3", "counter.lost", "counter.lost"),
            ("1 add c 2; settle; 2 sum c = 0", "counter.lost", "counter.lost"),
            ("1 add c 2; 2 sum c = 4", "counter.applied_twice", "counter.applied_twice"),
        ],
    );
}

#[test]
fn serializable_transactions_need_not_follow_real_time() {
    compare(
        |promises| promises.isolation = Isolation::Serializable,
        &[
            ("1 txn x+1; 2 txn x+2; 3 txn x = [2 1]", "transactions.stale", "ok"),
            ("1 txn x+1; 2 txn x = []", "transactions.lost", "ok"),
            ("1 txn x+1; settle; 2 txn x = []", "transactions.lost", "transactions.lost"),
            (
                "1 txn x+1; 2 txn x = [1]; 1 txn x+2; 2 txn x = [2]; settle; 2 txn x = [2]",
                "transactions.lost",
                "transactions.lost",
            ),
            (
                "1 txn x y+1 ...; 2 txn y x+2 = []; 1 = []",
                "transactions.write_skew",
                "transactions.write_skew",
            ),
        ],
    );
}

#[test]
fn snapshot_isolation_allows_write_skew_unless_both_append_to_one_list() {
    compare(
        |promises| promises.isolation = Isolation::SnapshotIsolation,
        &[
            ("1 txn x y+1 ...; 2 txn y x+2 = []; 1 = []", "transactions.write_skew", "ok"),
            (
                "1 txn x y+1 z+1 ...; 2 txn y x+2 z+2 = []; 1 = []",
                "transactions.write_skew",
                "transactions.read_skew",
            ),
            (
                "1 txn x x+1 ...; 2 txn x x+2 = []; 1 = []",
                "transactions.lost_update",
                "transactions.lost_update",
            ),
        ],
    );
}

#[test]
fn a_log_that_trims_must_say_so() {
    compare(
        |promises| promises.log_trims = true,
        &[
            ("1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:0 trimmed:2", "log.lost", "ok"),
            ("1 append 7 = @1; 2 subscribe = from:0 trimmed:64; 1 append 8 = @2", "log.lost", "log.lost"),
            ("1 append 7 = @1; 2 subscribe = from:0 trimmed:2; 1 append 8 = @2", "log.lost", "ok"),
            ("1 append 7 ...; 2 subscribe = from:0 trimmed:2; 1 = @1", "log.lost", "ok"),
            (
                "1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:0 2:8",
                "log.late_start",
                "log.late_start",
            ),
        ],
    );
}

#[test]
fn a_log_that_repeats_deliveries_leaves_no_gap() {
    compare(
        |promises| promises.repeated_log_deliveries = true,
        &[
            ("1 append 7 = @1; 1 append 8 = @2; 2 subscribe = from:0 1:7 1:7 2:8", "log.repeated", "ok"),
            (
                "1 append 7 = @1; 1 append 8 = @2; 1 append 9 = @3; 2 subscribe = from:0 1:7 1:7 3:9",
                "log.repeated",
                "log.skipped",
            ),
        ],
    );
}

#[test]
fn a_log_that_repeats_appends_stores_no_refused_one() {
    compare(
        |promises| promises.repeated_appends = true,
        &[
            ("1 append 7 = @2; 2 subscribe = from:0 1:7 2:7", "log.applied_twice", "ok"),
            ("1 append 7 = refused; 2 subscribe = from:0 1:7", "log.phantom", "log.phantom"),
        ],
    );
}

#[test]
fn a_take_that_removes_gets_each_message_once() {
    compare(
        |promises| promises.takes_remove = true,
        &[("1 put 7; 2 take = 7; 3 take = 7", "ok", "queue.repeated")],
    );
}

#[test]
fn a_take_that_has_expired_explains_only_the_loss_of_an_older_message() {
    // The first operation expires after so many operations.
    for (script, expiry, is_lost) in [
        ("2 take = unknown; 1 put 7", 1, true),
        ("2 take = unknown; 1 put 7", 2, false),
        ("2 take = unknown; 1 put 7; 1 put 8", 2, true),
        ("2 take = unknown; 1 put 7; 1 put 8; 3 take = unknown", 2, false),
        ("2 take = unknown; 1 put 7; 1 put 8; 3 take = unknown", 1, true),
        ("2 take = unknown; 1 put 7; 1 put 8; 3 take = 8", 2, false),
    ] {
        let mut checker = Checker::new(Promises::default(), &[]);
        for (count, event) in (1..).zip(events(&format!("{script}; settle; 3 take = nil"))) {
            apply(&mut checker, &event);
            if count == 2 * expiry {
                checker.expire(0);
            }
        }
        let rule = checker.finish().err().map(|anomaly| anomaly.rule.name());
        assert_eq!(rule, is_lost.then_some("queue.lost"), "{script}, {expiry}");
        assert_eq!(checker.may_have_swallowed(), !is_lost, "{script}, {expiry}");
    }
}

#[test]
fn a_queue_that_redelivers_keeps_a_message_until_its_confirm() {
    compare(
        |promises| promises.redelivers = true,
        &[
            ("1 put 7; 2 take = 7; 2 confirm = refused; settle; 3 take = nil", "ok", "queue.lost"),
            ("1 put 7; 2 take = unknown; settle; 3 take = nil", "ok", "queue.lost"),
            ("1 put 7; 2 take = 7; 2 confirm = unknown; settle; 3 take = nil", "ok", "ok"),
            ("1 put 7; settle; 2 take = 7; 3 take = nil", "ok", "ok"),
            ("1 put 7; settle; 2 take = unknown; 3 take = nil", "ok", "ok"),
        ],
    );
}

#[test]
fn a_queue_that_repeats_deliveries_loses_nothing() {
    compare(
        |promises| promises.repeated_queue_deliveries = true,
        &[
            ("1 put 7; 2 take = 7; 2 confirm; 3 take = 7", "queue.repeated", "ok"),
            (
                "1 put 7; 1 put 8; 2 take = 7; 2 confirm; 3 take = 7; settle; 3 take = nil",
                "queue.repeated",
                "queue.lost",
            ),
        ],
    );
}
