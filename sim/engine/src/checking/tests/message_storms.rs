//! Many messages are a storm only if nothing explains them.

use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::Promise;
use crate::base::time::Span;
use crate::checking::Observation;

/// n1 and n2 exchange 200,000 messages. `between` runs before each hundred of them.
fn exchange(between: fn(&mut ScriptedCluster)) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(2);
    for _ in 0..2_000 {
        between(&mut cluster);
        (0..100).for_each(|_| cluster.release(1, 2, 0, Promise::Nothing));
    }
    cluster
}

#[test]
fn messages_are_a_storm_if_they_are_fast_and_have_no_reason() {
    exchange(|_| {}).assert_broken("liveness.no_storm", "100 % of the later ones went between n1 and n2");
    exchange(|it| it.step(1)).assert_no_violation();
    exchange(|it| {
        it.now = it.now + Span::millis(2);
        it.pass(&[2, 1]);
    })
    .assert_no_violation();
}

#[test]
fn messages_that_have_waited_long_for_a_disk_are_no_storm() {
    let mut cluster = ScriptedCluster::new(2);
    cluster.observe(&Observation::LongHeldMessages { at: cluster.now, count: 150_000 });
    (0..300_000).for_each(|_| cluster.release(1, 2, 0, Promise::Nothing));
    cluster.assert_no_violation();
}
