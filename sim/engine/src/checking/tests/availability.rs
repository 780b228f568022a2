//! Requests are answered while faults last, if a majority works and its members reach each other.

use super::membership::voters;
use super::scripted_cluster::ScriptedCluster;
use crate::base::cluster::node_sets::NodeSet;
use crate::base::health::{Grades, HostGrade, LinkGrade};
use crate::base::observation::RequestKind;
use crate::base::property::Property::Availability;
use crate::base::time::{Span, Time};
use crate::checking::{Observation, Patience};
use seaworthy_core::raft::ReadMode;

const READ: RequestKind = RequestKind::Read(ReadMode::Leader);

const PATIENCE: Patience = Patience { election: Span(100), answer: Span(10) };

/// Links in both directions: those of a leader that reaches only n2, and of a majority that is connected.
const OLD_LEADER_KEEPS_ONE_LINK: &[(usize, usize)] = &[(1, 2), (2, 3), (2, 4), (3, 4)];

/// Five nodes of which n1 leads. Since 1,000 ns there are only these `links`, and the disks of `hanging` do not work.
fn disturbed(links: &[(usize, usize)], hanging: &[usize]) -> ScriptedCluster {
    let mut cluster =
        ScriptedCluster::new(5).map_checkers(|checkers| checkers.with_availability_checks(PATIENCE, true));
    cluster.elect(1, &[2, 3]);
    cluster.now = Time(1_000);
    change_environment(&mut cluster, links, hanging);
    cluster
}

fn change_environment(cluster: &mut ScriptedCluster, links: &[(usize, usize)], hanging: &[usize]) {
    cluster.observe(&Observation::Graded { at: cluster.now, grades: &grades(links, hanging) });
}

fn grades(links: &[(usize, usize)], hanging: &[usize]) -> Grades {
    let host = |node| if hanging.contains(&node) { HostGrade::SlowDisk } else { HostGrade::Slow };
    let mut grades = Grades {
        hosts: (1..=5).map(|node| (host(node), Span::ZERO)).collect(),
        links: vec![(LinkGrade::Blocked, Span::ZERO); 5 * 5],
        touched: NodeSet::MAX,
        ..Grades::default()
    };
    grade_links(&mut grades, links, LinkGrade::Lossy);
    grades
}

fn grade_links(grades: &mut Grades, links: &[(usize, usize)], grade: LinkGrade) {
    for (one, other) in links {
        grades.links[(one - 1) * 5 + other - 1].0 = grade;
        grades.links[(other - 1) * 5 + one - 1].0 = grade;
    }
}

/// A request arrives at each of the `nodes`, which do not answer it.
fn ask(cluster: &mut ScriptedCluster, at: u64, nodes: &[u64], asks: RequestKind) {
    cluster.now = Time(at);
    for node in nodes {
        cluster.step(*node);
        cluster.request(*node, at * 10 + node, asks);
    }
}

#[test]
fn a_connected_majority_that_answers_nothing_is_a_violation() {
    let mut cluster = disturbed(OLD_LEADER_KEEPS_ONE_LINK, &[]);
    ask(&mut cluster, 1_100, &[1, 2, 3, 4, 5], READ);
    ask(&mut cluster, 1_109, &[1], READ);
    cluster.assert_no_violation();
    ask(&mut cluster, 1_110, &[1], READ);
    cluster.assert_violation(Availability, "the healthy nodes (n2, n3, n4) can reach each other");
    cluster.assert_violation(
        Availability,
        "n1@1 still leads, and should have stepped down: no quorum can answer",
    );
}

#[test]
fn requests_that_were_answered_or_not_sent_to_all_voters_prove_nothing() {
    let mut cluster = disturbed(OLD_LEADER_KEEPS_ONE_LINK, &[]);
    ask(&mut cluster, 1_100, &[1, 2, 3, 4], READ);
    ask(&mut cluster, 1_500, &[5, 1], READ);
    cluster.assert_no_violation();
    cluster.reply(5, 15_005, true);
    ask(&mut cluster, 1_599, &[1, 2, 3, 4, 5], READ);
    ask(&mut cluster, 1_650, &[1], READ);
    cluster.assert_no_violation();
    // An answered read says nothing about writes.
    let write = |sequence| RequestKind::Write { session: seaworthy_core::types::SessionId(1), sequence };
    ask(&mut cluster, 1_700, &[1, 2, 3, 4, 5], write(1));
    ask(&mut cluster, 1_710, &[1], write(2));
    cluster.assert_violation(Availability, "no node has answered a write");
}

#[test]
fn a_change_of_the_environment_gives_the_cluster_time_again() {
    let mut cluster = disturbed(OLD_LEADER_KEEPS_ONE_LINK, &[]);
    ask(&mut cluster, 1_100, &[1, 2, 3, 4, 5], READ);
    change_environment(&mut cluster, OLD_LEADER_KEEPS_ONE_LINK, &[]);
    ask(&mut cluster, 1_199, &[1, 2, 3, 4, 5], READ);
    ask(&mut cluster, 1_209, &[1], READ);
    cluster.assert_no_violation();
}

/// Whether a cluster that answers nothing in this environment is accused.
fn is_accused(links: &[(usize, usize)], hanging: &[usize]) -> bool {
    let mut cluster = disturbed(links, hanging);
    ask(&mut cluster, 1_100, &[1, 2, 3, 4, 5], READ);
    ask(&mut cluster, 1_110, &[1], READ);
    cluster.found().is_some()
}

#[test]
fn only_a_majority_that_can_commit_is_expected_to_answer() {
    assert!(is_accused(OLD_LEADER_KEEPS_ONE_LINK, &[]));
    assert!(is_accused(OLD_LEADER_KEEPS_ONE_LINK, &[1, 5]));
    // A majority needs three disks that work, and all links between them.
    assert!(!is_accused(OLD_LEADER_KEEPS_ONE_LINK, &[4]));
    assert!(!is_accused(&[(1, 2), (2, 3), (2, 4), (2, 5)], &[]));
    // n1 hears n2 and n3, and so it may stay leader. It commits nothing, because the disk of n2 hangs.
    let two_majorities = &[(1, 2), (1, 3), (3, 4), (3, 5), (4, 5)];
    assert!(is_accused(two_majorities, &[]));
    assert!(!is_accused(two_majorities, &[2]));
}

#[test]
fn slow_links_excuse_a_cluster_only_if_they_give_its_leader_a_quorum() {
    let is_accused_with = |slow: &[(usize, usize)]| {
        let mut grades = grades(OLD_LEADER_KEEPS_ONE_LINK, &[]);
        grade_links(&mut grades, slow, LinkGrade::Slow);
        let mut cluster = disturbed(&[], &[]);
        cluster.observe(&Observation::Graded { at: cluster.now, grades: &grades });
        ask(&mut cluster, 1_100, &[1, 2, 3, 4, 5], READ);
        ask(&mut cluster, 1_110, &[1], READ);
        cluster.found().is_some()
    };
    assert!(!is_accused_with(&[(1, 3)]));
    assert!(is_accused_with(&[(5, 2), (5, 3)]), "n5 does not lead");
}

#[test]
fn a_new_leader_is_judged_only_by_a_request_that_has_reached_it_as_leader() {
    let mut cluster = disturbed(OLD_LEADER_KEEPS_ONE_LINK, &[]);
    ask(&mut cluster, 1_100, &[1, 2, 3, 4, 5], READ);
    cluster.elect(3, &[2, 4]);
    ask(&mut cluster, 1_500, &[1, 3], READ);
    cluster.assert_no_violation();
    ask(&mut cluster, 1_510, &[1], READ);
    cluster.assert_violation(Availability, "no node has answered a read");
}

#[test]
fn one_new_leader_after_the_other_is_no_excuse() {
    let mut cluster = disturbed(OLD_LEADER_KEEPS_ONE_LINK, &[]);
    for round in 0..4 {
        cluster.assert_no_violation();
        ask(&mut cluster, 1_100 + 10 * round, &[1, 2, 3, 4, 5], READ);
        cluster.elect(3, &[2, 4]);
    }
    cluster.assert_violation(Availability, "no node has answered a read");
}

#[test]
fn the_election_after_a_hanging_disk_has_its_time_from_the_first_write() {
    let mut cluster = disturbed(&[(1, 2), (1, 3), (1, 4), (2, 3), (2, 4), (3, 4)], &[1]);
    ask(&mut cluster, 1_100, &[1, 2, 3, 4, 5], READ);
    cluster.propose(1);
    cluster.adopt(1, 2, None);
    ask(&mut cluster, 1_199, &[1], READ);
    cluster.assert_no_violation();
    ask(&mut cluster, 1_200, &[1], READ);
    cluster.assert_violation(Availability, "no node has answered a read");
}

#[test]
fn a_leader_that_is_elected_too_late_is_no_excuse() {
    let mut cluster = disturbed(OLD_LEADER_KEEPS_ONE_LINK, &[]);
    cluster.adopt(1, 1, Some(1));
    ask(&mut cluster, 1_101, &[1, 2, 3, 4, 5], READ);
    cluster.elect(3, &[2, 4]);
    ask(&mut cluster, 1_111, &[1], READ);
    cluster.assert_violation(Availability, "no node has answered a read");
}

#[test]
fn a_quorum_may_take_the_backlog_of_a_new_leader_for_as_long_as_it_keeps_appending() {
    let mut cluster = disturbed(&[(1, 2), (1, 3), (2, 3)], &[]);
    (0..30).for_each(|_| cluster.propose(1));
    cluster.elect(1, &[2, 3]);
    for round in 0..10 {
        cluster.now = Time(1_100 + 10 * round);
        cluster.replicate(1, 2, round + 1);
        ask(&mut cluster, 1_100 + 10 * round, &[1, 2, 3, 4, 5], READ);
    }
    cluster.assert_no_violation();
    ask(&mut cluster, 1_400, &[1, 2, 3, 4, 5], READ);
    ask(&mut cluster, 1_410, &[1], READ);
    cluster.assert_violation(Availability, "no node has answered a read");
}

#[test]
fn without_pre_vote_a_candidate_that_a_voter_does_not_know_need_not_win() {
    let is_accused_with = |pre_vote| {
        let mut cluster = ScriptedCluster::with_spares(3, 2)
            .map_checkers(|checkers| checkers.with_availability_checks(PATIENCE, pre_vote));
        cluster.elect(1, &[2]);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.catch_up(1, 3);
        cluster.commit(1, 1);
        cluster.take_snapshot(1);
        cluster.sync(1);
        cluster.reconfigure(1, &voters([1, 2, 3, 4]));
        cluster.install(1, 4);
        cluster.catch_up(1, 4);
        cluster.crash(1, 0);
        cluster.now = Time(1_000);
        let mut grades = grades(&[(2, 3), (2, 4), (3, 4)], &[]);
        grades.hosts[0].0 = HostGrade::Stopped;
        cluster.observe(&Observation::Graded { at: cluster.now, grades: &grades });
        cluster.assert_no_violation();
        ask(&mut cluster, 1_100, &[2, 3, 4], READ);
        ask(&mut cluster, 1_110, &[2], READ);
        cluster.found().is_some()
    };
    assert!(is_accused_with(true));
    assert!(!is_accused_with(false));
}
