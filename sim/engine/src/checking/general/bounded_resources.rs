//! Bounded resources: what a node keeps in memory stays within its configured limits, whatever clients and followers
//! do. The limits are those of [`Config`]. After each step of a node:
//!
//! - A leader accepts no entry that exceeds the limit of uncommitted bytes. Exceptions: the only uncommitted entry may
//!   be larger, configurations are always accepted, and so are the entries that were in its log when it was elected.
//! - The messages in flight to a follower and the pending reads are at most as many as configured.
//! - A snapshot is taken when one is due, or with the next applied entry. That may wait while the one before is being written, or
//!   the node has background work, in which it may be encoding its state. A node that is no member need not take any.
//! - The log keeps no more trailing entries before the snapshot than configured, by number and by bytes. More stay only
//!   while a follower receives an earlier snapshot, within another limit, or until a second write trims the log.
//! - A message carries no more bytes of entries than configured, unless it carries a single entry.
//!
//! Most of this is judged by the usage that a node reports about itself. So the report is checked too: it must not be
//! less than what the facts show, from the node's writes, its messages and the requests that it has not answered.

use crate::base::observation::View;
use crate::base::property::{About, PropertyRule, Sentence, Unchecked, Violation, rule};
use crate::checking::observed::inflight_messages::InflightMessages;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode};
use crate::checking::observed::open_requests::OpenRequests;
use seaworthy_core::config::Config;
use seaworthy_core::message::Payload;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use std::num::NonZeroU64;

const PENDING_READS: &str = "pending reads";

/// The limits that each node must keep; the same for all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Bytes of the entries that a leader has appended and not committed.
    pub uncommitted_bytes: usize,
    /// Bytes of a single entry.
    pub entry_bytes: usize,
    /// Bytes of the entries in one message.
    pub batch_bytes: u64,
    /// Messages with entries in flight to one follower.
    pub inflight_messages: usize,
    /// Reads that wait for their answer.
    pub pending_reads: usize,
    /// Entries applied between one snapshot and the next; `None` if nodes need not take snapshots.
    pub snapshot_interval: Option<NonZeroU64>,
    /// Entries that stay in the log although the snapshot covers them.
    pub trailing_entries: u64,
    /// Bytes of entries applied between one snapshot and the next, and bytes of entries that stay in the log although
    /// the snapshot covers them; `None` for no limit.
    pub snapshot_bytes: Option<NonZeroU64>,
    /// Bytes of entries that stay in a leader's log while a follower receives the snapshot before them.
    pub transfer_log_bytes: u64,
}

impl Limits {
    /// The limits of nodes with this configuration.
    pub fn of(config: &Config) -> Self {
        Self {
            uncommitted_bytes: config.max_uncommitted_bytes,
            entry_bytes: Payload::Noop.size() + config.max_entry_bytes,
            batch_bytes: config.max_batch_bytes as u64,
            inflight_messages: config.max_inflight_messages,
            pending_reads: config.max_pending_reads,
            snapshot_interval: config.snapshot_interval,
            trailing_entries: config.trailing_entries,
            snapshot_bytes: config.snapshot_bytes,
            transfer_log_bytes: config.max_transfer_log_bytes,
        }
    }
}

/// A node sends the entries after `previous` up to `last`.
pub(crate) fn on_send(
    observed: &ObservedCluster,
    limits: &Limits,
    (from, term): (NodeId, Term),
    previous: LogIndex,
    last: LogIndex,
) -> Result<(), Violation> {
    let node = observed.node(from);
    // The entries sent are those of its current log only while it is still leader.
    let is_batch_from_log = node.leads() && node.last_view.term == term && previous.next() < last;
    let bytes = if is_batch_from_log { node.log.bytes(previous, last).unwrap_or(0) } else { 0 };
    if bytes <= limits.batch_bytes {
        return Ok(());
    }
    let me = NodeAtTerm(from, term);
    let limit = limits.batch_bytes;
    let count = last.0 - previous.0;
    let detail = format!(
        "{me} sent {count} entries after index {previous} in one message: {bytes} bytes, but the limit is {limit}"
    ).about(&[&me, &previous]);
    Err(rule::MESSAGE_SIZE.violation(from, detail))
}

/// What the facts show of a node besides its log and its state.
pub(crate) struct Outside<'a> {
    pub(crate) requests: &'a OpenRequests,
    pub(crate) inflight: &'a InflightMessages,
    /// Whether the node has background work.
    pub(crate) has_background_work: bool,
    /// The last entry that its snapshot has removed from its log, if it left more than usual for a follower.
    pub(crate) long_log_base: Option<LogIndex>,
}

/// A node has taken a step.
pub(crate) fn on_step(
    observed: &ObservedCluster,
    limits: &Limits,
    outside: &Outside<'_>,
    view: &View,
) -> Result<(), Violation> {
    let node = observed.node(view.node);
    let usage = &view.usage;
    let report = |rule: &'static PropertyRule, detail: Sentence| {
        let me = NodeAtTerm(view.node, view.term);
        let detail = format!("{me} {detail}").about(&[&me, &detail]);
        observed.unchecked.report(rule, view.node, detail)
    };
    check_messages_and_reads(limits, view, report)?;
    if let Some(Underreported { reported, held, what }) = underreported_usage(observed, limits, outside, view)
    {
        let detail = if what == PENDING_READS {
            format!(
                "dropped a read without answering it, or does not count it: it left {held} unanswered, but reports {reported} {what}"
            )
        } else {
            format!("reports {reported} {what}, but has at least {held}")
        };
        report(rule::TRUE_USAGE, detail.into())?;
    }
    let before = node.last_view.uncommitted_bytes;
    let now = usage.uncommitted_bytes.unwrap_or(0);
    // The only uncommitted entry may exceed the limit, up to the size of one entry.
    let limit =
        if before == 0 { limits.uncommitted_bytes.max(limits.entry_bytes) } else { limits.uncommitted_bytes };
    let grows_past_limit = before < now && limit < now;
    let appends_configuration =
        node.appended_from.is_some_and(|first| first <= node.configurations.latest_index());
    if grows_past_limit && !appends_configuration && !observed.becomes_leader(view) {
        report(
            rule::UNCOMMITTED_BYTES,
            format!("went from {before} to {now} uncommitted bytes, but the limit is {limit}").into(),
        )?;
    }
    let Some(snapshot) = view.snapshot else { return Ok(()) };
    check_log(node, limits, outside, view, snapshot, report)
}

/// A node that shows no log has taken a step. Only its own figures can be checked.
pub(crate) fn check_reported(limits: &Limits, view: &View, unchecked: &Unchecked) -> Result<(), Violation> {
    let bytes = limits.uncommitted_bytes.max(limits.entry_bytes);
    // The next snapshot may be due before the last one is durable.
    let entries = limits.snapshot_interval.map_or(u64::MAX, |interval| {
        let unapplied = view.last.index.0.saturating_sub(view.applied.0);
        let two_intervals = interval.get().saturating_mul(2);
        unapplied.saturating_add(two_intervals).saturating_add(limits.trailing_entries)
    });
    let report = |rule: &'static PropertyRule, detail| {
        unchecked.report(rule, view.node, format!("{} {detail}", view.node))
    };
    check_messages_and_reads(limits, view, report)?;
    check_limit(view.usage.uncommitted_bytes, bytes, "uncommitted bytes")
        .or_else(|detail| report(rule::UNCOMMITTED_BYTES, detail))?;
    check_limit(view.usage.log_entries, entries.try_into().unwrap_or(usize::MAX), "log entries")
        .or_else(|detail| report(rule::LOG_SIZE, detail))
}

#[inline]
fn check_messages_and_reads(
    limits: &Limits,
    view: &View,
    report: impl Fn(&'static PropertyRule, Sentence) -> Result<(), Violation>,
) -> Result<(), Violation> {
    check_limit(view.usage.inflight_messages, limits.inflight_messages, "messages in flight to one follower")
        .or_else(|detail| report(rule::INFLIGHT_MESSAGES, detail))?;
    check_limit(view.usage.pending_reads, limits.pending_reads, PENDING_READS)
        .or_else(|detail| report(rule::PENDING_READS, detail))
}

#[inline]
fn check_limit(held: Option<usize>, limit: usize, what: &str) -> Result<(), Sentence> {
    match held {
        Some(held) if limit < held => Err(format!("has {held} {what}, but the limit is {limit}").into()),
        _ => Ok(()),
    }
}

/// A figure in a node's reported usage that is less than what the facts show.
struct Underreported {
    reported: u64,
    /// The least that the node can hold.
    held: u64,
    /// The figure's name, such as "log entries".
    what: &'static str,
}

impl Underreported {
    fn if_below(reported: Option<usize>, held: u64, what: &'static str) -> Option<Self> {
        let reported = reported? as u64;
        (reported < held).then_some(Self { reported, held, what })
    }
}

/// The first figure that a node reports too low. A report may be higher than the facts: they do not show everything.
fn underreported_usage(
    observed: &ObservedCluster,
    limits: &Limits,
    outside: &Outside<'_>,
    view: &View,
) -> Option<Underreported> {
    let Outside { requests, inflight, .. } = outside;
    let node = observed.node(view.node);
    let usage = &view.usage;
    let compacted = view.snapshot?.index.max(node.log.base());
    let entries = view.last.index.0.saturating_sub(compacted.0);
    if let Some(too_low) = Underreported::if_below(usage.log_entries, entries, "log entries") {
        return Some(too_low);
    }
    // Only a leader has the other figures.
    if view.role != Role::Leader {
        return None;
    }
    // A write that is neither answered nor in the log waits in memory, and has at least one byte.
    let held_back = requests.writes_beyond(view.node, view.last.index.0 - view.applied.0);
    let uncommitted = node.log.bytes(view.commit, view.last.index).unwrap_or(0)
        + if observed.design.late_proposals { 0 } else { held_back };
    // A leader that has applied all committed entries, one of its own term among them, answers a read as soon as its
    // leadership is confirmed. So a read without an answer is still pending.
    let up_to_date =
        view.applied == view.commit && node.log.get(view.commit).is_some_and(|entry| entry.term == view.term);
    let reads = if up_to_date { requests.reads(view.node) } else { 0 };
    // When the window is full, a leader may count one message as lost, so that replication continues.
    let window = limits.inflight_messages.saturating_sub(1);
    let reported = usage.inflight_messages.unwrap_or(usize::MAX);
    let sent = if reported < window {
        let has_kept_disk = |follower: NodeId| !observed.node(follower).has_lost_disk();
        inflight.count_if_more_than(reported, view, has_kept_disk).unwrap_or(0).min(window)
    } else {
        0
    };
    Underreported::if_below(usage.uncommitted_bytes, uncommitted, "uncommitted bytes")
        .or_else(|| Underreported::if_below(usage.pending_reads, reads as u64, PENDING_READS))
        .or_else(|| Underreported::if_below(usage.inflight_messages, sent as u64, "messages in flight"))
}

/// Checks that no snapshot is overdue, and that the log keeps little of what the snapshot covers.
fn check_log(
    node: &ObservedNode,
    limits: &Limits,
    outside: &Outside<'_>,
    view: &View,
    snapshot: EntryId,
    report: impl Fn(&'static PropertyRule, Sentence) -> Result<(), Violation>,
) -> Result<(), Violation> {
    let covered = snapshot.index;
    let applied = view.applied;
    let is_writing_snapshot = node.snapshot != Some(snapshot) || node.snapshot != node.disk_snapshot;
    let snapshot_may_wait = outside.has_background_work || view.is_intermediate || is_writing_snapshot;
    let is_member = || view.membership.contains(node.id) && node.configurations.at(applied).contains(node.id);
    if let Some(interval) = limits.snapshot_interval
        && !snapshot_may_wait
        && covered.0.saturating_add(interval.get()) < applied.0
        && is_member()
    {
        report(
            rule::SNAPSHOT_IS_DUE,
            format!(
                "has applied up to index {applied}, but its last snapshot ends at {snapshot}, \
             and one is due every {interval} entries"
            )
            .about(&[&applied, &snapshot]),
        )?;
    }
    let after_snapshot = view.last.index.0 - covered.0;
    let held = view.usage.log_entries.map_or(after_snapshot, |held| held as u64);
    let kept_for_follower = outside.long_log_base.map_or(0, |base| view.last.index.0 - base.0);
    let allowed = after_snapshot.saturating_add(limits.trailing_entries).max(kept_for_follower);
    if allowed < held {
        report(
            rule::LOG_SIZE,
            format!(
                "keeps {held} log entries, but the limit is {allowed}: those after its snapshot up to {snapshot}, \
             and {} before",
                limits.trailing_entries
            ).about(&[&snapshot]),
        )?;
    }
    // The same two checks follow, in bytes instead of entries.
    let Some(limit) = limits.snapshot_bytes.map(NonZeroU64::get) else { return Ok(()) };
    if !snapshot_may_wait
        && node.log.bytes(covered, applied.previous()).is_some_and(|bytes| limit <= bytes)
        && is_member()
    {
        let since = node.log.bytes(covered, applied).expect("applied entries are in the log");
        report(
            rule::SNAPSHOT_IS_DUE,
            format!(
                "has applied {since} bytes since its last snapshot, which ends at {snapshot}, \
             but one is due every {limit} bytes"
            )
            .about(&[&snapshot]),
        )?;
    }
    if outside.long_log_base.is_some() {
        return Ok(());
    }
    let base = LogIndex(view.last.index.0.saturating_sub(held));
    let Some(trailing) = node.log.bytes(base, covered).filter(|bytes| limit < *bytes) else { return Ok(()) };
    report(
        rule::LOG_SIZE,
        format!(
            "keeps {trailing} bytes of entries that its snapshot up to {snapshot} covers, but the limit is {limit}"
        ).about(&[&snapshot]),
    )
}
