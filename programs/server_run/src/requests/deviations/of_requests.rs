//! Compares each request that has met a fault with the successful requests of its kind.

use super::repairs::Repairs;
use super::usual::{Comparison, Kind, mask_segment};
use super::{
    Deviation, Effect, Failure, Setback, Tally, counts_of, has_same_object, has_succeeded, name_of, tally_of,
};
use crate::requests::protocols::plain_text::Answer;
use crate::requests::protocols::{Nature, Outcome};
use crate::requests::{End, Request, Write};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::server_counts::ExchangeCounts;

/// At the end of a run, an open request counts as failed if nothing was sent or received for it for this long.
const STUCK_AFTER: Span = Span::seconds(30);

/// What has happened to a request, and to which of its writes.
type Damage<'a> = (Effect, Tally<'a>);

impl<'a> Comparison<'a> {
    /// Finds the requests that deviate. `counts` receives the ones that cannot be compared.
    pub(super) fn of_requests(
        &self,
        now: Time,
        repairs: &mut Repairs<'_, 'a>,
        counts: &mut ExchangeCounts,
    ) -> Vec<Deviation> {
        let mut found = Vec::new();
        for (position, request) in self.observed.requests.iter().enumerate() {
            let Some(kind) = self.kind_of(request) else {
                if !self.tally(position, &[Outcome::Done]).is_empty() {
                    counts.note_unreadable(format!("requests to {}", request.service));
                }
                continue;
            };
            let missing = match failure_of(request, now) {
                Some(failure) => self.half_done(position, kind, failure, counts),
                None => self.missing_despite_success(position, kind),
            };
            let unrepaired = missing.filter(|(_, it)| !it.is_empty() && !repairs.make_up_for(position, it));
            let damages = [unrepaired, self.doubled(position, kind), self.destroyed(position, kind)];
            for (effect, writes) in damages.into_iter().flatten() {
                found.push(Deviation {
                    host: request.host,
                    service: request.service.to_string(),
                    work: self.name_of_work(request, kind),
                    began_at: request.began_at,
                    setback: self.lost_write(position, &writes),
                    effect,
                    writes: counts_of(writes),
                });
            }
        }
        found
    }

    fn name_of_work(&self, request: &Request, kind: Kind<'a>) -> String {
        let name = request.kind.as_deref().expect("a request in text has a name");
        match self.usual_writes(kind).id_segment {
            Some(place) => mask_segment(name, place),
            None => name.to_owned(),
        }
    }

    /// What a failed request has left out. `None` if each write that it did make is harmless without the others, or if no
    /// success can be compared with it, which `counts` then notes.
    fn half_done(
        &self,
        position: usize,
        kind: Kind<'a>,
        failure: Failure,
        counts: &mut ExchangeCounts,
    ) -> Option<Damage<'a>> {
        if self.done_writes_of(position).all(|write| self.is_harmless_alone(write, kind)) {
            return None;
        }
        let Some(missing) = self.missing(position, kind, &[Outcome::Done, Outcome::Possible]) else {
            let request = &self.observed.requests[position];
            counts.note_uncompared(&request.service, &self.name_of_work(request, kind));
            return None;
        };
        let made = counts_of(self.tally(position, &[Outcome::Done]));
        let possible = counts_of(self.tally(position, &[Outcome::Possible]));
        Some((Effect::HalfDone { failure, made, possible }, missing))
    }

    /// The usual writes that a successful request has left out. A request may skip a write because of its data, so this is reported
    /// only if one of its calls has failed, or the store was down.
    fn missing_despite_success(&self, position: usize, kind: Kind<'a>) -> Option<Damage<'a>> {
        let request = &self.observed.requests[position];
        let has_failed_call = request.broken_after.is_some();
        let has_met_fault = has_failed_call || !request.absent.is_empty();
        if !has_succeeded(request) || request.is_read || !has_met_fault {
            return None;
        }
        // A write that has changed nothing may be the retry of one that is done.
        let missing = self.missing(position, kind, &[Outcome::Done, Outcome::Possible, Outcome::NoEffect])?;
        let is_explained =
            missing.keys().any(|(store, _)| has_failed_call || request.absent.contains(*store));
        is_explained.then_some((Effect::Missing, missing))
    }

    /// The usual writes that a request has not made with one of these outcomes, unless it has compensated for them. `None` if no
    /// request of the same kind has succeeded with the writes of this one.
    fn missing(&self, position: usize, kind: Kind<'a>, outcomes: &[Outcome]) -> Option<Tally<'a>> {
        let usual = self.usual_writes(kind).tallies;
        if self.compensates(position, &usual) {
            return Some(Tally::new());
        }
        let tried = self.tally(position, outcomes);
        // Compare only with the successes that include everything that this request has made.
        let made = self.done_writes_of(position).filter(|write| !self.is_harmless_alone(write, kind));
        let is_alike = |usual: &&Tally<'a>| made.clone().all(|write| usual.contains_key(&name_of(write)));
        let mut candidates =
            Vec::from_iter(usual.into_iter().filter(is_alike).map(|usual| subtract(usual, &tried)));
        // A write that was lost on its way shows that the request meant to do more, even if others succeed without it.
        let lost = self.tally(position, &[Outcome::Sent]);
        let explains_loss = |missing: &Tally<'a>| lost.keys().any(|name| missing.contains_key(name));
        if candidates.iter().any(explains_loss) {
            candidates.retain(explains_loss);
        }
        candidates.into_iter().min_by_key(|missing| missing.values().sum::<u32>())
    }

    /// The first of these writes that a request has sent in vain.
    fn lost_write(&self, position: usize, writes: &Tally<'a>) -> Option<Setback> {
        let lost = self
            .writes_of(position)
            .find(|write| write.outcome == Outcome::Sent && writes.contains_key(&name_of(write)))?;
        let command = lost.change.commit.unwrap_or(&lost.change.label).to_owned();
        Some(Setback::Lost { command, store: lost.callee.to_string() })
    }

    /// The writes that have taken effect for a call whose reply was lost or was an error, and again for a later one.
    fn doubled(&self, position: usize, kind: Kind<'a>) -> Option<Damage<'a>> {
        let request = &self.observed.requests[position];
        // A service that goes down forgets even the replies that it has got.
        let has_forgotten = matches!(request.end, Some((End::ServiceEnded, _)));
        let is_in_doubt = |write: &&Write| {
            let lacks_clear_reply = !write.is_confirmed || write.outcome == Outcome::Possible;
            has_forgotten || (request.broken_after.is_some() && lacks_clear_reply)
        };
        let in_doubt = self.writes_of(position).filter(is_in_doubt);
        let doubled = Tally::from_iter(in_doubt.flat_map(|call| self.doubled_by(call, position, kind)));
        (!doubled.is_empty()).then_some((Effect::Doubled, doubled))
    }

    /// The writes that repetitions of `call` have doubled. A different call that changes the same data may be a compensation, and is ignored.
    fn doubled_by(&self, call: &'a Write, position: usize, kind: Kind<'a>) -> Tally<'a> {
        let same_calls_of =
            |position| self.writes_of(position).filter(|write| name_of(write) == name_of(call));
        let tally_traces =
            |calls: Vec<&'a Write>| tally_of(calls.into_iter().flat_map(|call| self.traces_of(call)));
        let is_retried = self.observed.requests[position].broken_after.is_some();
        let of_request = if is_retried { same_calls_of(position).collect() } else { vec![call] };
        // Whether a second message does harm depends on its consumer, so that is a question about jobs.
        let of_first_call =
            tally_of(self.traces_of(call).into_iter().filter(|write| !self.is_message(write)));
        let mut doubled = tally_traces([of_request, self.later_repetitions(call, position)].concat());
        // Keep the writes that exceed their usual count. Ignore one that only a repetition causes: that is how the callee recognizes one.
        doubled.retain(|name, count| {
            let usual_counts = self
                .examples_of(kind)
                .iter()
                .filter_map(|example| tally_traces(same_calls_of(*example).collect()).get(name).copied());
            of_first_call.contains_key(name) && usual_counts.max().is_some_and(|usual| usual < *count)
        });
        doubled
    }

    /// The background calls with the same content as this call of a request, unless another request makes such a call too.
    fn later_repetitions(&self, call: &Write, position: usize) -> Vec<&'a Write> {
        let Some(content) = self.content_of(call) else { return Vec::new() };
        let is_copy = |other: &&Write| {
            other.caller == call.caller && self.content_of(other) == Some(content) && self.matters(other)
        };
        let (mut later, of_requests): (Vec<_>, Vec<_>) =
            self.observed.writes.iter().filter(is_copy).partition(|it| self.is_in_background(it));
        if of_requests.iter().any(|write| write.request() != Some(position)) {
            return Vec::new();
        }
        later.retain(|write| call.at <= write.at);
        later
    }

    /// Whether a write adds to a queue from which something takes elements.
    pub(super) fn is_message(&self, write: &Write) -> bool {
        let is_consumer =
            |other: &Write| other.change.nature == Nature::Take && has_same_object(write, other);
        write.change.nature == Nature::Push && self.observed.writes.iter().any(is_consumer)
    }

    /// The writes of a successful request that a power loss has destroyed. That leaves out a file which the service has restored from
    /// another one, such as a write-ahead log.
    fn destroyed(&self, position: usize, kind: Kind<'a>) -> Option<Damage<'a>> {
        let request = &self.observed.requests[position];
        if !has_succeeded(request) || request.is_read {
            return None;
        }
        let has_surviving_write = self.done_writes_of(position).any(|write| write.destroyed_at.is_none());
        let is_restored = |write: &Write, at: Time| {
            has_surviving_write
                && self.done_in_background().any(|later| at <= later.at && has_same_object(write, later))
        };
        let is_lost = |write: &&Write| {
            write.destroyed_at.is_some_and(|at| !is_restored(write, at))
                && !self.is_occasional_file(write, kind)
        };
        let lost = Vec::from_iter(self.done_writes_of(position).filter(is_lost));
        let first = lost.first()?;
        Some((Effect::Destroyed { at: first.destroyed_at?, store: first.store }, tally_of(lost)))
    }

    /// Whether a request, after one of its calls failed, has changed the same data again or has made an unusual write.
    fn compensates(&self, position: usize, usual: &[&Tally<'a>]) -> bool {
        let Some(broken_after) = self.observed.requests[position].broken_after else { return false };
        let (earlier, later): (Vec<_>, Vec<_>) =
            self.done_writes_of(position).partition(|it| it.number < broken_after);
        later.into_iter().any(|later| {
            let is_unusual = !usual.iter().any(|tally| tally.contains_key(&name_of(later)));
            let changes_same_data = earlier.iter().any(|write| has_same_object(write, later));
            changes_same_data || (is_unusual && !later.change.is_counter())
        })
    }
}

/// The writes that `usual` has more often than `made`, and by how many.
fn subtract<'a>(usual: &Tally<'a>, made: &Tally<'a>) -> Tally<'a> {
    let rest = usual.iter().map(|(name, count)| (*name, count.saturating_sub(*made.get(name).unwrap_or(&0))));
    rest.filter(|(_, count)| 0 < *count).collect()
}

/// `None` if the request has succeeded, was declined for a reason of its own, or is still at work.
fn failure_of(request: &Request, now: Time) -> Option<Failure> {
    match request.end.map(|(end, _)| end) {
        Some(End::Answered(Answer::Success)) => None,
        Some(End::Answered(Answer::Refusal)) => request.broken_after.map(|_| Failure::ErrorReply),
        Some(End::Answered(Answer::Error)) => Some(Failure::ErrorReply),
        Some(End::Dropped) => Some(Failure::NoReply),
        Some(End::ServiceEnded) => Some(Failure::ServiceEnded),
        None => (request.active_at + STUCK_AFTER <= now).then_some(Failure::NoReply),
    }
}
