//! Notes which kinds of events a run has had, to tell which checks it has exercised. For example, a run without a restart says
//! nothing about crash consistency.

use super::Checkers;
use crate::base::excuse::Excuse;
use crate::base::observation::{Promise, ReportedUsage, RequestKind, View};
use crate::base::property::Property;
use crate::base::time::Time;
use crate::checking::Observation;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, SessionId};

/// A kind of event that some checker needs.
#[derive(Clone, Copy)]
enum Event {
    Step,
    Leader,
    Commit,
    /// A leader has reported its progress for a follower.
    Follower,
    /// A leader has reported a match index above 0.
    Match,
    Lease,
    /// A node has reported a figure of its usage, or has sent entries.
    Usage,
    Vote,
    /// A message has asserted that something is durable.
    DurablePromise,
    LeaderMessage,
    Append,
    Configuration,
    /// A node has written or read a snapshot that replaces entries.
    Snapshot,
    Restart,
    AppliedEntry,
    /// An applied entry held a request of a session, and that request was executed.
    Execution,
    Acknowledgement,
    Request,
    FollowerRead,
}

/// The events that have happened at least once, with one bit for each.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SeenEvents(u32);

impl SeenEvents {
    #[inline(always)]
    pub(super) fn note(&mut self, fact: &Observation<'_>) {
        match *fact {
            Observation::Stepped { view, .. } => self.note_step(view),
            Observation::Released { promise, entries, .. } => {
                let is_vote = matches!(promise, Promise::Campaign { .. } | Promise::Vote);
                self.add_if(Event::Vote, is_vote);
                self.add_if(Event::DurablePromise, is_vote || matches!(promise, Promise::Acknowledge { .. }));
                self.add_if(Event::LeaderMessage, promise == Promise::Lead);
                self.add_if(Event::Usage, 0 < entries.count);
            }
            Observation::DurableHardState { hard_state, .. } => {
                self.add_if(Event::Vote, hard_state.vote.is_some())
            }
            Observation::Appended { log, .. } => {
                self.add(Event::Append);
                self.add_if(Event::Configuration, !log.memberships.is_empty());
            }
            Observation::SnapshotWritten { snapshot, .. } => {
                self.add_if(Event::Snapshot, LogIndex::ZERO < snapshot.last.index);
            }
            Observation::Booted { snapshot, initial, .. } => {
                self.add_if(Event::Restart, !initial);
                self.add_if(
                    Event::Snapshot,
                    snapshot.is_some_and(|snapshot| LogIndex::ZERO < snapshot.last.index),
                );
            }
            Observation::Applied { request, executed, .. } => {
                self.add(Event::AppliedEntry);
                let has_session = request.is_some_and(|(session, _)| session != SessionId::ZERO);
                self.add_if(Event::Execution, has_session && executed);
            }
            Observation::Acknowledged { .. } => self.add(Event::Acknowledgement),
            Observation::Requested { asks, .. } => {
                self.add(Event::Request);
                self.add_if(Event::FollowerRead, asks == RequestKind::Read(ReadMode::Follower));
            }
            _ => {}
        }
    }

    #[inline(always)]
    fn note_step(&mut self, view: &View) {
        self.add(Event::Step);
        self.add_if(Event::Usage, !self.has(Event::Usage) && view.usage != ReportedUsage::default());
        if view.role == Role::Leader {
            self.add(Event::Leader);
            self.add_if(Event::Commit, LogIndex::ZERO < view.commit);
            self.add_if(Event::Lease, view.lease_until.is_some());
            self.add_if(Event::Follower, !view.followers.is_empty());
            let has_match = || view.followers.iter().any(|follower| LogIndex::ZERO < follower.matched);
            self.add_if(Event::Match, !self.has(Event::Match) && has_match());
        }
    }

    #[inline(always)]
    fn add(&mut self, event: Event) {
        self.0 |= 1 << event as u32;
    }

    #[inline(always)]
    fn add_if(&mut self, event: Event, has_happened: bool) {
        self.0 |= u32::from(has_happened) << event as u32;
    }

    #[inline(always)]
    fn has(self, event: Event) -> bool {
        self.0 & (1 << event as u32) != 0
    }
}

impl Checkers {
    /// Whether these checkers have judged a property, in a run whose faults were over at `end`.
    pub(crate) fn was_judged(&self, property: Property, end: Time) -> Result<(), Excuse> {
        let progress = self.progress.was_judged(property, end);
        let is_raft = self.system.shows_raft_state();
        let needed_event = match property {
            // If a checker of progress is ruled out, that is the better reason to give.
            _ if matches!(progress, Some(Err(Excuse::Settings | Excuse::NeedsLiveness))) => None,
            Property::Availability | Property::REQUESTS_ANSWERED | Property::ANSWER_RATE => {
                Some(Event::Request)
            }
            Property::NODE_AVAILABILITY => Some(Event::FollowerRead),
            Property::CATCH_UP => Some(Event::Commit),
            Property::LeaderStability | Property::ELECTION_PROGRESS => None,
            Property::MatchSoundness | Property::LostDisks
                if self.observed.shows_followers == Some(false) =>
            {
                return Err(Excuse::NoFollowers);
            }
            Property::Monotonicity => Some(Event::Step),
            Property::Order | Property::Liveness if is_raft => Some(Event::Step),
            Property::ElectionSafety | Property::LeaderQuorum | Property::LeaderAppendOnly => {
                Some(Event::Leader)
            }
            Property::LeaderCompleteness | Property::CommitJustified => Some(Event::Commit),
            Property::StateMachineSafety | Property::Durability if is_raft => Some(Event::Commit),
            Property::Durability => Some(Event::Acknowledgement),
            Property::StateMachineSafety | Property::Order | Property::ReplicasAgree | Property::Liveness => {
                Some(Event::AppliedEntry)
            }
            Property::ExactlyOnce | Property::SessionLifetime | Property::SESSION_REFUSALS => {
                Some(Event::Execution)
            }
            Property::VoteOnce => Some(Event::Vote),
            Property::PersistBeforeSend => Some(Event::DurablePromise),
            Property::APPENDS_IN_TERM => Some(Event::LeaderMessage),
            Property::LogMatching => Some(Event::Append),
            Property::MatchSoundness => Some(Event::Match),
            Property::LostDisks => Some(Event::Follower),
            Property::CrashConsistency => Some(Event::Restart),
            Property::MembershipSafety => Some(Event::Configuration),
            Property::SnapshotMatchesLog => Some(Event::Snapshot),
            Property::LeaseExclusivity => Some(Event::Lease),
            Property::BoundedResources => Some(Event::Usage),
            _ => return Err(Excuse::NoOccasion),
        };
        if let Some(event) = needed_event {
            Excuse::unless_exercised(self.seen_events.has(event))?;
        }
        progress.unwrap_or(Ok(()))
    }
}
