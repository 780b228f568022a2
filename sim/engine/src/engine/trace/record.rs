//! The records of a trace, their fingerprint and their text.

use super::fingerprint_hasher::FingerprintHasher;
use crate::base::fault::FaultKind;
use crate::base::history::ClientId;
use crate::base::observation::{HardStateFact, Promise};
use crate::base::time::{Span, Time};
use crate::engine::host::storage::DiskFailure;
use crate::engine::network::{LossCause, Owner};
use crate::interface::replica::{MessageFacts, MessageKind};
use crate::scenarios::model::CrashPoint;
use seaworthy_core::journal::RecoveryError;
use seaworthy_core::raft::Instruction;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term, WriteSeq};
use std::fmt;

/// One event of the trace, in plain integers.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Record {
    /// A message was sent and will arrive.
    Sent { message: MessageFacts, arrival: Time },
    /// The message just sent will arrive a second time.
    Duplicated { message: MessageFacts, arrival: Time },
    /// A message was lost, on its way or at its receiver.
    Lost { message: MessageFacts, cause: LossCause },
    /// A message arrived.
    Delivered { message: MessageFacts },
    /// A node's deadline passed.
    Timeout { node: NodeId },
    /// A node was made to campaign.
    Campaign { node: NodeId },
    /// A node's role or term changed.
    Became { node: NodeId, term: Term, role: Role },
    /// A node's commit index changed.
    Committed { node: NodeId, term: Term, commit: LogIndex },
    /// A node applied an entry.
    Applied { node: NodeId, id: EntryId, executed: bool, state_hash: u64 },
    /// The state of a node after a step. It has no line in the text.
    Stepped { node: NodeId, term: Term, commit: LogIndex, last: EntryId, state_hash: u64 },
    /// A node's writes up to this one are durable.
    Synced { node: NodeId, seq: WriteSeq },
    /// A node went down. `pending` writes were not yet reported durable.
    Crashed { node: NodeId, pending: u64 },
    /// A disk operation failed, and the node goes down.
    DiskFailed { node: NodeId, failure: DiskFailure },
    /// A node started.
    Booted { node: NodeId, hard_state: HardStateFact, last: EntryId },
    /// A node was frozen.
    Paused { node: NodeId },
    /// A paused node resumed.
    Resumed { node: NodeId },
    /// A fault that no other code needs to recognize, so it has no record of its own. `text` follows the node's name in the trace.
    Fault { node: NodeId, kind: FaultKind, text: &'static str },
    /// A node will crash when its disk reaches this point.
    CrashPointSet { node: NodeId, point: CrashPoint },
    /// A node's process will be killed when its disk reaches this point.
    KillPointSet { node: NodeId, point: CrashPoint },
    /// A node's disk is full, or has space again.
    DiskSpaceChanged { node: NodeId, full: bool },
    /// Durable data on a node's disk was damaged.
    Rotted { node: NodeId },
    /// A node does not start, because recovery refuses its disk.
    Refused { node: NodeId, why: RecoveryError },
    /// A node's clock was set forward.
    ClockJumped { node: NodeId, by: Span },
    /// A node received an operator's instruction.
    Instructed { node: NodeId, instruction: InstructionName },
    /// A node's disk lost all data.
    Wiped { node: NodeId },
    /// A copy of a node's disk was made.
    BackedUp { node: NodeId },
    /// The copy replaced the disk.
    BackupRestored { node: NodeId },
    /// A node was shut down and never starts again.
    ShutDown { node: NodeId },
    /// A link was cut in one direction. The owner is not part of the fingerprint.
    Cut { from: NodeId, to: NodeId, owner: Owner },
    /// The cuts of this owner ended, after which `links` more links carry messages.
    LinksHealed { links: u64, owner: Owner },
    /// The messages of a node are held back from now on.
    Clogged { node: NodeId },
    /// Messages are no longer held back.
    Unclogged,
    /// The timeline holds some messages from now on. The line says which.
    Hold,
    /// The timeline no longer holds some messages.
    Release,
    /// The timeline has taken a message from its link, to deliver or drop it.
    Selected { message: MessageFacts, sent: Time },
    /// The timeline has copied a message that is still on its link, to deliver the copy.
    Copied { message: MessageFacts, sent: Time },
    /// The probability of message loss changed, in parts per million.
    LossChanged { ppm: u32 },
    /// The probability of duplicated messages changed, in parts per million.
    DuplicateChanged { ppm: u32 },
    /// The latency of messages changed.
    LatencyChanged,
    /// A client's request arrived at a node.
    RequestDelivered { client: ClientId, node: NodeId },
    /// A node's reply arrived at its client.
    ReplyDelivered { client: ClientId, node: NodeId },
    /// A request or a reply was lost.
    CallLost { client: ClientId, node: NodeId },
    /// The last fault is over.
    Healed,
}

/// The kind of an operator's instruction.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstructionName {
    ChangeMembership,
    TransferLeadership,
    StepDown,
    TakeSnapshot,
}

impl From<&Instruction> for InstructionName {
    fn from(instruction: &Instruction) -> Self {
        match instruction {
            Instruction::ChangeMembership(_) => Self::ChangeMembership,
            Instruction::TransferLeadership(_) => Self::TransferLeadership,
            Instruction::StepDown => Self::StepDown,
            Instruction::TakeSnapshot => Self::TakeSnapshot,
        }
    }
}

impl Record {
    /// The node at which it happened; `None` for events of the whole network.
    pub fn node(&self) -> Option<NodeId> {
        match *self {
            Self::Sent { message, .. } | Self::Duplicated { message, .. } => Some(message.from),
            Self::Lost { message, cause: LossCause::Down } | Self::Delivered { message } => Some(message.to),
            Self::Lost { message, .. } => Some(message.from),
            Self::Selected { message, .. } | Self::Copied { message, .. } => Some(message.to),
            Self::Timeout { node }
            | Self::Campaign { node }
            | Self::Became { node, .. }
            | Self::Committed { node, .. }
            | Self::Applied { node, .. }
            | Self::Stepped { node, .. }
            | Self::Synced { node, .. }
            | Self::Crashed { node, .. }
            | Self::DiskFailed { node, .. }
            | Self::CrashPointSet { node, .. }
            | Self::KillPointSet { node, .. }
            | Self::DiskSpaceChanged { node, .. }
            | Self::Rotted { node }
            | Self::Refused { node, .. }
            | Self::Booted { node, .. }
            | Self::Paused { node }
            | Self::Resumed { node }
            | Self::Fault { node, .. }
            | Self::ClockJumped { node, .. }
            | Self::Instructed { node, .. }
            | Self::Wiped { node }
            | Self::BackedUp { node }
            | Self::BackupRestored { node }
            | Self::Clogged { node }
            | Self::ShutDown { node }
            | Self::RequestDelivered { node, .. }
            | Self::ReplyDelivered { node, .. }
            | Self::CallLost { node, .. } => Some(node),
            Self::Cut { from, .. } => Some(from),
            Self::Unclogged
            | Self::Hold
            | Self::Release
            | Self::LinksHealed { .. }
            | Self::LossChanged { .. }
            | Self::DuplicateChanged { .. }
            | Self::LatencyChanged
            | Self::Healed => None,
        }
    }

    /// Whether the record goes into the fingerprint only, not into the text.
    pub fn is_fingerprint_only(&self) -> bool {
        matches!(self, Self::Stepped { .. })
    }

    /// Adds the record to the fingerprint: a number for its kind, then its fields. If a number changes its meaning, all
    /// fingerprints change.
    #[inline(always)]
    pub(super) fn hash_into(&self, fingerprint: &mut FingerprintHasher) {
        let mut put = |kind: u64, node: NodeId, words: &[u64]| {
            fingerprint.word(kind | node.get() << 8);
            words.iter().for_each(|word| fingerprint.word(*word));
        };
        // Records without a node are hashed as if they were of node 1.
        let no_node = NodeId::new(1);
        match *self {
            Self::Sent { message, arrival } => put(1, message.from, &message_words(&message, arrival.0)),
            Self::Duplicated { message, arrival } => {
                put(2, message.from, &message_words(&message, arrival.0))
            }
            Self::Lost { message, cause } => put(3, message.from, &message_words(&message, cause as u64)),
            Self::Delivered { message } => put(4, message.from, &message_words(&message, 0)),
            Self::Timeout { node } => put(5, node, &[]),
            Self::Campaign { node } => put(6, node, &[]),
            Self::Became { node, term, role } => put(7, node, &[term.0, role as u64]),
            Self::Committed { node, term, commit } => put(8, node, &[term.0, commit.0]),
            Self::Applied { node, id, executed, state_hash } => {
                put(9, node, &[id.term.0, id.index.0, u64::from(executed), state_hash]);
            }
            Self::Stepped { node, term, commit, last, state_hash } => {
                put(10, node, &[term.0, commit.0, last.term.0, last.index.0, state_hash]);
            }
            Self::Synced { node, seq } => put(11, node, &[seq.0]),
            Self::Crashed { node, pending } => put(12, node, &[pending]),
            Self::Booted { node, hard_state, last } => {
                let vote = hard_state.vote.map_or(0, NodeId::get);
                put(13, node, &[hard_state.term.0, vote, last.term.0, last.index.0]);
            }
            Self::Paused { node } => put(14, node, &[]),
            Self::Resumed { node } => put(15, node, &[]),
            Self::Fault { node, kind: FaultKind::CrashMidStep, .. } => put(16, node, &[]),
            Self::ClockJumped { node, by } => put(17, node, &[by.0]),
            Self::Fault { node, kind: FaultKind::SlowDisk, .. } => put(18, node, &[]),
            Self::Cut { from, to, .. } => put(19, from, &[to.get()]),
            Self::LinksHealed { links, .. } => put(20, no_node, &[links]),
            Self::LossChanged { ppm } => put(21, no_node, &[u64::from(ppm)]),
            Self::RequestDelivered { client, node } => put(22, node, &[u64::from(client.0)]),
            Self::ReplyDelivered { client, node } => put(23, node, &[u64::from(client.0)]),
            Self::CallLost { client, node } => put(24, node, &[u64::from(client.0)]),
            Self::Healed => put(25, no_node, &[]),
            Self::DuplicateChanged { ppm } => put(26, no_node, &[u64::from(ppm)]),
            Self::LatencyChanged => put(27, no_node, &[]),
            Self::Instructed { node, instruction } => put(28, node, &[instruction as u64]),
            Self::Wiped { node } => put(29, node, &[]),
            Self::ShutDown { node } => put(30, node, &[]),
            Self::DiskFailed { node, failure } => {
                let what = match failure {
                    DiskFailure::Sync => 0,
                    DiskFailure::Full => 1,
                    DiskFailure::Crash(point) => 2 + point as u64,
                    DiskFailure::Kill(point) => 1 << 8 | point as u64,
                    DiskFailure::Read => 2 << 8,
                };
                put(31, node, &[what]);
            }
            Self::CrashPointSet { node, point } => put(32, node, &[point as u64]),
            Self::Fault { node, kind: FaultKind::FailSync, .. } => put(33, node, &[]),
            Self::DiskSpaceChanged { node, full } => put(34, node, &[u64::from(full)]),
            Self::Rotted { node } => put(35, node, &[]),
            Self::Refused { node, .. } => put(36, node, &[]),
            Self::Clogged { node } => put(37, node, &[]),
            Self::Unclogged => put(38, no_node, &[]),
            Self::BackedUp { node } => put(39, node, &[]),
            Self::BackupRestored { node } => put(40, node, &[]),
            Self::KillPointSet { node, point } => put(41, node, &[point as u64]),
            Self::Fault { node, kind, .. } => put(42, node, &[kind as u64]),
            Self::Hold => put(43, no_node, &[]),
            Self::Release => put(44, no_node, &[]),
            Self::Selected { message, sent } => put(45, message.from, &message_words(&message, sent.0)),
            Self::Copied { message, sent } => put(46, message.from, &message_words(&message, sent.0)),
        }
    }

    /// Whether the record is a step's input, which is recorded before the step is counted.
    pub fn is_input(&self) -> bool {
        matches!(
            self,
            Self::Delivered { .. }
                | Self::RequestDelivered { .. }
                | Self::Timeout { .. }
                | Self::Campaign { .. }
                | Self::Instructed { .. }
                | Self::Synced { .. }
        )
    }
}

/// All of a message but its sender, packed into few words.
fn message_words(message: &MessageFacts, extra: u64) -> [u64; 5] {
    let promised = match message.promise {
        Promise::Acknowledge { matched } => matched.0,
        Promise::Campaign { .. } | Promise::Vote | Promise::Lead | Promise::Nothing => 0,
    };
    let small_fields =
        message.to.get() << 56 | u64::from(message.kind.number()) << 48 | u64::from(message.granted) << 40;
    let about = message.about;
    [
        small_fields | u64::from(message.entries),
        message.term.0,
        about.term.0 << 48 ^ about.index.0,
        promised,
        extra,
    ]
}

impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Sent { message, .. } => write_message(f, &message, '→'),
            Self::Duplicated { message, .. } => {
                write_message(f, &message, '→')?;
                f.write_str(" (again)")
            }
            Self::Lost { message, cause } => {
                write_message(f, &message, '⇥')?;
                write!(f, " ({})", cause.name())
            }
            Self::Delivered { message } => {
                write!(f, "{} ← {} ", message.to, sender(&message, f.alternate()))?;
                write_content(f, &message)
            }
            Self::Timeout { node } => write!(f, "{node} timeout"),
            Self::Campaign { node } => write!(f, "{node} told to campaign"),
            Self::Became { node, term, role } => {
                write!(f, "{node}@{term} ⇨ {}", role.name())
            }
            Self::Committed { node, term, commit } => write!(f, "{node}@{term} commit {commit}"),
            Self::Applied { node, id, executed, .. } => {
                write!(f, "{node} applied {id}{}", if executed { "" } else { " (no effect)" })
            }
            Self::Stepped { node, term, commit, last, .. } => {
                write!(f, "{node}@{term} commit {commit} last {last}")
            }
            Self::Synced { node, seq } => write!(f, "{node} durable up to write {seq}"),
            Self::Crashed { node, pending: 0 } => write!(f, "{node} crashed"),
            Self::Crashed { node, pending } => {
                write!(f, "{node} crashed with {pending} writes not yet durable")
            }
            Self::DiskFailed { node, failure } => write!(f, "{node} stops: {failure}"),
            Self::CrashPointSet { node, point } => write!(f, "{node} will {}", DiskFailure::Crash(point)),
            Self::KillPointSet { node, point } => write!(f, "{node} will be {}", DiskFailure::Kill(point)),
            Self::DiskSpaceChanged { node, full: true } => write!(f, "{node} disk full"),
            Self::DiskSpaceChanged { node, full: false } => write!(f, "{node} disk has space"),
            Self::Rotted { node } => write!(f, "{node} disk data damaged"),
            Self::Refused { node, why } => write!(f, "{node} does not start: {why}"),
            Self::Booted { node, hard_state, last } => {
                write!(f, "{node}@{} booted, last {last}", hard_state.term)?;
                hard_state.vote.map_or(Ok(()), |vote| write!(f, ", voted {vote}"))
            }
            Self::Paused { node } => write!(f, "{node} paused"),
            Self::Resumed { node } => write!(f, "{node} resumed"),
            Self::Fault { node, text, .. } => write!(f, "{node} {text}"),
            Self::ClockJumped { node, by } => write!(f, "{node} clock forward by {by}"),
            Self::Instructed { node, instruction } => {
                let what = match instruction {
                    InstructionName::ChangeMembership => "change the membership",
                    InstructionName::TransferLeadership => "transfer leadership",
                    InstructionName::StepDown => "step down",
                    InstructionName::TakeSnapshot => "take a snapshot",
                };
                write!(f, "{node} told to {what}")
            }
            Self::Wiped { node } => write!(f, "{node} disk wiped"),
            Self::BackedUp { node } => write!(f, "{node} disk backed up"),
            Self::BackupRestored { node } => write!(f, "{node} disk restored from backup"),
            Self::ShutDown { node } => write!(f, "{node} shut down permanently"),
            Self::Clogged { node } => write!(f, "{node} messages held back"),
            Self::Unclogged => f.write_str("held messages released"),
            Self::Hold => f.write_str("hold"),
            Self::Release => f.write_str("release"),
            Self::Selected { message, sent } => write_selection(f, "selected", &message, sent),
            Self::Copied { message, sent } => write_selection(f, "copied", &message, sent),
            Self::Cut { from, to, .. } => write!(f, "link {from} → {to} cut"),
            Self::LinksHealed { links, .. } => write!(f, "{links} links restored"),
            Self::LossChanged { ppm } => write!(f, "message loss {ppm} ppm"),
            Self::DuplicateChanged { ppm } => write!(f, "message duplication {ppm} ppm"),
            Self::LatencyChanged => f.write_str("message latency changed"),
            Self::RequestDelivered { client, node } => write!(f, "{node} ← c{}", client.0),
            Self::ReplyDelivered { client, node } => write!(f, "c{} ← {node}", client.0),
            Self::CallLost { client, node } => write!(f, "c{} ⇥ {node} (lost)", client.0),
            Self::Healed => f.write_str("all faults ended"),
        }
    }
}

fn write_message(f: &mut fmt::Formatter<'_>, message: &MessageFacts, arrow: char) -> fmt::Result {
    write!(f, "{}", route(message, arrow, f.alternate()))?;
    write_content(f, message)
}

fn write_selection(
    f: &mut fmt::Formatter<'_>,
    verb: &str,
    message: &MessageFacts,
    sent: Time,
) -> fmt::Result {
    let MessageFacts { from, to, kind, .. } = message;
    write!(f, "{verb} the {kind} that {from} sent to {to} at {}", sent.since_start())
}

/// Formats the part of a message's line before its content, as in `n1@3 → n2 `.
pub(super) fn route(message: &MessageFacts, arrow: char, has_system_text: bool) -> impl fmt::Display {
    fmt::from_fn(move |f| write!(f, "{} {arrow} {} ", sender(message, has_system_text), message.to))
}

/// Formats the sender, as in `n1@3`. The term is left out if it is 0 and the message is not one of Raft's.
fn sender(message: &MessageFacts, has_system_text: bool) -> impl fmt::Display {
    let is_optional = has_system_text || matches!(message.kind, MessageKind::Other(_));
    fmt::from_fn(move |f| match message.term {
        Term::ZERO if is_optional => write!(f, "{}", message.from),
        term => write!(f, "{}@{term}", message.from),
    })
}

/// Writes a message's kind and its most important numbers, as in `AppendEntries prev 7@2 +3`.
pub fn write_content(f: &mut fmt::Formatter<'_>, message: &MessageFacts) -> fmt::Result {
    let about = message.about;
    // Writes the kind, and after `label` the entry that the message is about. It leaves out a zero, which stands for a
    // number that the message does not carry.
    let write_with_entry =
        |f: &mut fmt::Formatter<'_>, kind: &str, label: &str| match (about.index.0, about.term.0) {
            (0, 0) => f.write_str(kind),
            (0, term) => write!(f, "{kind}{label} term {term}"),
            (index, 0) => write!(f, "{kind}{label} {index}"),
            _ => write!(f, "{kind}{label} {about}"),
        };
    match (message.kind, message.promise) {
        (MessageKind::PreVote, _) => write!(f, "PreVote last {about}"),
        (MessageKind::RequestVote, _) => write!(f, "RequestVote last {about}"),
        (MessageKind::PreVoteReply, _) => {
            write_with_entry(f, &format!("PreVoteReply {}", yes_or_no(message.granted)), ", at")
        }
        (MessageKind::VoteReply, _) => {
            write_with_entry(f, &format!("VoteReply {}", yes_or_no(message.granted)), ", at")
        }
        (MessageKind::AppendEntries, _) if message.entries == 0 => {
            write_with_entry(f, "AppendEntries", " prev")
        }
        (MessageKind::AppendEntries, _) => {
            write_with_entry(f, "AppendEntries", " prev")?;
            write!(f, " +{}", message.entries)
        }
        (MessageKind::AppendReply, Promise::Acknowledge { matched }) if about.index == matched => {
            write!(f, "AppendReply matched {matched}")?;
            if about.term == Term::ZERO { Ok(()) } else { write!(f, "@{}", about.term) }
        }
        (MessageKind::AppendReply, Promise::Acknowledge { matched }) => {
            write_with_entry(f, &format!("AppendReply matched {matched}"), ", at")
        }
        (MessageKind::AppendReply, _) if message.granted => write_with_entry(f, "AppendReply yes", ", at"),
        (MessageKind::AppendReply, _) => write_with_entry(f, "AppendReply no", ", try"),
        (MessageKind::InstallSnapshot, _) => write_with_entry(f, "InstallSnapshot", " last"),
        (MessageKind::SnapshotReply, _) => write_with_entry(f, "SnapshotReply", " last"),
        (MessageKind::TimeoutNow, _) => write_with_entry(f, "TimeoutNow", ", at"),
        (MessageKind::ReadIndex, _) => write_with_entry(f, "ReadIndex", ", at"),
        (MessageKind::ReadIndexReply, _) => write_with_entry(f, "ReadIndexReply", ""),
        (MessageKind::Stale, _) => write_with_entry(f, "Stale", ", at"),
        (MessageKind::Blank, _) => write_with_entry(f, "Blank", ", at"),
        (MessageKind::Other(name), _) => f.write_str(name.as_str()),
    }
}

fn yes_or_no(granted: bool) -> &'static str {
    if granted { "yes" } else { "no" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_message_of_a_raft_shows_the_entry_that_it_is_about() {
        use MessageKind::*;
        let named = MessageFacts::named(NodeId::new(1), NodeId::new(2), "Ping");
        let calls = [PreVote, RequestVote, AppendEntries, InstallSnapshot, TimeoutNow, ReadIndex, Blank];
        let replies = [PreVoteReply, VoteReply, AppendReply, SnapshotReply, ReadIndexReply, Stale];
        let matched = |index| Promise::Acknowledge { matched: LogIndex(index) };
        for kind in calls.into_iter().chain(replies) {
            for promise in [Promise::Nothing, matched(5), matched(7)] {
                for granted in [false, true] {
                    let message = MessageFacts { kind, promise, granted, about: EntryId::new(3, 7), ..named };
                    let text = Record::Delivered { message }.to_string();
                    assert!(text.ends_with(" 7@3"), "{text}");
                }
            }
        }
    }

    #[test]
    fn a_message_shows_only_the_numbers_that_it_carries() {
        let named = MessageFacts::named(NodeId::new(1), NodeId::new(2), "Ping");
        assert_eq!(Record::Delivered { message: named }.to_string(), "n2 ← n1 Ping");
        for (kind, term, index, text) in [
            (MessageKind::AppendEntries, 0, 0, "AppendEntries +2"),
            (MessageKind::AppendEntries, 0, 7, "AppendEntries prev 7 +2"),
            (MessageKind::AppendEntries, 3, 0, "AppendEntries prev term 3 +2"),
            (MessageKind::AppendEntries, 3, 7, "AppendEntries prev 7@3 +2"),
            (MessageKind::InstallSnapshot, 0, 0, "InstallSnapshot"),
        ] {
            let message =
                MessageFacts { kind, term: Term(4), about: EntryId::new(term, index), entries: 2, ..named };
            assert_eq!(Record::Delivered { message }.to_string(), format!("n2 ← n1@4 {text}"));
        }
    }
}
