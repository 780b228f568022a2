//! What has happened in a run that a checker could judge. A property holds only if its checker had such an occasion.

use super::Checkers;
use crate::base::excuse::Excuse;
use crate::base::observation::{Promise, ReportedUsage, RequestKind, View};
use crate::base::property::Property;
use crate::base::time::Time;
use crate::checking::Observation;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, SessionId};

/// Something that has happened at least once.
#[derive(Clone, Copy)]
enum Occasion {
    Step,
    Leader,
    Commit,
    /// A leader has shown a follower.
    Follower,
    /// The match index of that follower was above 0.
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
    /// The entry held a request of a session, which ran.
    Execution,
    Acknowledgement,
    Request,
    FollowerRead,
}

/// A set of occasions.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Occasions(u32);

impl Occasions {
    #[inline(always)]
    pub(super) fn note(&mut self, fact: &Observation<'_>) {
        match *fact {
            Observation::Stepped { view, .. } => self.note_step(view),
            Observation::Released { promise, entries, .. } => {
                let is_vote = matches!(promise, Promise::Campaign { .. } | Promise::Vote);
                self.add(Occasion::Vote, is_vote);
                self.add(Occasion::DurablePromise, is_vote || matches!(promise, Promise::Acknowledge { .. }));
                self.add(Occasion::LeaderMessage, promise == Promise::Lead);
                self.add(Occasion::Usage, 0 < entries.count);
            }
            Observation::DurableHardState { hard_state, .. } => {
                self.add(Occasion::Vote, hard_state.vote.is_some())
            }
            Observation::Appended { log, .. } => {
                self.add(Occasion::Append, true);
                self.add(Occasion::Configuration, !log.memberships.is_empty());
            }
            Observation::SnapshotWritten { snapshot, .. } => {
                self.add(Occasion::Snapshot, LogIndex::ZERO < snapshot.last.index);
            }
            Observation::Booted { snapshot, initial, .. } => {
                self.add(Occasion::Restart, !initial);
                self.add(Occasion::Snapshot, snapshot.is_some_and(|it| LogIndex::ZERO < it.last.index));
            }
            Observation::Applied { request, executed, .. } => {
                self.add(Occasion::AppliedEntry, true);
                let has_session = request.is_some_and(|(session, _)| session != SessionId::ZERO);
                self.add(Occasion::Execution, has_session && executed);
            }
            Observation::Acknowledged { .. } => self.add(Occasion::Acknowledgement, true),
            Observation::Requested { asks, .. } => {
                self.add(Occasion::Request, true);
                self.add(Occasion::FollowerRead, asks == RequestKind::Read(ReadMode::Follower));
            }
            _ => {}
        }
    }

    #[inline(always)]
    fn note_step(&mut self, view: &View) {
        self.add(Occasion::Step, true);
        self.add(Occasion::Usage, !self.has(Occasion::Usage) && view.usage != ReportedUsage::default());
        if view.role == Role::Leader {
            self.add(Occasion::Leader, true);
            self.add(Occasion::Commit, LogIndex::ZERO < view.commit);
            self.add(Occasion::Lease, view.lease_until.is_some());
            self.add(Occasion::Follower, !view.followers.is_empty());
            let has_match = || view.followers.iter().any(|follower| LogIndex::ZERO < follower.matched);
            self.add(Occasion::Match, !self.has(Occasion::Match) && has_match());
        }
    }

    #[inline(always)]
    fn add(&mut self, occasion: Occasion, has_happened: bool) {
        self.0 |= u32::from(has_happened) << occasion as u32;
    }

    #[inline(always)]
    fn has(self, occasion: Occasion) -> bool {
        self.0 >> occasion as u32 & 1 == 1
    }
}

impl Checkers {
    /// Whether these checkers have judged a property, in a run whose faults were over at `end`.
    pub(crate) fn was_judged(&self, property: Property, end: Time) -> Result<(), Excuse> {
        let fed = |occasion| Excuse::unless_fed(self.occasions.has(occasion));
        let progress = self.progress.was_judged(property, end);
        let is_raft = self.system.shows_raft_state();
        let occasion = match property {
            // A checker of progress that is ruled out needs no occasion.
            _ if matches!(progress, Some(Err(Excuse::Settings | Excuse::NeedsLiveness))) => None,
            Property::Availability | Property::REQUESTS_ANSWERED | Property::ANSWER_RATE => {
                Some(Occasion::Request)
            }
            Property::NODE_AVAILABILITY => Some(Occasion::FollowerRead),
            Property::CATCH_UP => Some(Occasion::Commit),
            Property::LeaderStability | Property::ELECTION_PROGRESS => None,
            Property::MatchSoundness | Property::LostDisks
                if self.observed.shows_followers == Some(false) =>
            {
                return Err(Excuse::NoFollowers);
            }
            Property::Monotonicity => Some(Occasion::Step),
            Property::Order | Property::Liveness if is_raft => Some(Occasion::Step),
            Property::ElectionSafety | Property::LeaderQuorum | Property::LeaderAppendOnly => {
                Some(Occasion::Leader)
            }
            Property::LeaderCompleteness | Property::CommitJustified => Some(Occasion::Commit),
            Property::StateMachineSafety | Property::Durability if is_raft => Some(Occasion::Commit),
            Property::Durability => Some(Occasion::Acknowledgement),
            Property::StateMachineSafety | Property::Order | Property::ReplicasAgree | Property::Liveness => {
                Some(Occasion::AppliedEntry)
            }
            Property::ExactlyOnce | Property::SessionLifetime | Property::SESSION_REFUSALS => {
                Some(Occasion::Execution)
            }
            Property::VoteOnce => Some(Occasion::Vote),
            Property::PersistBeforeSend => Some(Occasion::DurablePromise),
            Property::APPENDS_IN_TERM => Some(Occasion::LeaderMessage),
            Property::LogMatching => Some(Occasion::Append),
            Property::MatchSoundness => Some(Occasion::Match),
            Property::LostDisks => Some(Occasion::Follower),
            Property::CrashConsistency => Some(Occasion::Restart),
            Property::MembershipSafety => Some(Occasion::Configuration),
            Property::SnapshotMatchesLog => Some(Occasion::Snapshot),
            Property::LeaseExclusivity => Some(Occasion::Lease),
            Property::BoundedResources => Some(Occasion::Usage),
            _ => return Err(Excuse::NoOccasion),
        };
        occasion.map_or(Ok(()), fed).and(progress.unwrap_or(Ok(())))
    }
}
