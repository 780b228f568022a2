//! A read is answered only after a quorum has confirmed it, and from a state that is recent enough.

use super::membership::{joint, voters};
use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::Promise;
use crate::base::property::UnconfirmedRead;
use crate::base::time::Span;
use crate::checking::Leases;
use seaworthy_core::raft::ReadMode;

const QUORUM: &str = "linearizability.read_quorum";

fn cluster(count: u64) -> ScriptedCluster {
    ScriptedCluster::new(count).hearing().led_by_n1(count)
}

/// Whether `node` may answer a read after messages have travelled along these paths.
fn confirms(mut cluster: ScriptedCluster, node: u64, paths: &[&[u64]]) -> bool {
    cluster.wait(1);
    cluster.begin_read(node, 1);
    paths.iter().for_each(|path| cluster.pass(path));
    cluster.answer_read(node, 1);
    cluster.found().inspect(|_| cluster.assert_broken(QUORUM, "")).is_none()
}

#[test]
fn a_read_needs_a_chain_of_messages_to_a_quorum_and_back() {
    assert!(confirms(cluster(1), 1, &[]));
    assert!(confirms(cluster(3), 1, &[&[1, 2, 1]]));
    assert!(confirms(cluster(5), 1, &[&[1, 2, 3, 1]]), "a follower relays");
    assert!(confirms(cluster(4), 1, &[&[1, 2, 1]]), "the other two cannot elect a leader");
    assert!(confirms(cluster(5), 2, &[&[2, 1, 3, 1, 2]]), "a follower asks its leader");
    assert!(!confirms(cluster(3), 1, &[]));
    assert!(!confirms(cluster(3), 1, &[&[2, 1], &[1, 2]]));
    assert!(!confirms(cluster(5), 1, &[&[1, 2, 1], &[1, 2, 1]]));
    assert!(!confirms(cluster(5), 2, &[&[2, 1, 2], &[1, 3, 1]]), "the leader replies too early");
}

#[test]
fn the_report_says_how_much_too_early_a_reply_was_sent() {
    let mut cluster = cluster(3);
    cluster.wait(5);
    cluster.pass(&[1, 2]);
    let reply = cluster.post(2, 1, Promise::Nothing);
    cluster.wait(2);
    cluster.begin_read(1, 1);
    cluster.deliver(reply);
    cluster.pass(&[3, 1]);
    cluster.answer_read(1, 1);
    cluster.assert_broken(
        QUORUM,
        "its latest news from n3 was sent before n3 could know that the read began, \
         and its latest news from n2 was sent 2ms before the read began",
    );
}

#[test]
fn the_evidence_tells_whether_a_node_waited_for_enough_replies() {
    let evidence = |senders: &[u64]| {
        let mut cluster = cluster(5);
        let replies = Vec::from_iter(senders.iter().map(|sender| cluster.post(*sender, 1, Promise::Nothing)));
        cluster.wait(1);
        cluster.begin_read(1, 1);
        replies.into_iter().for_each(|reply| cluster.deliver(reply));
        cluster.answer_read(1, 1);
        cluster.found().expect("no reply confirms the read").evidence.unconfirmed_read
    };
    assert_eq!(evidence(&[]), Some(UnconfirmedRead::TooFewReplies));
    assert_eq!(evidence(&[2, 2]), Some(UnconfirmedRead::TooFewReplies));
    assert_eq!(evidence(&[2, 3]), Some(UnconfirmedRead::OldReplies));
}

#[test]
fn a_joint_configuration_needs_both_halves_and_a_learner_is_in_neither() {
    let changing = |membership| {
        let mut cluster = cluster(5);
        cluster.reconfigure(1, &membership);
        cluster.wait(1);
        cluster
    };
    let both = || changing(joint([1, 2, 3], [1, 2, 3, 4, 5]));
    assert!(confirms(both(), 1, &[&[1, 2, 4, 1]]));
    assert!(!confirms(both(), 1, &[&[1, 2, 1]]));
    assert!(!confirms(both(), 1, &[&[1, 4, 5, 1]]));
    let removed_leader = || changing(voters([2, 3, 4, 5]));
    assert!(confirms(removed_leader(), 1, &[&[1, 2, 3, 1]]));
    assert!(!confirms(removed_leader(), 1, &[&[1, 2, 1]]));
    let with_spare = ScriptedCluster::with_spares(3, 1).hearing().led_by_n1(3);
    assert!(!confirms(with_spare, 1, &[&[1, 4, 1]]));
}

#[test]
fn the_configuration_at_the_start_of_a_read_counts() {
    let mut cluster = cluster(5);
    cluster.begin_read(1, 1);
    cluster.pass(&[1, 4, 5, 1]);
    cluster.reconfigure(1, &joint([1, 2, 3], [1, 2, 3, 4, 5]));
    cluster.wait(1);
    cluster.answer_read(1, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_lease_of_the_node_or_of_its_leader_replaces_the_quorum() {
    let leased = |millis| {
        let mut cluster = cluster(5);
        cluster.pass(&[1, 2, 3, 1]);
        cluster.extend_lease(1, 90);
        cluster.wait(millis);
        cluster
    };
    assert!(confirms(leased(0), 1, &[]));
    assert!(confirms(leased(0), 2, &[&[2, 1, 2]]));
    assert!(!confirms(leased(0), 2, &[&[1, 2]]));
    assert!(!confirms(leased(90), 1, &[]));
}

#[test]
fn a_system_that_may_hide_a_lease_needs_only_a_recent_quorum() {
    let silent_for = |millis| {
        let hidden = Some(Leases::Hidden(Span::millis(200)));
        let cluster = ScriptedCluster::new(3).map_checkers(|it| it.with_heard_checks(hidden, None));
        let mut cluster = cluster.led_by_n1(3);
        cluster.pass(&[1, 2, 1]);
        cluster.wait(millis);
        cluster
    };
    assert!(confirms(silent_for(150), 1, &[]));
    assert!(!confirms(silent_for(250), 1, &[]));
}

#[test]
fn a_retry_may_share_the_confirmation_of_an_attempt_that_was_not_refused_on_arrival() {
    for is_refused in [false, true] {
        let mut cluster = cluster(3);
        cluster.attempt_read(1, 1, 7, ReadMode::Leader);
        if is_refused {
            cluster.reply(1, 1, false);
        }
        cluster.step(1);
        cluster.pass(&[1, 2, 1]);
        cluster.reply(1, 1, false);
        cluster.attempt_read(1, 2, 7, ReadMode::Leader);
        cluster.answer_read(1, 2);
        assert_eq!(cluster.found().is_some(), is_refused);
    }
}

#[test]
fn a_read_includes_what_an_earlier_read_has_shown_unless_either_is_stale() {
    let reads = |first, second| {
        let mut cluster = cluster(3);
        cluster.propose(1);
        cluster.sync(1);
        cluster.catch_up(1, 3);
        cluster.commit(1, 2);
        for (node, mode) in [(1, first), (2, second)] {
            cluster.attempt_read(node, node, node as u32, mode);
            cluster.step(node);
            cluster.pass(&[node, 3, node]);
            cluster.answer_read(node, node);
            cluster.wait(3);
        }
        cluster
    };
    reads(ReadMode::Stale, ReadMode::Follower).assert_no_violation();
    reads(ReadMode::Leader, ReadMode::Stale).assert_no_violation();
    reads(ReadMode::Leader, ReadMode::Follower).assert_broken(
        "linearizability.read_index",
        "at index 1, but n1 had answered a client from a state that includes index 2, 3ms before the read began",
    );
}
