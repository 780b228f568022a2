//! Acknowledgements and votes, as the messages that have arrived justify them.

use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::Promise;
use crate::checking::Delivery;
use seaworthy_core::types::EntryId;

/// n2 leads term 2. It and n3 have the entries 2@1 and 3@1, which are not committed.
fn after_a_change_of_leader() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3).hearing().led_by_n1(3);
    cluster.propose(1);
    cluster.propose(1);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.elect(2, &[3]);
    cluster
}

#[test]
fn a_follower_acknowledges_what_a_message_of_the_term_proves_or_what_is_committed() {
    let acknowledges = |about, entries, matched| {
        let mut cluster = after_a_change_of_leader();
        let append = cluster.post(2, 3, Promise::Lead);
        cluster.deliver(Delivery { about, entries, ..append });
        cluster.send_ack(3, 2, matched);
        cluster
    };
    acknowledges(EntryId::ZERO, 0, 1).assert_no_violation();
    acknowledges(EntryId::new(1, 1), 2, 3).assert_no_violation();
    // A log that ends earlier in the same term is a prefix.
    acknowledges(EntryId::new(1, 9), 0, 3).assert_no_violation();
    acknowledges(EntryId::new(1, 1), 1, 3)
        .assert_broken("persist_before_send.checked", "agree up to index 2");
    acknowledges(EntryId::new(2, 4), 0, 3).assert_broken("persist_before_send.checked", "up to 3@1");
}

#[test]
fn a_message_that_is_not_described_may_prove_anything() {
    let mut cluster = after_a_change_of_leader();
    let heartbeat = cluster.post(2, 3, Promise::Lead);
    cluster.deliver(heartbeat);
    cluster.deliver(Delivery { promise: Promise::Nothing, is_opaque: true, ..heartbeat });
    cluster.send_ack(3, 2, 3);
    cluster.assert_no_violation();
}

#[test]
fn a_vote_in_flight_does_not_count() {
    let mut cluster = ScriptedCluster::new(3).hearing();
    cluster.campaign(1);
    cluster.sync(1);
    cluster.adopt(2, 1, Some(1));
    cluster.sync(2);
    cluster.release(2, 1, 1, Promise::Vote);
    cluster.lead(1);
    cluster.assert_broken("leader_quorum.votes", "the nodes whose votes had reached it (n1)");
}
