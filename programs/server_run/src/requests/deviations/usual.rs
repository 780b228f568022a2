//! Sorts the writes of a run by their requests, and learns what each kind of request writes when it succeeds.

use super::harmless::HarmlessWrites;
use super::{Tally, WriteName, has_succeeded, name_of, tally_of};
use crate::requests::protocols::plain_text::Answer;
use crate::requests::protocols::{Nature, Outcome};
use crate::requests::{End, Request, Requests, Write};
use std::collections::{BTreeMap, BTreeSet};

/// A write is bookkeeping only if at least this many kinds of requests make it. With fewer, it may well be their purpose.
const KINDS_FOR_BOOKKEEPING: usize = 3;

/// The most services through which a call is followed.
const CALL_DEPTH_MAX: u32 = 8;

/// A service, and a kind of request that it handles.
pub(super) type Kind<'a> = (&'a str, &'a str);

pub(super) struct Comparison<'a> {
    pub(super) all: &'a Requests,
    pub(super) harmless: HarmlessWrites<'a>,
    /// The writes of each request.
    writes: Vec<Vec<&'a Write>>,
    /// The writes that services have made for no request, or after its successful reply, in order.
    background: Vec<&'a Write>,
    /// The requests of each kind that have succeeded without any trouble.
    examples: BTreeMap<Kind<'a>, Vec<usize>>,
    /// The different sets of writes that those examples have made.
    successes: BTreeMap<Kind<'a>, BTreeSet<Tally<'a>>>,
    /// For each service, the writes that it makes for any request.
    bookkeeping: BTreeSet<(&'a str, WriteName<'a>)>,
    /// The kinds of requests that only ask for something, although their method may write.
    queries: BTreeSet<Kind<'a>>,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(all: &'a Requests) -> Self {
        let mut comparison = Self {
            all,
            harmless: HarmlessWrites::of(all),
            writes: vec![Vec::new(); all.requests.len()],
            background: Vec::new(),
            examples: BTreeMap::new(),
            successes: BTreeMap::new(),
            bookkeeping: BTreeSet::new(),
            queries: BTreeSet::new(),
        };
        comparison.sort_writes();
        for (position, request) in all.requests.iter().enumerate() {
            // A request that does nothing, such as a health check, must not hide what all the others have in common.
            let does_something = !request.calls.is_empty() || !comparison.writes[position].is_empty();
            let had_no_trouble = request.broken_after.is_none() && request.absent.is_empty();
            let is_typical = does_something && had_no_trouble && has_succeeded(request);
            if let Some(kind) = kind_of(request).filter(|_| is_typical) {
                comparison.examples.entry(kind).or_default().push(position);
            }
        }
        // The second pass leaves out the bookkeeping and the queries that the first one has shown.
        comparison.learn_usual_writes();
        comparison.bookkeeping = comparison.find_bookkeeping();
        comparison.queries = comparison.find_queries();
        comparison.background.retain(|write| !comparison.queries.contains(&name_of(write)));
        comparison.learn_usual_writes();
        comparison
    }

    fn sort_writes(&mut self) {
        let all = self.all;
        let writes = Vec::from_iter(all.writes.iter().filter(|it| !it.caller.is_empty() && self.matters(it)));
        let is_for_request = |write: &Write| {
            write.owner.is_some_and(|owner| match &all.requests[owner.request] {
                Request { end: Some((End::Answered(Answer::Success), end)), .. } if *end <= write.number => {
                    false
                }
                request => !(owner.is_guess && request.is_read),
            })
        };
        // A timer may continue a request or a job, so a write that jobs make without faults is taken for a job's.
        let calm = all.end_of_setup()..all.end_of_calm();
        let of_jobs = writes.iter().filter(|it| calm.contains(&it.number) && !is_for_request(it));
        let of_jobs = BTreeSet::from_iter(of_jobs.map(|write| (&write.caller, name_of(write))));
        for write in writes {
            let is_of_job = of_jobs.contains(&(&write.caller, name_of(write)));
            match write.owner.filter(|owner| is_for_request(write) && !(owner.is_guess && is_of_job)) {
                Some(owner) => self.writes[owner.request].push(write),
                None => self.background.push(write),
            }
        }
    }

    pub(super) fn matters(&self, write: &Write) -> bool {
        !self.harmless.holds_no_data(write) && !self.queries.contains(&name_of(write))
    }

    fn learn_usual_writes(&mut self) {
        let is_usual = |write: &&Write| match self.outcome_of(write) {
            Outcome::Possible => !write.change.needs_proof,
            outcome => outcome == Outcome::Done,
        };
        let tally = |position: &usize| tally_of(self.writes_of(*position).filter(is_usual));
        self.successes =
            self.examples.iter().map(|(kind, all)| (*kind, all.iter().map(tally).collect())).collect();
    }

    /// Finds the kinds of requests that a service treats as reads: it stores something for other requests, but only returns a result
    /// for these. A service that stores nothing at all may keep its data in memory, so it has none.
    fn find_queries(&self) -> BTreeSet<Kind<'a>> {
        let mut answered = BTreeSet::new();
        let mut writing = BTreeSet::new();
        let mut storing_services = BTreeSet::new();
        for (position, request) in self.all.requests.iter().enumerate() {
            let Some(kind) = kind_of(request) else { continue };
            let has_write = self.writes_of(position).next().is_some();
            answered.extend(has_succeeded(request).then_some(kind));
            writing.extend((has_write || request.is_acknowledged).then_some(kind));
            storing_services.extend(has_write.then_some(kind.0));
        }
        answered.retain(|kind| !writing.contains(kind) && storing_services.contains(kind.0));
        answered
    }

    /// The writes that a service makes once for every kind of request, or for most kinds including a `GET`.
    fn find_bookkeeping(&self) -> BTreeSet<(&'a str, WriteName<'a>)> {
        let mut makers = BTreeMap::<_, Vec<&str>>::new();
        let mut repeated = BTreeSet::new();
        for ((service, kind), tallies) in &self.successes {
            for (name, count) in tallies.iter().flatten() {
                let kinds = makers.entry((*service, *name)).or_default();
                if kinds.last() != Some(kind) {
                    kinds.push(kind);
                }
                repeated.extend((1 < *count).then_some((*service, *name)));
            }
        }
        makers.retain(|key @ (service, _), kinds| {
            let all_kinds = self.successes.keys().filter(|(other, _)| other == service).count();
            let has_read = kinds.iter().any(|kind| kind.starts_with("GET "));
            let is_common = match has_read {
                true => all_kinds.max(2) < 2 * kinds.len(),
                false => all_kinds.max(KINDS_FOR_BOOKKEEPING) <= kinds.len(),
            };
            is_common && !repeated.contains(key)
        });
        makers.into_keys().collect()
    }

    pub(super) fn is_in_background(&self, write: &Write) -> bool {
        self.background.binary_search_by_key(&write.number, |it| it.number).is_ok()
    }

    pub(super) fn done_in_background(&self) -> impl Iterator<Item = &'a Write> + Clone {
        self.background.iter().copied().filter(|write| write.outcome == Outcome::Done)
    }

    /// Whether a write was counted for a request that has made more of them than some successful one. It may well be a job's.
    pub(super) fn is_surplus(&self, write: &Write) -> bool {
        let Some(position) = write.request() else { return false };
        let Some(kind) = kind_of(&self.all.requests[position]) else { return false };
        let count = self.made_by(position).filter(|it| name_of(it) == name_of(write)).count() as u32;
        self.usual_writes(kind).1.iter().any(|usual| usual.get(&name_of(write)).copied().unwrap_or(0) < count)
    }

    /// The text of a call that has arrived, which its repetitions share.
    pub(super) fn content_of(&self, call: &Write) -> Option<&'a str> {
        let request = &self.all.requests[call.handled_by?];
        request.kind.as_ref().map(|_| request.content.as_str())
    }

    pub(super) fn writes_of(&self, position: usize) -> impl Iterator<Item = &'a Write> + Clone {
        self.writes[position].iter().copied().filter(|write| {
            !self.bookkeeping.contains(&(&*write.caller, name_of(write)))
                && !self.queries.contains(&name_of(write))
        })
    }

    pub(super) fn made_by(&self, position: usize) -> impl Iterator<Item = &'a Write> + Clone {
        self.writes_of(position).filter(|write| write.outcome == Outcome::Done)
    }

    /// The writes of a request that have one of these outcomes.
    pub(super) fn tally(&self, position: usize, outcomes: &[Outcome]) -> Tally<'a> {
        tally_of(self.writes_of(position).filter(|write| outcomes.contains(&self.outcome_of(write))))
    }

    /// A call that has failed has done nothing if its callee always stores something for it, and has not even tried.
    fn outcome_of(&self, write: &Write) -> Outcome {
        let Some(position) = write.handled_by.filter(|_| write.outcome == Outcome::Possible) else {
            return write.outcome;
        };
        let request = &self.all.requests[position];
        let examples = kind_of(request).and_then(|kind| self.examples.get(&kind));
        let has_tried = |position: &usize| {
            self.writes[*position].iter().any(|it| !matches!(it.outcome, Outcome::Sent | Outcome::Refused))
        };
        let has_done_nothing = request.end.is_some()
            && !has_tried(&position)
            && examples.is_some_and(|it| it.iter().all(has_tried));
        if has_done_nothing { Outcome::Refused } else { Outcome::Possible }
    }

    /// The writes that would show in the data if this one were made twice: itself, or those that its callee has made for it.
    pub(super) fn traces_of(&self, write: &'a Write) -> Vec<&'a Write> {
        let mut traces = Vec::new();
        let mut level = vec![write];
        for _ in 0..CALL_DEPTH_MAX {
            // A request that fails may leave a temporary file behind.
            let is_abandoned = |it: &Write| {
                let has_failed = it.request().is_some_and(|it| !has_succeeded(&self.all.requests[it]));
                it.change.nature == Nature::NewFile && has_failed
            };
            let shows = |it: &&Write| it.is_kept() && !is_abandoned(it) && it.change.nature.accumulates();
            traces.extend(level.iter().copied().filter(shows));
            level = level.iter().filter_map(|it| it.handled_by).flat_map(|it| self.writes_of(it)).collect();
        }
        traces
    }

    /// The successful requests of a kind.
    pub(super) fn examples_of(&self, kind: Kind<'a>) -> &[usize] {
        self.examples.get(&kind).map_or(&[], Vec::as_slice)
    }

    /// The name of a kind of request, and what it writes when it succeeds.
    ///
    /// An id without digits makes each request a kind of its own. So a kind that has never succeeded takes the writes of the kinds that
    /// differ from it in one and the same segment of the path.
    pub(super) fn usual_writes(&self, (service, kind): Kind<'a>) -> (String, Vec<&Tally<'a>>) {
        if let Some(tallies) = self.successes.get(&(service, kind)) {
            return (kind.to_owned(), tallies.iter().collect());
        }
        let masked = |kind: &str, place: usize| {
            let segments =
                kind.split('/').enumerate().map(|(other, it)| if other == place { "#" } else { it });
            Vec::from_iter(segments).join("/")
        };
        // The method and the first segment are never ids.
        let of_siblings = (2..kind.split('/').count()).find_map(|place| {
            let pattern = masked(kind, place);
            let siblings = self
                .successes
                .iter()
                .filter(|((it, other), _)| *it == service && masked(other, place) == pattern);
            let siblings = Vec::from_iter(siblings.map(|(_, tallies)| tallies));
            (1 < siblings.len()).then(|| (pattern, siblings.into_iter().flatten().collect()))
        });
        of_siblings.unwrap_or_default()
    }
}

pub(super) fn kind_of(request: &Request) -> Option<Kind<'_>> {
    Some((&request.service, request.kind.as_deref()?))
}
