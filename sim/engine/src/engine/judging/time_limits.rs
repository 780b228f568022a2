//! Checks the expectations `answered_within` and `leaderless_at_most` at every step.

use super::{Judge, Stop, WorldView};
use crate::base::cluster::quorums::Quorum;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::property::About;
use crate::base::time::{Span, Time};
use crate::engine::host::{Host, position};
use crate::interface::replica::Replica;
use crate::scenarios::evaluate_expectations::Missed;
use crate::scenarios::model::Predicate;
use seaworthy_core::role::Role;

/// Tracks how long the run has been waiting for answers, and for a leader.
#[derive(Debug, Default)]
pub(super) struct Waits {
    /// The operations without an answer, the oldest first.
    unanswered: SortedMap<OperationId, (ClientId, Time)>,
    /// The first operation that ended without an answer, and when it ended.
    given_up: Option<(OperationId, Time)>,
    leaderless_since: Option<Time>,
}

impl Waits {
    pub(super) fn on_client<C, A>(&mut self, event: &HistoryEvent<C, A>) {
        match event {
            HistoryEvent::Invoked { operation, client, at, .. } => {
                self.unanswered.insert(*operation, (*client, *at));
            }
            HistoryEvent::Completed { operation, completion: Completion::Ok(_), .. } => {
                self.unanswered.remove(operation);
            }
            HistoryEvent::Completed { operation, at, .. } => {
                self.given_up.get_or_insert((*operation, *at));
            }
        }
    }

    fn on_leader(&mut self, exists: bool, now: Time) {
        self.leaderless_since = if exists { None } else { self.leaderless_since.or(Some(now)) };
    }

    /// If the oldest unanswered operation has waited longer than `limit`, returns it and the time at which it reached the limit.
    fn oldest_overdue(&self, limit: Span, now: Time) -> Option<(OperationId, Time)> {
        let (operation, (_, began)) = self.unanswered.iter().next()?;
        (limit < now - *began).then(|| (*operation, *began + limit))
    }

    /// If `predicate` is a time limit that has been exceeded, returns when that happened and what was missed.
    fn exceeded(&self, predicate: &Predicate, now: Time) -> Option<(Time, Missed)> {
        match *predicate {
            Predicate::AnsweredWithin(limit) => {
                let (operation, at) = self.given_up.or_else(|| self.oldest_overdue(limit, now))?;
                let (client, began) = self.unanswered[&operation];
                let outcome = if self.given_up.is_some() { "ended without one" } else { "has none yet" };
                let found = format!(
                    "operation {} of client {} began at {} and {outcome}",
                    operation.0,
                    client.0,
                    began - Time::ZERO
                );
                Some((at, Missed::new(format!("each answer within {limit}"), found.about(&[&operation]))))
            }
            Predicate::LeaderlessAtMost(limit) => {
                let since = self.leaderless_since.filter(|since| limit < now - *since)?;
                let found = format!("none has had a majority since {}", since - Time::ZERO);
                Some((since + limit, Missed::new(format!("at most {limit} without a leader"), found)))
            }
            _ => None,
        }
    }
}

impl<R: Replica> Judge<R> {
    /// Checks that nothing has been missing for too long. Nothing has happened between `since` and now.
    ///
    /// # Errors
    /// With the time at which a limit was exceeded, which lies between two events.
    pub(crate) fn check_time_limits(
        &mut self,
        run: &WorldView<'_, R>,
        since: Time,
    ) -> Result<(), (Time, Stop)> {
        let Some(waits) = &mut self.expectations.waits else { return Ok(()) };
        waits.on_leader(run.hosts.iter().any(|host| run.leads_majority(host, since)), since);
        let open = run
            .scenario
            .expect
            .iter()
            .enumerate()
            .filter(|(position, _)| !self.expectations.checked[*position]);
        let exceeded = open.filter_map(|(position, expectation)| {
            Some((waits.exceeded(&expectation.that, run.now)?, position))
        });
        let Some(((at, what), position)) = exceeded.min_by_key(|((at, _), _)| *at) else { return Ok(()) };
        self.expectations.missed = Some(position);
        Err((at, Stop::Missed(Box::new(what))))
    }
}

impl<R: Replica> WorldView<'_, R> {
    /// Whether `leader` leads, and can exchange messages with a commit quorum of nodes that would follow it.
    fn leads_majority(&self, leader: &Host<R>, at: Time) -> bool {
        let is_link_open = |from, to| from == to || !self.network.is_blocked(at, from, to);
        let follows = |host: &Host<R>| {
            host.replica.is_some()
                && !host.paused
                && host.view.term <= leader.view.term
                && is_link_open(leader.id, host.id)
                && is_link_open(host.id, leader.id)
        };
        let is_follower = |node| self.hosts.get(position(node)).is_some_and(follows);
        leader.view.role == Role::Leader
            && follows(leader)
            && self.declaration.design.quorums.is_reached(
                Quorum::Commit,
                &leader.view.membership.voters,
                is_follower,
            )
    }
}
