//! A lease lasts only as long as the promises of a quorum, and the voters keep those promises.

use super::scripted_cluster::ScriptedCluster;
use super::scripted_messages::TIMING;
use crate::base::observation::Promise;
use crate::checking::LeaseTiming;

/// n1 has just taken its first lease, which lasts so many milliseconds and relies on n2.
fn leased_with(timing: LeaseTiming, length: u64) -> ScriptedCluster {
    let cluster = ScriptedCluster::new(3).map_checkers(|it| it.with_heard_checks(None, Some(timing)));
    let mut cluster = cluster.led_by_n1(3);
    cluster.wait(1);
    cluster.pass(&[1, 2, 1]);
    cluster.extend_lease(1, length);
    cluster.assert_no_violation();
    cluster
}

fn leased() -> ScriptedCluster {
    leased_with(TIMING, 90)
}

/// n2's reply takes 30 ms, and n1 then takes a lease of so many milliseconds.
fn after_slow_reply(mut cluster: ScriptedCluster, left: u64) -> ScriptedCluster {
    cluster.wait(500);
    cluster.pass(&[1, 2]);
    let reply = cluster.post(2, 1, Promise::Nothing);
    cluster.wait(30);
    cluster.deliver(reply);
    cluster.extend_lease(1, left);
    cluster
}

#[test]
fn a_lease_counts_from_the_message_that_was_answered() {
    after_slow_reply(leased(), 70).assert_no_violation();
    after_slow_reply(leased(), 90)
        .assert_broken("lease_exclusivity.length", "its latest news from n2 was sent 20ms before");
}

#[test]
fn a_system_with_long_leases_may_promise_the_longest_election_timeout() {
    after_slow_reply(leased_with(TIMING, 190), 170).assert_no_violation();
    after_slow_reply(leased_with(TIMING, 190), 190).assert_broken("lease_exclusivity.length", "last 200ms");
}

#[test]
fn a_promise_is_measured_by_the_clock_of_the_voter() {
    let with_rate_of_n2 = |rate| {
        let mut timing = TIMING;
        timing.rates[1] = rate;
        after_slow_reply(leased_with(timing, 70), 65)
    };
    with_rate_of_n2(1_000_000).assert_no_violation();
    with_rate_of_n2(1_100_000).assert_broken("lease_exclusivity.length", "(n1)");
}

#[test]
fn a_transfer_ends_the_lease_until_its_target_answers() {
    let mut cluster = leased();
    cluster.hand_over(1, 3);
    cluster.assert_broken(
        "lease_exclusivity.transfer",
        "told n3 to campaign, but kept its lease for another 90ms",
    );

    let resumed_after = |path| {
        let mut cluster = leased();
        cluster.wait(100);
        cluster.hand_over(1, 3);
        cluster.wait(200);
        cluster.pass(path);
        cluster.extend_lease(1, 90);
        cluster
    };
    resumed_after(&[1, 3, 1]).assert_no_violation();
    resumed_after(&[1, 2, 1])
        .assert_broken("lease_exclusivity.transfer", "200ms after it had told n3 to campaign");
}

#[test]
fn a_voter_keeps_a_promise_that_a_lease_needs_unless_it_has_been_released() {
    let votes_after = |steps: fn(&mut ScriptedCluster)| {
        let mut cluster = leased();
        cluster.wait(10);
        steps(&mut cluster);
        cluster.adopt(2, 2, Some(3));
        cluster
    };
    votes_after(|_| {}).assert_broken("lease_exclusivity.vote", "another 80ms to run");
    votes_after(|it| it.crash(1, 0)).assert_broken("lease_exclusivity.vote", "n2@2 voted for n3");
    votes_after(|it| it.wait(80)).assert_no_violation();
    votes_after(|it| {
        it.extend_lease(1, 0);
        it.pass(&[1, 3, 2]);
    })
    .assert_no_violation();
    votes_after(|it| {
        it.extend_lease(1, 0);
        it.hand_over(1, 3);
    })
    .assert_no_violation();

    let mut cluster = leased();
    cluster.adopt(3, 2, Some(2));
    cluster.adopt(2, 2, Some(1));
    cluster.assert_no_violation();
}

#[test]
fn a_voter_waits_for_a_whole_lease_after_a_restart() {
    let votes_after = |millis| {
        let mut cluster = leased();
        cluster.crash(2, 0);
        cluster.wait(1_000);
        cluster.boot(2);
        cluster.wait(millis);
        cluster.adopt(2, 2, Some(3));
        cluster
    };
    votes_after(90).assert_no_violation();
    votes_after(40).assert_broken("lease_exclusivity.restart", "40ms after it restarted");
}
