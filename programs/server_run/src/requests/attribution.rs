//! Decides for which request a service makes a call.
//!
//! A call belongs to the request whose packet has caused the service's step: either the request itself, or the reply to an earlier
//! call of that request. A step that a timer has caused, or that has just answered its request, continues a request that waits for
//! no reply. That is only a guess, because it might also be background work.

use super::link::Link;
use super::{Owner, Requests};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::HostId;

/// A timer is not taken to continue a request that has been idle for longer than this.
const SLEEP_MAX: Span = Span::seconds(40);

/// What has caused the current step of a node.
#[derive(Debug, Default)]
pub(super) struct Step {
    /// The owner of each packet that the step has received. `None` stands for background work.
    causes: Vec<Option<Owner>>,
    /// The connections on which it has received a request.
    pub(super) received_links: Vec<usize>,
    /// The connections on which it has received a reply.
    replied_links: Vec<usize>,
    /// The connections on which a request has begun to wait in this step.
    new_waits: Vec<usize>,
    /// The requests that the step answers, including those that it answers after making its calls.
    answered: Vec<usize>,
}

impl Step {
    pub(super) fn follow(&mut self, owner: Option<Owner>) {
        self.causes.push(owner);
    }
}

impl Requests {
    /// Announces the streams on which the current step sends, before any of its calls.
    pub(crate) fn expect_sends(&mut self, host: HostId, streams: impl Iterator<Item = u64>) {
        self.down.remove(&host);
        let accepted_links =
            streams.filter_map(|stream| self.link_of(host, stream)).filter(|(_, is_caller)| !is_caller);
        self.step.answered = accepted_links.filter_map(|(link, _)| self.links[&link].turn.request).collect();
    }

    pub(crate) fn end_step(&mut self) {
        self.step = Step::default();
    }

    /// Handles an event on a connection that the service has opened: it was established, has data, or has ended.
    pub(super) fn on_outgoing_link_event(&mut self, now: Time, link: usize, has_ended: bool) {
        let owner = self.links[&link].owner;
        // A pool opens and checks connections in the background, and then hands them to the requests that wait.
        let is_upkeep = owner.is_none() && self.links[&link].turn.label.is_none();
        let is_awaited = owner.is_none_or(|owner| self.requests[owner.request].awaited_link == Some(link));
        // The end of an idle connection in a pool says nothing about the request that last used it.
        let is_end_of_idle_link = has_ended && !is_awaited;
        if !is_upkeep && !is_end_of_idle_link {
            self.step.follow(owner);
            self.step.replied_links.push(link);
        }
        self.end_wait(now, link, has_ended);
    }

    /// The caller closes a connection, which fails the call that is waiting on it. Data sent in this same step is only a goodbye.
    pub(super) fn hang_up(&mut self, now: Time, link: usize) {
        let has_failed = !self.step.new_waits.contains(&link);
        self.end_wait(now, link, has_failed);
    }

    /// The owner of a connection no longer waits for a reply on it.
    pub(super) fn end_wait(&mut self, now: Time, link: usize, has_failed: bool) {
        let Some(owner) = self.links[&link].owner else { return };
        let request = &mut self.requests[owner.request];
        if request.awaited_link == Some(link) {
            request.awaited_link = None;
            request.active_at = now;
            if has_failed {
                request.broken_after.get_or_insert(self.writes.len());
            }
        }
    }

    /// Returns the owner of what `host` sends on a connection, which then waits for the reply.
    pub(super) fn attribute_call(&mut self, now: Time, host: HostId, link: usize) -> Option<Owner> {
        let owner = self.owner_of_call(now, host, link);
        // A second send in this step, such as the body after the headers, has the same owner.
        self.step.replied_links.push(link);
        if let Some(owner) = owner {
            let request = &mut self.requests[owner.request];
            if request.awaited_link != Some(link) {
                request.awaited_link = Some(link);
                self.step.new_waits.push(link);
            }
            request.active_at = now;
        }
        owner
    }

    /// Drops a guess if the host has made the same call in the background before, as it does when it polls.
    pub(super) fn recognize_background_work(&mut self, now: Time, number: usize) {
        let link = &self.links[&number];
        let Some(label) = link.turn.label.clone().filter(|label| !label.is_empty()) else { return };
        let call = (link.caller.host, label);
        match link.owner {
            None if link.caller.service.is_some() => {
                self.background_calls.insert(call);
            }
            Some(owner) if owner.is_guess && self.background_calls.contains(&call) => {
                let has_failed = false;
                self.end_wait(now, number, has_failed);
                self.link(number).owner = None;
            }
            _ => {}
        }
    }

    /// The request for which `host` changes or syncs a file. Unlike a network call, this may happen in the step that sends the reply.
    pub(super) fn owner_of_file_call(&self, now: Time, host: HostId) -> Option<Owner> {
        let is_open = |owner: &&Owner| self.requests[owner.request].end.is_none();
        if let Some(last_cause) = self.step.causes.last() {
            let last_open_cause = self.step.causes.iter().flatten().rfind(is_open);
            return last_open_cause.copied().or(*last_cause);
        }
        // A timer has caused the step. Guess a request that writes, preferring one that the step answers, and then the longest idle.
        let writing = self.sleeping(now, host).filter(|position| !self.requests[*position].is_read);
        let rank =
            |position: &usize| (!self.step.answered.contains(position), self.requests[*position].active_at);
        writing.min_by_key(rank).map(|request| Owner { request, is_guess: true })
    }

    /// The open requests of a host that wait for no reply, and that a timer may therefore continue.
    fn sleeping(&self, now: Time, host: HostId) -> impl Iterator<Item = usize> {
        self.open.iter().copied().filter(move |position| {
            let request = &self.requests[*position];
            request.host == host && request.awaited_link.is_none() && now <= request.active_at + SLEEP_MAX
        })
    }

    fn owner_of_call(&self, now: Time, host: HostId, number: usize) -> Option<Owner> {
        let is_open =
            |request: usize| self.requests[request].end.is_none() && !self.step.answered.contains(&request);
        // A conversation or a transaction on this connection stays with its request.
        let link = self.links.get(&number);
        let previous = link.and_then(|link| link.owner);
        let continues =
            self.step.replied_links.contains(&number) || link.is_some_and(Link::is_in_transaction);
        if continues && previous.is_some_and(|owner| is_open(owner.request)) {
            return previous;
        }
        // If one step has received several requests, each makes its first call in turn.
        let open_causes = || self.step.causes.iter().flatten().filter(|owner| is_open(owner.request));
        let is_idle = |request: usize| self.requests[request].awaited_link.is_none();
        let first_idle_cause = open_causes().find(|owner| is_idle(owner.request));
        if let Some(owner) = first_idle_cause.or(open_causes().next_back()) {
            return Some(*owner);
        }
        let last_cause = self.step.causes.last().copied();
        // The last cause owns the call, unless this step answers it. Even a request whose client has gone may still be at work.
        let is_answered = |owner: Owner| self.step.answered.contains(&owner.request);
        if let Some(cause) = last_cause
            && !cause.is_some_and(is_answered)
        {
            return cause;
        }
        // A timer has caused the step. Guess an open request, preferring the connection's last user, and then the longest idle.
        let rank = |position: &usize| {
            let is_previous = previous.is_some_and(|owner| owner.request == *position);
            (!is_open(*position), !is_previous, self.requests[*position].active_at)
        };
        let guess =
            self.sleeping(now, host).min_by_key(rank).map(|request| Owner { request, is_guess: true });
        guess.or(last_cause.flatten())
    }
}
