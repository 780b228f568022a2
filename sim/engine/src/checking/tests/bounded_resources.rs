//! The memory of a node stays within its configured limits.

use super::scripted_cluster::{ENTRY, ScriptedCluster, Write, limits};
use crate::base::observation::{EntryFact, RequestKind, View};
use crate::base::property::Property::BoundedResources;
use crate::checking::{Limits, Observation};
use seaworthy_core::config::Usage;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId};
use std::num::NonZeroU64;

/// n1 is leader, and reports these usages one after the other.
fn reported(limits: Limits, usages: &[Usage]) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::limited(3, limits);
    cluster.elect(1, &[2]);
    for usage in usages {
        cluster.node(1).usage = *usage;
        cluster.step(1);
    }
    cluster
}

#[test]
fn messages_in_flight_and_pending_reads_stay_within_their_limits() {
    let limits = Limits { inflight_messages: 4, pending_reads: 5, ..limits() };
    let most = Usage { inflight_messages: 4, pending_reads: 5, ..Usage::default() };
    reported(limits, &[most]).assert_no_violation();
    reported(limits, &[Usage { inflight_messages: 5, ..most }]).assert_violation(
        BoundedResources,
        "n1@1 has 5 messages in flight to one follower, but the limit is 4",
    );
    reported(limits, &[Usage { pending_reads: 6, ..most }])
        .assert_violation(BoundedResources, "n1@1 has 6 pending reads, but the limit is 5");
}

#[test]
fn a_leader_accepts_no_entries_beyond_the_limit_of_uncommitted_bytes() {
    let limits = Limits { uncommitted_bytes: 100, entry_bytes: 40, ..limits() };
    let of = |uncommitted_bytes| Usage { uncommitted_bytes, ..Usage::default() };
    reported(limits, &[of(100), of(0), of(90)]).assert_no_violation();
    reported(limits, &[of(90), of(101)]).assert_violation(
        BoundedResources,
        "n1@1 went from 90 to 101 uncommitted bytes, but the limit is 100",
    );

    // The only uncommitted entry may be as large as the limit for entries.
    let mut cluster = ScriptedCluster::limited(3, Limits { entry_bytes: 140, ..limits });
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 1);
    cluster.node(1).usage = of(140);
    cluster.step(1);
    cluster.assert_no_violation();

    // The entries in the log of a new leader may exceed the limit, but the excess must not grow.
    let mut cluster = ScriptedCluster::limited(1, limits);
    cluster.campaign(1);
    cluster.sync(1);
    cluster.node(1).usage = of(500);
    cluster.lead(1);
    cluster.node(1).usage = of(450);
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.node(1).usage = of(451);
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "went from 450 to 451 uncommitted bytes");
}

/// The limits are compared with the reported usage, so that must be true.
#[test]
fn a_node_that_underreports_its_usage_is_found() {
    let reporting = |usage| {
        let mut cluster = ScriptedCluster::limited(3, limits());
        cluster.elect(1, &[2]);
        cluster.propose(1);
        let node = cluster.node(1);
        node.underreports_usage = true;
        node.usage = usage;
        cluster.step(1);
        cluster
    };
    let both = Usage { log_entries: 2, uncommitted_bytes: 2 * ENTRY as usize, ..Usage::default() };
    reporting(both).assert_no_violation();
    reporting(Usage { log_entries: 1, ..both })
        .assert_violation(BoundedResources, "n1@1 reports 1 log entries, but has at least 2");
    reporting(Usage { uncommitted_bytes: 19, ..both })
        .assert_violation(BoundedResources, "n1@1 reports 19 uncommitted bytes, but has at least 20");
}

/// n1 is leader with four entries, of which the first is committed, and has received these requests.
fn with_requests(requests: &[(u64, RequestKind)], usage: Usage) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::limited(3, Limits { inflight_messages: 4, ..limits() });
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 1);
    (1..4).for_each(|_| cluster.propose(1));
    for (token, asks) in requests {
        cluster.request(1, *token, *asks);
    }
    cluster.node(1).usage = usage;
    cluster
}

#[test]
fn a_leader_reports_at_least_the_messages_in_flight_that_it_has_sent() {
    let reporting = |inflight_messages| Usage { inflight_messages, ..Usage::default() };
    let sent = |usage| {
        let mut cluster = with_requests(&[], usage);
        (1..4).for_each(|previous| cluster.send(1, 3, previous, previous + 1));
        cluster
    };
    let mut cluster = sent(reporting(3));
    cluster.step(1);
    cluster.assert_no_violation();
    let mut cluster = sent(reporting(2));
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "n1@1 reports 2 messages in flight, but has at least 3");

    // Acknowledged messages do not count.
    let mut cluster = sent(reporting(1));
    cluster.replicate(1, 3, 3);
    cluster.sync(3);
    cluster.send_ack(3, 1, 3);
    cluster.receive_ack(1, 3, 3);
    cluster.assert_no_violation();
    cluster.node(1).usage = reporting(0);
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "reports 0 messages in flight, but has at least 1");

    // A leader that goes back no longer counts the earlier messages, and sends one message at a time.
    let mut cluster = sent(reporting(0));
    cluster.node(1).next[2] = 2;
    cluster.step(1);
    cluster.send(1, 3, 1, 4);
    cluster.node(1).next[2] = 2;
    cluster.step(1);
    cluster.assert_no_violation();

    // When the window is full, one message may count as lost.
    let mut cluster = sent(reporting(3));
    cluster.propose(1);
    cluster.send(1, 3, 4, 5);
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.node(1).usage = reporting(2);
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "reports 2 messages in flight, but has at least 3");
}

#[test]
fn messages_do_not_count_once_the_leader_may_have_restarted_replication() {
    let sent = || {
        let mut cluster = with_requests(&[], Usage::default());
        cluster.send(1, 3, 3, 4);
        cluster
    };
    let mut cluster = sent();
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "reports 0 messages in flight, but has at least 1");

    // The leader's snapshot covers the entries that it sent.
    let mut cluster = sent();
    cluster.sync(1);
    cluster.node(1).usage.inflight_messages = 1;
    cluster.catch_up(1, 2);
    cluster.commit(1, 4);
    cluster.take_snapshot(1);
    cluster.sync(1);
    cluster.node(1).usage.inflight_messages = 0;
    cluster.step(1);
    cluster.assert_no_violation();

    // The follower has lost its disk.
    let mut cluster = sent();
    cluster.adopt(3, 1, None);
    cluster.sync(3);
    cluster.wipe(3);
    cluster.step(1);
    cluster.assert_no_violation();
}

#[test]
fn an_up_to_date_leader_reports_all_reads_that_it_has_not_answered() {
    let read = RequestKind::Read(ReadMode::Leader);
    let reporting = |pending_reads| Usage { pending_reads, ..Usage::default() };
    let mut cluster = with_requests(&[(1, read), (2, read)], reporting(2));
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.reply(1, 1, true);
    cluster.node(1).usage = reporting(1);
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.node(1).usage = reporting(0);
    cluster.step(1);
    cluster
        .assert_violation(BoundedResources, "n1@1 dropped a read without answering it, or does not count it");

    // A confirmed read is no longer pending while it waits for committed entries to be applied.
    let mut cluster = with_requests(&[(1, read)], reporting(1));
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.node(1).commit = 4;
    cluster.node(1).usage = reporting(0);
    cluster.step(1);
    cluster.assert_no_violation();

    // After a crash the node has no open requests.
    let mut cluster = with_requests(&[(1, read)], reporting(1));
    cluster.step(1);
    cluster.crash(1, 0);
    cluster.boot(1);
    cluster.elect(1, &[2]);
    cluster.assert_no_violation();
}

#[test]
fn a_write_that_is_neither_answered_nor_in_the_log_counts_as_uncommitted() {
    let write = |sequence| RequestKind::Write { session: SessionId(7), sequence };
    let all = [(1, write(1)), (2, write(2)), (3, write(3)), (4, write(4))];
    let bytes = |uncommitted_bytes| Usage { uncommitted_bytes, ..Usage::default() };
    let mut cluster = with_requests(&all[..3], bytes(0));
    cluster.step(1);
    cluster.assert_no_violation();
    let mut cluster = with_requests(&all, bytes(31));
    cluster.step(1);
    cluster.assert_no_violation();
    let mut cluster = with_requests(&all, bytes(30));
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "reports 30 uncommitted bytes, but has at least 31");

    // A request that was sent again counts once.
    let mut cluster = with_requests(&[all[0], all[1], all[2], (4, write(3))], bytes(30));
    cluster.step(1);
    cluster.assert_no_violation();
    // A refused request does not count.
    let mut cluster = with_requests(&all, bytes(30));
    cluster.reply(1, 4, false);
    cluster.step(1);
    cluster.assert_no_violation();
}

#[test]
fn a_message_with_several_entries_stays_within_the_batch_limit() {
    let of = |batch_bytes| {
        let mut cluster = ScriptedCluster::limited(3, Limits { batch_bytes, ..limits() });
        cluster.elect(1, &[2]);
        cluster.propose(1);
        cluster
    };
    let mut cluster = of(20);
    cluster.send(1, 3, 0, 2);
    cluster.assert_no_violation();
    let mut cluster = of(1);
    cluster.send(1, 3, 0, 1);
    cluster.assert_no_violation();
    let mut cluster = of(19);
    cluster.send(1, 3, 0, 2);
    cluster.assert_violation(
        BoundedResources,
        "n1@1 sent 2 entries after index 0 in one message: 20 bytes, but the limit is 19",
    );
}

/// n1 is leader and has applied three entries.
fn three_applied(limits: Limits) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::limited(3, limits);
    apply_three(&mut cluster);
    cluster
}

/// n1 becomes leader, and applies three entries.
fn apply_three(cluster: &mut ScriptedCluster) {
    cluster.elect(1, &[2]);
    cluster.propose(1);
    cluster.propose(1);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 3);
}

#[test]
fn a_snapshot_is_taken_after_the_configured_number_of_entries() {
    let every = |interval| Limits { snapshot_interval: NonZeroU64::new(interval), ..limits() };
    three_applied(every(3)).assert_no_violation();
    three_applied(every(2)).assert_violation(
        BoundedResources,
        "n1@1 has applied up to index 3, but its last snapshot ends at 0@0, and one is due every 2 entries",
    );
    // While the node encodes its state beside its steps, it need not begin with another snapshot.
    let mut cluster = ScriptedCluster::limited(3, every(2));
    cluster.observe(&Observation::BackgroundWork { node: NodeId::new(1), count: 1 });
    apply_three(&mut cluster);
    cluster.assert_no_violation();
    cluster.observe(&Observation::BackgroundWork { node: NodeId::new(1), count: 0 });
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "one is due every 2 entries");

    // Nor while the last one is not durable, even if the node shows that one already.
    let mut cluster = three_applied(every(3));
    cluster.take_snapshot(1);
    let Some(Write::Snapshot(snapshot, _)) = cluster.node(1).queue.front().cloned() else {
        panic!("it was taken")
    };
    cluster.node(1).snapshot = Some(snapshot);
    (0..4).for_each(|_| cluster.propose(1));
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.commit(1, 7);
    cluster.assert_no_violation();
    cluster.sync(1);
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "its last snapshot ends at 3@1");
}

#[test]
fn a_log_keeps_no_more_trailing_entries_than_configured() {
    let limits = Limits { trailing_entries: 2, ..limits() };
    let holds = |log_entries| Usage { log_entries, ..Usage::default() };
    let mut cluster = three_applied(limits);
    cluster.take_snapshot(1);
    cluster.sync(1);
    cluster.propose(1);
    cluster.node(1).usage = holds(3);
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.node(1).usage = holds(4);
    cluster.step(1);
    cluster.assert_violation(
        BoundedResources,
        "n1@1 keeps 4 log entries, but the limit is 3: those after its snapshot up to 3@1, and 2 before",
    );
}

#[test]
fn a_snapshot_may_leave_the_trimming_of_the_log_to_the_next_write() {
    let after = |compacted: &[u64]| {
        let mut cluster = three_applied(limits());
        cluster.catch_up(1, 3);
        compacted.iter().for_each(|index| cluster.take_snapshot_trimming(1, Some(LogIndex(*index))));
        cluster
    };
    after(&[0]).assert_no_violation();
    after(&[0, 3]).assert_no_violation();
    after(&[0, 0]).assert_violation(BoundedResources, "keeps 3 entries");
    after(&[1]).assert_violation(BoundedResources, "keeps 2 entries");
}

#[test]
fn no_snapshot_is_due_in_the_middle_of_a_step() {
    let mut cluster =
        ScriptedCluster::limited(3, Limits { snapshot_interval: NonZeroU64::new(2), ..limits() });
    cluster.observe(&Observation::BackgroundWork { node: NodeId::new(1), count: 1 });
    apply_three(&mut cluster);
    cluster.observe(&Observation::BackgroundWork { node: NodeId::new(1), count: 0 });
    let view = View { is_intermediate: true, ..cluster.view(1) };
    cluster.observe(&Observation::Stepped { at: cluster.now, view: &view });
    cluster.assert_no_violation();
    cluster.step(1);
    cluster.assert_violation(BoundedResources, "one is due every 2 entries");
}

/// n1 appends a fourth entry of this size, and replicates it.
fn append_large(cluster: &mut ScriptedCluster, bytes: u64) {
    cluster.append(1, &[EntryFact { id: EntryId::new(1, 4), payload: 0, bytes }]);
    cluster.step(1);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
}

#[test]
fn a_snapshot_is_taken_after_the_configured_number_of_bytes() {
    let limits = Limits { snapshot_bytes: NonZeroU64::new(3 * ENTRY + 8), ..limits() };
    let applied = |bytes| {
        let mut cluster = three_applied(limits);
        append_large(&mut cluster, bytes);
        cluster.commit(1, 4);
        cluster
    };
    let with_one_more = |mut cluster: ScriptedCluster| {
        cluster.assert_no_violation();
        cluster.propose(1);
        cluster.catch_up(1, 2);
        cluster.catch_up(1, 3);
        cluster.commit(1, 5);
        cluster
    };
    with_one_more(applied(7)).assert_no_violation();
    with_one_more(applied(8)).assert_violation(
        BoundedResources,
        "n1@1 has applied 48 bytes since its last snapshot, which ends at 0@0, but one is due every 38 bytes",
    );

    // Entries do not count once a snapshot of them is being written.
    let mut cluster = applied(7);
    cluster.take_snapshot(1);
    cluster.propose(1);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.commit(1, 5);
    cluster.sync(1);
    cluster.step(1);
    cluster.assert_no_violation();

    // Entries that are replaced before they are committed do not count.
    let mut cluster = ScriptedCluster::limited(3, limits);
    cluster.elect(1, &[2]);
    cluster.append(1, &[EntryFact { id: EntryId::new(1, 2), payload: 9, bytes: 500 }]);
    cluster.step(1);
    cluster.elect(2, &[3]);
    cluster.sync(2);
    cluster.catch_up(2, 3);
    cluster.commit(2, 1);
    cluster.catch_up(2, 1);
    cluster.commit(1, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_log_keeps_no_more_trailing_bytes_than_configured() {
    let limits = Limits { trailing_entries: 3, snapshot_bytes: NonZeroU64::new(50), ..limits() };
    // The snapshot is taken in the step that applies the last entry, whose size is `bytes`.
    let holding = |log_entries, bytes| {
        let mut cluster = three_applied(limits);
        append_large(&mut cluster, bytes);
        cluster.node(1).commit = 4;
        cluster.apply(1, true);
        cluster.take_snapshot(1);
        cluster.sync(1);
        cluster.node(1).usage = Usage { log_entries, ..Usage::default() };
        cluster.step(1);
        cluster
    };
    holding(2, 40).assert_no_violation();
    holding(1, 50).assert_no_violation();
    holding(2, 41).assert_violation(
        BoundedResources,
        "n1@1 keeps 51 bytes of entries that its snapshot up to 4@1 covers, but the limit is 50",
    );
}
