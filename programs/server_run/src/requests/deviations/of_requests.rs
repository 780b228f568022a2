//! Compares each request that has met a fault with the successful requests of its kind.

use super::repairs::Repairs;
use super::usual::{Comparison, Kind, kind_of};
use super::{
    Deviation, Effect, Failure, Setback, Tally, counts_of, has_same_object, has_succeeded, name_of, tally_of,
};
use crate::requests::protocols::plain_text::Answer;
use crate::requests::protocols::{Nature, Outcome};
use crate::requests::{End, Request, Write};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::report::ExchangeCounts;

/// At the end of a run, an open request counts as failed if nothing was sent or received for it for this long.
const STUCK: Span = Span::seconds(30);

/// No request of the same kind has succeeded with the writes of this one.
struct NoComparison;

impl<'a> Comparison<'a> {
    /// Finds the requests that deviate. `counts` receives the ones that cannot be compared.
    pub(super) fn of_requests(
        &self,
        now: Time,
        repairs: &mut Repairs<'_, 'a>,
        counts: &mut ExchangeCounts,
    ) -> Vec<Deviation> {
        let mut found = Vec::new();
        for (position, request) in self.all.requests.iter().enumerate() {
            let Some(kind) = kind_of(request) else {
                if !self.tally(position, &[Outcome::Done]).is_empty() {
                    counts.note_unreadable(format!("requests to {}", request.service));
                }
                continue;
            };
            let missing = match failure_of(request, now) {
                Some(failure) => self.half_done(position, kind, failure).unwrap_or_else(|NoComparison| {
                    counts.note_uncompared(kind);
                    None
                }),
                None => self.missing_despite_success(position, kind),
            };
            let missing =
                missing.filter(|(_, missing)| !missing.is_empty() && !repairs.make_up_for(position, missing));
            for (effect, writes) in
                [missing, self.doubled(position, kind), self.destroyed(position, kind)].into_iter().flatten()
            {
                found.push(Deviation {
                    host: request.host,
                    service: kind.0.to_owned(),
                    work: self.usual_writes(kind).0,
                    began_at: request.began_at,
                    setback: self.lost_write(position, &writes),
                    effect,
                    writes: counts_of(writes),
                });
            }
        }
        found
    }

    fn half_done(
        &self,
        position: usize,
        kind: Kind<'a>,
        failure: Failure,
    ) -> Result<Option<(Effect, Tally<'a>)>, NoComparison> {
        if self.made_by(position).all(|write| self.is_harmless_alone(write, kind)) {
            return Ok(None);
        }
        let missing = self.missing(position, kind, &[Outcome::Done, Outcome::Possible])?;
        let [made, possible] =
            [Outcome::Done, Outcome::Possible].map(|it| counts_of(self.tally(position, &[it])));
        Ok(Some((Effect::HalfDone { failure, made, possible }, missing)))
    }

    /// The usual writes that a successful request has left out. A request may skip a write because of its data, so this is reported
    /// only if one of its calls has failed, or the store was down.
    fn missing_despite_success(&self, position: usize, kind: Kind<'a>) -> Option<(Effect, Tally<'a>)> {
        let request = &self.all.requests[position];
        let has_failed_call = request.broken_after.is_some();
        if !has_succeeded(request) || request.is_read || !has_failed_call && request.absent.is_empty() {
            return None;
        }
        // A write that has changed nothing may be the retry of one that is done.
        let missing =
            self.missing(position, kind, &[Outcome::Done, Outcome::Possible, Outcome::NoEffect]).ok()?;
        let is_explained =
            missing.keys().any(|(store, _)| has_failed_call || request.absent.contains(*store));
        is_explained.then_some((Effect::Missing, missing))
    }

    /// The usual writes that a request has not made with one of these outcomes, unless it has compensated for them.
    fn missing(
        &self,
        position: usize,
        kind: Kind<'a>,
        outcomes: &[Outcome],
    ) -> Result<Tally<'a>, NoComparison> {
        let (_, usual) = self.usual_writes(kind);
        if self.compensates(position, &usual) {
            return Ok(Tally::new());
        }
        let tried = self.tally(position, outcomes);
        let lacking = |usual: &Tally<'a>| {
            let rest = usual
                .iter()
                .map(|(name, count)| (*name, count.saturating_sub(*tried.get(name).unwrap_or(&0))));
            Tally::from_iter(rest.filter(|(_, count)| 0 < *count))
        };
        let made = self.made_by(position).filter(|write| !self.is_harmless_alone(write, kind));
        let is_alike = |usual: &&Tally<'a>| made.clone().all(|write| usual.contains_key(&name_of(write)));
        let mut candidates = Vec::from_iter(usual.into_iter().filter(is_alike).map(lacking));
        // A write that was lost on its way shows that the request meant to do more, even if others succeed without it.
        let lost = self.tally(position, &[Outcome::Sent]);
        let explains_loss = |missing: &Tally<'a>| lost.keys().any(|name| missing.contains_key(name));
        if candidates.iter().any(explains_loss) {
            candidates.retain(explains_loss);
        }
        candidates.into_iter().min_by_key(|it| it.values().sum::<u32>()).ok_or(NoComparison)
    }

    /// The first of these writes that a request has sent in vain.
    fn lost_write(&self, position: usize, writes: &Tally<'a>) -> Option<Setback> {
        let lost = self
            .writes_of(position)
            .find(|it| it.outcome == Outcome::Sent && writes.contains_key(&name_of(it)))?;
        let command = lost.change.commit.unwrap_or(&lost.change.label).to_owned();
        Some(Setback::Lost { command, store: lost.callee.to_string() })
    }

    /// The writes that have taken effect for a call whose reply was lost or was an error, and again for a later one.
    fn doubled(&self, position: usize, kind: Kind<'a>) -> Option<(Effect, Tally<'a>)> {
        let request = &self.all.requests[position];
        // A service that goes down forgets even the replies that it has got.
        let has_forgotten = matches!(request.end, Some((End::ServiceEnded, _)));
        let is_in_doubt = |write: &&Write| {
            has_forgotten
                || request.broken_after.is_some()
                    && (!write.is_confirmed || write.outcome == Outcome::Possible)
        };
        let in_doubt = self.writes_of(position).filter(is_in_doubt);
        let doubled = Tally::from_iter(in_doubt.flat_map(|call| self.doubled_by(call, position, kind)));
        (!doubled.is_empty()).then_some((Effect::Doubled, doubled))
    }

    /// The writes that repetitions of `call` have doubled. A different call that changes the same data may be a compensation, and is ignored.
    fn doubled_by(&self, call: &'a Write, position: usize, kind: Kind<'a>) -> Tally<'a> {
        let alike = |position| self.writes_of(position).filter(|write| name_of(write) == name_of(call));
        let traces_of = |calls: Vec<&'a Write>| tally_of(calls.into_iter().flat_map(|it| self.traces_of(it)));
        let is_retried = self.all.requests[position].broken_after.is_some();
        let of_request = if is_retried { alike(position).collect() } else { vec![call] };
        // Whether a second message does harm depends on its consumer, so that is a question about jobs.
        let own = tally_of(self.traces_of(call).into_iter().filter(|it| !self.is_message(it)));
        let mut doubled = traces_of([of_request, self.later_repetitions(call, position)].concat());
        // A write that only a repetition causes is how the callee recognizes one.
        doubled.retain(|name, count| {
            let usual = self
                .examples_of(kind)
                .iter()
                .filter_map(|example| traces_of(alike(*example).collect()).get(name).copied());
            own.contains_key(name) && usual.max().is_some_and(|usual| usual < *count)
        });
        doubled
    }

    /// The background calls with the same content as this call of a request, unless another request makes such a call too.
    fn later_repetitions(&self, call: &Write, position: usize) -> Vec<&'a Write> {
        let Some(content) = self.content_of(call) else { return Vec::new() };
        let is_copy = |it: &&Write| {
            it.caller == call.caller && self.content_of(it) == Some(content) && self.matters(it)
        };
        let (mut later, of_requests): (Vec<_>, Vec<_>) =
            self.all.writes.iter().filter(is_copy).partition(|it| self.is_in_background(it));
        let is_unique = of_requests.iter().all(|it| it.request() == Some(position));
        later.retain(|write| is_unique && call.at <= write.at);
        later
    }

    pub(super) fn is_message(&self, write: &Write) -> bool {
        let is_consumer =
            |other: &Write| other.change.nature == Nature::Take && has_same_object(write, other);
        write.change.nature == Nature::Push && self.all.writes.iter().any(is_consumer)
    }

    /// The writes of a successful request that a power loss has destroyed. That leaves out a file which the service has restored from
    /// another one, such as a write-ahead log.
    fn destroyed(&self, position: usize, kind: Kind<'a>) -> Option<(Effect, Tally<'a>)> {
        let request = &self.all.requests[position];
        if !has_succeeded(request) || request.is_read {
            return None;
        }
        let has_source = self.made_by(position).any(|write| write.destroyed_at.is_none());
        let is_restored = |write: &Write, at: Time| {
            has_source
                && self.done_in_background().any(|later| at <= later.at && has_same_object(write, later))
        };
        let is_lost = |write: &&Write| {
            write.destroyed_at.is_some_and(|at| !is_restored(write, at))
                && !self.is_occasional_file(write, kind)
        };
        let lost = Vec::from_iter(self.made_by(position).filter(is_lost));
        let first = lost.first()?;
        Some((Effect::Destroyed { at: first.destroyed_at?, store: first.store }, tally_of(lost)))
    }

    /// Whether a request, after one of its calls failed, has changed the same data again or has made an unusual write.
    fn compensates(&self, position: usize, usual: &[&Tally<'a>]) -> bool {
        let Some(broken_after) = self.all.requests[position].broken_after else { return false };
        let (earlier, later): (Vec<_>, Vec<_>) =
            self.made_by(position).partition(|it| it.number < broken_after);
        later.into_iter().any(|later| {
            let is_unusual = !usual.iter().any(|tally| tally.contains_key(&name_of(later)));
            earlier.iter().any(|write| has_same_object(write, later))
                || is_unusual && !later.change.is_counter()
        })
    }
}

/// `None` if the request has succeeded, was declined for a reason of its own, or is still at work.
fn failure_of(request: &Request, now: Time) -> Option<Failure> {
    match request.end.map(|(end, _)| end) {
        Some(End::Answered(Answer::Success)) => None,
        Some(End::Answered(Answer::Refusal)) => request.broken_after.map(|_| Failure::ErrorReply),
        Some(End::Answered(Answer::Error)) => Some(Failure::ErrorReply),
        Some(End::Dropped) => Some(Failure::NoReply),
        Some(End::ServiceEnded) => Some(Failure::ServiceEnded),
        None => (request.active_at + STUCK <= now).then_some(Failure::NoReply),
    }
}
