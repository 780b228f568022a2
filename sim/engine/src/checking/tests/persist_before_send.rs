//! Votes, campaigns and acknowledgements are sent only after the state that they rely on is durable.

use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::Promise;
use crate::base::property::Property::PersistBeforeSend;
use seaworthy_core::types::{EntryId, LogIndex};

#[test]
fn a_vote_is_sent_only_after_it_is_durable() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(2, 1, Some(1));
    cluster.send_vote(2, 1);
    cluster.assert_violation(PersistBeforeSend, "n2@1 voted for n1, but its disk held term 0 and no vote");
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(2, 1, Some(1));
    cluster.sync(2);
    cluster.send_vote(2, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_durable_term_without_the_vote_is_not_enough() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(2, 1, None);
    cluster.sync(2);
    cluster.send_vote(2, 1);
    cluster.assert_violation(PersistBeforeSend, "its disk held term 1 and no vote");
}

#[test]
fn a_vote_may_be_sent_after_the_durable_term_has_advanced() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(2, 1, Some(1));
    cluster.adopt(2, 2, Some(3));
    cluster.sync(2);
    cluster.release(2, 1, 1, Promise::Vote);
    cluster.send_vote(2, 3);
    cluster.assert_no_violation();
}

#[test]
fn votes_are_requested_only_after_own_vote_and_log_are_durable() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.campaign(1);
    cluster.request_votes(1);
    cluster.assert_violation(PersistBeforeSend, "n1@1 voted for itself, but its disk held term 0");

    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.replicate(1, 2, 1);
    cluster.campaign(2);
    cluster.sync(2);
    cluster.request_votes(2);
    cluster.assert_no_violation();
    cluster.release(2, 1, 2, Promise::Campaign { last: EntryId::new(1, 2) });
    cluster.assert_violation(
        PersistBeforeSend,
        "n2@2 asked for votes with a log that ends at 2@1, but the log on its disk ended at 1@1",
    );
}

#[test]
fn an_acknowledgement_is_sent_only_after_term_and_entries_are_durable() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.replicate(1, 3, 1);
    // To acknowledge nothing only shows that the sender follows.
    cluster.send_ack(3, 1, 0);
    cluster.assert_no_violation();
    cluster.send_ack(3, 1, 1);
    cluster.assert_violation(
        PersistBeforeSend,
        "n3@1 acknowledged the log up to index 1 to n1, but its disk held term 0",
    );

    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.replicate(1, 2, 1);
    cluster.send_ack(2, 1, 1);
    cluster.assert_violation(
        PersistBeforeSend,
        "n2@1 acknowledged the log up to index 1 to n1, but the log on its disk ended at 0@0",
    );
}

#[test]
fn an_acknowledgement_needs_the_leaders_entries_on_disk() {
    let mut cluster = ScriptedCluster::starting_from(&[(1, &[]), (1, &[]), (1, &[1])]);
    cluster.elect(1, &[2, 3]);
    cluster.send_ack(3, 1, 1);
    cluster.assert_violation(PersistBeforeSend, "but its disk held 1@1, which is not in the log of n1");
}

#[test]
fn an_acknowledgement_may_be_sent_after_a_newer_leader_replaced_its_entries() {
    let mut cluster = ScriptedCluster::new(5);
    cluster.elect(1, &[2, 3]);
    cluster.propose(1);
    cluster.replicate(1, 2, 2);
    cluster.adopt(5, 1, None);
    cluster.elect(5, &[3, 4]);
    cluster.replicate(5, 2, 1);
    cluster.sync(2);
    cluster.release(2, 1, 1, Promise::Acknowledge { matched: LogIndex(2) });
    cluster.send_ack(2, 5, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_request_for_votes_may_name_an_entry_that_the_leader_of_its_term_has_replaced() {
    let mut cluster = ScriptedCluster::starting_from(&[(1, &[1]), (1, &[]), (1, &[])]);
    let last = cluster.last(1);
    cluster.elect(3, &[2]);
    cluster.campaign(1);
    cluster.replicate(3, 1, 1);
    cluster.sync(1);
    assert_ne!(cluster.last(1), last);
    cluster.release(1, 2, 2, crate::base::observation::Promise::Campaign { last });
    cluster.assert_no_violation();
}
