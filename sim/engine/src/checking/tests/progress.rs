//! The checkers of progress accuse a node that stands still, and accept each of its excuses.

use super::scripted_cluster::ScriptedCluster;
use crate::base::declarations::capabilities::{Capabilities, Shows};
use crate::base::declarations::declaration::Declaration;
use crate::base::excuse::Excuse;
use crate::base::health::{Grades, HostGrade, LinkGrade, TransientFault};
use crate::base::observation::{CarriedEntries, Promise, RequestKind};
use crate::base::property::Property;
use crate::base::time::{Span, Time};
use crate::checking::Observation;
use crate::checking::{Checkers, ProgressSettings};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{LogIndex, NodeId};

pub(crate) const SETTINGS: ProgressSettings = ProgressSettings {
    quorums: crate::base::cluster::quorums::Quorums::MAJORITIES,
    timeout: Span(100),
    shortest_timeout: Span(50),
    timeout_spread: Span(50),
    pre_vote: true,
    followers_read: true,
    chunk_bytes: ProgressSettings::LARGE_STATE,
    clients: 2,
};

fn healthy() -> Grades {
    Grades::healthy()
}

/// Many messages from n1 to n3 are lost.
pub(super) fn lossy() -> Grades {
    healthy().with_link(1, 3, LinkGrade::Leaky)
}

fn cluster(settings: ProgressSettings, grades: Grades) -> ScriptedCluster {
    let declaration = Declaration::new(Capabilities { shows: Shows::RaftState, ..Capabilities::BASIC });
    change(ScriptedCluster::new(3).map_checkers(|it| it.with_progress_checks(settings, &declaration)), grades)
}

fn change(mut cluster: ScriptedCluster, grades: Grades) -> ScriptedCluster {
    cluster.checkers.on_grades(cluster.now, &grades);
    cluster
}

/// A message between these nodes is lost now.
fn lose(cluster: &mut ScriptedCluster, from: u64, to: u64) {
    cluster.checkers.on_transient_fault(
        TransientFault::LostMessage { from: NodeId::new(from), to: NodeId::new(to) },
        cluster.now,
        cluster.now,
    );
}

/// n1 appends an entry, and commits it with n2. Returns its index.
fn write(cluster: &mut ScriptedCluster, at: u64) -> u64 {
    cluster.now = Time(at);
    cluster.propose(1);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    let index = cluster.last(1).index.0;
    cluster.commit(1, index);
    index
}

/// n1 leads, and all nodes have applied its log.
fn led(mut cluster: ScriptedCluster) -> ScriptedCluster {
    cluster.elect(1, &[2]);
    let index = write(&mut cluster, 0);
    cluster.catch_up(1, 3);
    cluster.commit(2, index);
    cluster.commit(3, index);
    cluster
}

fn read(cluster: &mut ScriptedCluster, at: u64, node: u64, is_answered: bool) {
    cluster.now = Time(at);
    cluster.request(node, at * 10 + node, RequestKind::Read(ReadMode::Follower));
    cluster.reply(node, at * 10 + node, is_answered);
    cluster.step(node);
}

/// Whether n3 is accused if it refuses a read in each of so many timeouts, after `also` has happened.
fn refuses(mut cluster: ScriptedCluster, reads: u64, also: impl Fn(&mut ScriptedCluster, u64)) -> bool {
    for at in (1..=reads).map(|number| 100 * number) {
        also(&mut cluster, at);
        read(&mut cluster, at, 3, false);
    }
    is_accused(&cluster, Property::NODE_AVAILABILITY)
}

fn is_accused(cluster: &ScriptedCluster, property: Property) -> bool {
    cluster.found().inspect(|found| assert_eq!(found.property, property, "{}", found.detail)).is_some()
}

#[test]
fn a_follower_must_answer_reads_if_it_is_healthy_and_keeps_up() {
    let with = |settings, grades| led(cluster(settings, grades));
    assert!(refuses(with(SETTINGS, healthy()), 6, |_, _| {}));
    assert!(!refuses(with(SETTINGS, healthy()), 5, |_, _| {}));
    assert!(!refuses(with(SETTINGS, lossy()), 9, |_, _| {}));
    assert!(!refuses(with(ProgressSettings { followers_read: false, ..SETTINGS }, healthy()), 9, |_, _| {}));
    assert!(!refuses(with(SETTINGS, healthy()), 9, |cluster, at| read(cluster, at - 1, 3, at == 500)));
    assert!(!refuses(with(SETTINGS, healthy()), 9, |cluster, at| _ = write(cluster, at)), "n3 lags");
    assert!(!refuses(cluster(SETTINGS, healthy()), 9, |_, _| {}), "there is no leader");
}

#[test]
fn without_raft_state_the_answers_of_other_nodes_show_that_the_cluster_works() {
    let basic = || {
        let shows_less = |it: Checkers| it.for_system(&Declaration::new(Capabilities::BASIC));
        let mut cluster = cluster(SETTINGS, healthy()).map_checkers(shows_less);
        cluster.step(1);
        cluster
    };
    assert!(refuses(basic(), 6, |cluster, at| read(cluster, at, 2, true)));
    assert!(!refuses(basic(), 9, |cluster, at| read(cluster, at, 2, false)));
}

/// Whether n3, which gets no entries, is accused while n1 commits one per timeout until the time `end`.
fn stands_still(mut cluster: ScriptedCluster, end: u64, also: impl Fn(&mut ScriptedCluster, u64)) -> bool {
    for at in (cluster.now.0..=end).step_by(100) {
        let index = write(&mut cluster, at);
        also(&mut cluster, index);
    }
    is_accused(&cluster, Property::CATCH_UP)
}

#[test]
fn a_member_must_get_entries_unless_a_snapshot_or_a_fault_explains_the_wait() {
    let with = |settings, grades| led(cluster(settings, grades));
    assert!(stands_still(with(SETTINGS, healthy()), 1_100, |_, _| {}));
    assert!(!stands_still(with(SETTINGS, healthy()), 1_000, |_, _| {}));
    assert!(!stands_still(with(SETTINGS, lossy()), 3_000, |_, _| {}));
    let lags = |cluster: &mut ScriptedCluster, index: u64| cluster.replicate(1, 3, 2 + index / 4);
    assert!(!stands_still(with(SETTINGS, healthy()), 3_000, lags));
    let compacts = |cluster: &mut ScriptedCluster, _| cluster.take_snapshot(1);
    assert!(stands_still(with(SETTINGS, healthy()), 1_100, compacts));
    let in_chunks = ProgressSettings { chunk_bytes: 10, ..SETTINGS };
    assert!(!stands_still(with(in_chunks, healthy()), 3_000, compacts));
    let after_fault = || {
        let mut cluster = with(SETTINGS, lossy());
        write(&mut cluster, 500);
        change(cluster, healthy())
    };
    assert!(!stands_still(after_fault(), 2_500, |_, _| {}));
    assert!(stands_still(after_fault(), 2_600, |_, _| {}));
}

#[test]
fn a_member_has_more_time_over_a_lossy_link_and_still_more_for_each_chunk() {
    let is_accused_at = |end: u64, snapshot_bytes: Option<u64>| {
        let grades = healthy().with_link(1, 3, LinkGrade::Lossy);
        let mut cluster = led(cluster(ProgressSettings { chunk_bytes: 10, ..SETTINGS }, grades));
        write(&mut cluster, 1);
        if let Some(bytes) = snapshot_bytes {
            cluster.take_snapshot(1);
            cluster = cluster.map_checkers(|mut checkers| {
                checkers.on_snapshot_size(bytes);
                checkers
            });
        }
        for at in (100..=end).step_by(100) {
            cluster.now = Time(at);
            cluster.step(1);
        }
        is_accused(&cluster, Property::CATCH_UP)
    };
    assert!(!is_accused_at(3_000, None) && is_accused_at(3_500, None));
    assert!(!is_accused_at(5_000, Some(200)) && is_accused_at(5_500, Some(200)));
    assert!(!is_accused_at(9_000, Some(0)), "the number of chunks is unknown");
}

#[test]
fn one_snapshot_after_another_is_a_violation_only_if_they_are_slow() {
    let is_accused_if_each_takes = |time: u64| {
        let mut cluster = led(cluster(SETTINGS, healthy()));
        for number in 1..=4 {
            write(&mut cluster, number * time);
            cluster.take_snapshot(1);
            cluster.sync(1);
            cluster.install(1, 3);
        }
        is_accused(&cluster, Property::CATCH_UP)
    };
    assert!(is_accused_if_each_takes(101));
    assert!(!is_accused_if_each_takes(100));
}

/// Whether a cluster in which nothing happens is accused at the time `at`.
fn has_no_leader(mut cluster: ScriptedCluster, at: u64) -> bool {
    cluster.now = Time(at);
    cluster.step(2);
    is_accused(&cluster, Property::ELECTION_PROGRESS)
}

#[test]
fn a_majority_must_elect_a_leader_if_it_is_healthy_and_fast() {
    let with = |grades| cluster(SETTINGS, grades);
    let without_first = || healthy().with_host(1, HostGrade::Stopped);
    assert!(has_no_leader(with(healthy()), 2_000));
    assert!(!has_no_leader(with(healthy()), 1_999));
    assert!(!has_no_leader(led(with(healthy())), 9_000));
    assert!(!has_no_leader(with(lossy()), 9_000));
    assert!(!has_no_leader(
        with(Grades { links: vec![(LinkGrade::Reliable, Span(12)); 9], ..healthy() }),
        9_000
    ));
    assert!(has_no_leader(with(without_first()), 2_000));
    assert!(!has_no_leader(with(without_first().with_host(3, HostGrade::Stopped)), 9_000));
    let was_slow = || change(with(healthy().with_host(3, HostGrade::Slow)), healthy());
    assert!(!has_no_leader(was_slow(), 2_999));
    assert!(has_no_leader(was_slow(), 3_000));
}

#[test]
fn after_the_last_fault_liveness_sets_the_deadline() {
    let mut cluster = cluster(SETTINGS, healthy());
    cluster.observe(&Observation::Healed);
    assert!(!has_no_leader(cluster, 9_000));
}

#[test]
fn a_lost_message_excuses_only_the_nodes_that_rely_on_its_link() {
    let healthy_cluster = || led(cluster(SETTINGS, healthy()));
    assert!(!stands_still(healthy_cluster(), 3_000, |cluster, _| lose(cluster, 3, 1)));
    assert!(stands_still(healthy_cluster(), 1_100, |cluster, _| lose(cluster, 1, 2)));
    assert!(!refuses(healthy_cluster(), 9, |cluster, _| lose(cluster, 3, 1)));
    // n1 and n3 are a quorum.
    assert!(refuses(healthy_cluster(), 6, |cluster, _| lose(cluster, 1, 2)));
}

#[test]
fn a_property_counts_as_judged_once_a_standstill_would_have_been_reported() {
    let catch_up = |end: u64, loses: bool| {
        let mut cluster = led(cluster(SETTINGS, healthy()));
        for at in (100..=end).step_by(100) {
            write(&mut cluster, at);
            cluster.catch_up(1, 3);
            [2, 3].into_iter().filter(|_| loses).for_each(|to| lose(&mut cluster, 1, to));
        }
        cluster.assert_no_violation();
        cluster.checkers.was_judged(Property::CATCH_UP, Time(end))
    };
    assert_eq!(catch_up(900, false), Err(Excuse::ShortRun));
    assert_eq!(catch_up(1_000, false), Ok(()));
    assert_eq!(catch_up(3_000, true), Err(Excuse::LostMessages));
}

/// n3 has the log up to index 2 of n1, which has so many `entries` and goes back by one in each timeout.
fn searches(entries: u64, is_elected_again: bool) -> Option<&'static str> {
    let mut cluster = led(cluster(SETTINGS, healthy()));
    let offer = |cluster: &mut ScriptedCluster, previous| {
        let from = NodeId::new(1);
        let to = NodeId::new(3);
        let term = cluster.last(1).term;
        let entries = CarriedEntries { previous: LogIndex(previous), count: 0 };
        cluster.observe(&Observation::Released { from, to, term, promise: Promise::Lead, entries });
    };
    offer(&mut cluster, 2);
    (0..entries).for_each(|_| _ = write(&mut cluster, 0));
    if is_elected_again {
        cluster.elect(1, &[2]);
    }
    for step in 0..entries {
        write(&mut cluster, 100 * step);
        offer(&mut cluster, 2 + entries - step);
    }
    cluster.found().map(|found| found.rule.unwrap().name)
}

#[test]
fn a_search_may_go_back_one_by_one_only_through_the_entries_that_the_leader_began_with() {
    assert_eq!(searches(40, true), None);
    assert_eq!(searches(15, false), None);
    assert_eq!(searches(40, false), Some("catch_up.search"));
}
