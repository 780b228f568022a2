//! Each weaker promise has a correct server that needs it, and a broken one that it does not hide.

use super::{log, random};
use seaworthy_sim::workloads::Workload;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};

/// The stronger promise and the weaker one; the behaviour that only the weaker allows, and the rule that it breaks under the
/// stronger; a mistake, and the rule that it breaks under the weaker.
type Row = (Workload, Workload, [&'static str; 2], [&'static str; 2]);

fn rows() -> Vec<Row> {
    let register = Workload::register;
    let counter = Workload::counter;
    let queue = Workload::queue;
    let strict = Workload::transactions;
    let trims = || Workload::log().trims();
    vec![
        (
            register(),
            register().stale_reads(),
            ["lagging replica", "register.stale"],
            ["never compares", "register.order"],
        ),
        (
            counter(),
            counter().stale_reads(),
            ["lagging replica", "counter.stale"],
            ["applies twice", "counter.applied_twice"],
        ),
        (
            strict(),
            strict().serializable(),
            ["lagging replica", "transactions.stale"],
            ["no sync", "transactions.lost"],
        ),
        (
            strict().serializable(),
            strict().snapshot_isolation(),
            ["snapshots", "transactions.write_skew"],
            ["snapshot per list", "transactions.read_skew"],
        ),
        (Workload::log(), trims(), ["", "log.lost"], ["skips", "log.skipped"]),
        (log(), log().repeated_deliveries(), ["delivers again", "log.repeated"], ["stalls", "log.stalled"]),
        (
            trims(),
            trims().repeated_appends(),
            ["applies twice", "log.applied_twice"],
            ["invents", "log.phantom"],
        ),
        (
            queue(),
            queue().repeated_deliveries(),
            ["delivers again", "queue.repeated"],
            ["no sync", "queue.lost"],
        ),
        (
            queue().redelivers(),
            queue().without("confirm"),
            ["takes remove", "queue.lost"],
            ["", "queue.repeated"],
        ),
    ]
}

#[test]
fn a_weaker_promise_excuses_the_server_that_needs_it_and_no_other() {
    let breaks = |workload: &Workload, [behaviour, rule]: [&str; 2]| {
        let property = serde_json::from_value(rule.split('.').next().into()).unwrap();
        let found = random(workload.clone(), behaviour).seeds(0..200).assert_violates(property);
        assert_eq!(found.rule(), rule, "{behaviour}: {}", found.detail);
    };
    for (stronger, weaker, allowed, mistake) in rows().into_iter().step_by(plain_or_gate(3, 1)) {
        random(weaker.clone(), allowed[0]).seeds(0..short_or_full(plain_or_gate(1, 4), 20)).assert_holds();
        breaks(&stronger, allowed);
        breaks(&weaker, mistake);
    }
}
