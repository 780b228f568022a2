//! Sorts the writes of a run by their requests, and learns what each kind of request writes when it succeeds.

use super::harmless::HarmlessWrites;
use super::{Tally, WriteName, has_succeeded, name_of, tally_of};
use crate::requests::protocols::plain_text::{Action, Answer};
use crate::requests::protocols::{Nature, Outcome};
use crate::requests::{End, Request, Requests, Write};
use std::collections::{BTreeMap, BTreeSet};

/// A write is bookkeeping only if at least this many kinds of requests make it. With fewer, it may well be their purpose.
const KINDS_FOR_BOOKKEEPING: usize = 3;

/// The most services through which a call is followed.
const CALL_DEPTH_MAX: u32 = 8;

/// A service, and a kind of request that it handles.
pub(super) type Kind<'a> = (&'a str, &'a str);

/// What a kind of request writes when it succeeds.
#[derive(Default)]
pub(super) struct UsualWrites<'c, 'a> {
    /// The name of the kind in reports.
    pub(super) kind_name: String,
    /// The different sets of writes that its successful requests have made.
    pub(super) tallies: Vec<&'c Tally<'a>>,
}

/// The requests and writes of a run, and what they show about its usual behaviour. A request is known by its position in
/// `observed.requests`.
pub(super) struct Comparison<'a> {
    pub(super) observed: &'a Requests,
    pub(super) harmless: HarmlessWrites<'a>,
    /// The writes of each request.
    writes: Vec<Vec<&'a Write>>,
    /// The writes that services have made for no request, or after its successful reply, in order.
    background: Vec<&'a Write>,
    /// The requests of each kind that have succeeded without any trouble.
    examples: BTreeMap<Kind<'a>, Vec<usize>>,
    /// The different sets of writes that those examples have made.
    successes: BTreeMap<Kind<'a>, BTreeSet<Tally<'a>>>,
    /// The same for the examples whose body names an operation: by service and route, and then by that operation.
    successes_of_operations: BTreeMap<(&'a str, &'a str), BTreeMap<&'a str, BTreeSet<Tally<'a>>>>,
    /// For each service, the writes that it makes for any request.
    bookkeeping: BTreeSet<(&'a str, WriteName<'a>)>,
    /// The kinds of requests that only ask for something, although their method may write.
    queries: BTreeSet<Kind<'a>>,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(observed: &'a Requests) -> Self {
        let mut comparison = Self {
            observed,
            harmless: HarmlessWrites::of(observed),
            writes: vec![Vec::new(); observed.requests.len()],
            background: Vec::new(),
            examples: BTreeMap::new(),
            successes: BTreeMap::new(),
            successes_of_operations: BTreeMap::new(),
            bookkeeping: BTreeSet::new(),
            queries: BTreeSet::new(),
        };
        comparison.sort_writes();
        for (position, request) in observed.requests.iter().enumerate() {
            // A request that does nothing, such as a health check, must not hide what all the others have in common.
            let does_something = !request.calls.is_empty() || !comparison.writes[position].is_empty();
            let had_no_trouble = request.broken_after.is_none() && request.absent.is_empty();
            let is_typical = does_something && had_no_trouble && has_succeeded(request);
            if is_typical && let Some(kind) = kind_of(request) {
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

    /// Assigns each write of a service either to its request or to the background.
    fn sort_writes(&mut self) {
        let observed = self.observed;
        let writes = Vec::from_iter(
            observed.writes.iter().filter(|write| !write.caller.is_empty() && self.matters(write)),
        );
        let is_for_request = |write: &Write| {
            let Some(owner) = write.owner else { return false };
            let request = &observed.requests[owner.request];
            let is_after_success =
                matches!(request.end, Some((End::Answered(Answer::Success), end)) if end <= write.number);
            let is_guessed_for_read = owner.is_guess && request.is_read;
            !is_after_success && !is_guessed_for_read
        };
        // A timer may continue a request or a job, so a write that jobs make without faults is taken for a job's.
        let calm = observed.end_of_setup()..observed.end_of_calm();
        let of_jobs = writes.iter().filter(|write| calm.contains(&write.number) && !is_for_request(write));
        let of_jobs = BTreeSet::from_iter(of_jobs.map(|write| (&write.caller, name_of(write))));
        for write in writes {
            let is_of_job = of_jobs.contains(&(&write.caller, name_of(write)));
            match write.owner {
                Some(owner) if owner.is_guess && is_of_job => self.background.push(write),
                Some(owner) if is_for_request(write) => self.writes[owner.request].push(write),
                _ => self.background.push(write),
            }
        }
    }

    /// Whether a write may change the application's data.
    pub(super) fn matters(&self, write: &Write) -> bool {
        !self.harmless.holds_no_data(write) && !self.queries.contains(&name_of(write))
    }

    fn learn_usual_writes(&mut self) {
        self.successes.clear();
        self.successes_of_operations.clear();
        let observed = self.observed;
        for (kind @ (service, _), positions) in &self.examples {
            for position in positions {
                let tally = tally_of(self.writes_of(*position).filter(|write| self.is_usual(write)));
                if let Some(Action { route, operation }) = &observed.requests[*position].action {
                    let of_route = self.successes_of_operations.entry((service, route)).or_default();
                    of_route.entry(operation).or_default().insert(tally.clone());
                }
                self.successes.entry(*kind).or_default().insert(tally);
            }
        }
    }

    fn is_usual(&self, write: &Write) -> bool {
        match self.outcome_of(write) {
            Outcome::Possible => !write.change.needs_proof,
            outcome => outcome == Outcome::Done,
        }
    }

    /// Finds the kinds of requests that a service treats as reads: it stores something for other requests, but only returns a result
    /// for these. A service that stores nothing at all may keep its data in memory, so it has none.
    fn find_queries(&self) -> BTreeSet<Kind<'a>> {
        let mut answered = BTreeSet::new();
        let mut writing = BTreeSet::new();
        let mut storing_services = BTreeSet::new();
        for (position, request) in self.observed.requests.iter().enumerate() {
            let Some(kind) = kind_of(request) else { continue };
            let has_write = self.writes_of(position).next().is_some();
            if has_succeeded(request) {
                answered.insert(kind);
            }
            if has_write || request.is_acknowledged {
                writing.insert(kind);
            }
            if has_write {
                storing_services.insert(&*request.service);
            }
        }
        answered.retain(|kind @ (service, _)| !writing.contains(kind) && storing_services.contains(*service));
        answered
    }

    /// The writes that a service makes once for every kind of request, or for most kinds including a `GET`.
    fn find_bookkeeping(&self) -> BTreeSet<(&'a str, WriteName<'a>)> {
        let mut kinds_by_write = BTreeMap::<_, Vec<&str>>::new();
        let mut repeated = BTreeSet::new();
        for ((service, kind), tallies) in &self.successes {
            for (name, count) in tallies.iter().flatten() {
                let kinds = kinds_by_write.entry((*service, *name)).or_default();
                if kinds.last() != Some(kind) {
                    kinds.push(kind);
                }
                if 1 < *count {
                    repeated.insert((*service, *name));
                }
            }
        }
        kinds_by_write.retain(|key @ (service, _), kinds| {
            let all_kinds = self.successes.keys().filter(|(other, _)| other == service).count();
            let has_read = kinds.iter().any(|kind| kind.starts_with("GET "));
            let is_made_by_most = 1 < kinds.len() && all_kinds < 2 * kinds.len();
            let is_made_by_all = all_kinds.max(KINDS_FOR_BOOKKEEPING) <= kinds.len();
            let is_common = if has_read { is_made_by_most } else { is_made_by_all };
            is_common && !repeated.contains(key)
        });
        kinds_by_write.into_keys().collect()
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
        let Some(kind) = kind_of(&self.observed.requests[position]) else { return false };
        let count = self.done_writes_of(position).filter(|it| name_of(it) == name_of(write)).count() as u32;
        let tallies = self.usual_writes(kind).tallies;
        tallies.iter().any(|usual| usual.get(&name_of(write)).copied().unwrap_or(0) < count)
    }

    /// The text of a call that has arrived, which its repetitions share.
    pub(super) fn content_of(&self, call: &Write) -> Option<&'a str> {
        let request = &self.observed.requests[call.handled_by?];
        let is_text = request.kind.is_some();
        is_text.then_some(request.content.as_str())
    }

    /// The writes of a request, whatever their outcome, without bookkeeping and queries.
    pub(super) fn writes_of(&self, position: usize) -> impl Iterator<Item = &'a Write> + Clone {
        self.writes[position].iter().copied().filter(|write| {
            !self.bookkeeping.contains(&(&*write.caller, name_of(write)))
                && !self.queries.contains(&name_of(write))
        })
    }

    pub(super) fn done_writes_of(&self, position: usize) -> impl Iterator<Item = &'a Write> + Clone {
        self.writes_of(position).filter(|write| write.outcome == Outcome::Done)
    }

    /// The writes of a request that have one of these outcomes.
    pub(super) fn tally(&self, position: usize, outcomes: &[Outcome]) -> Tally<'a> {
        tally_of(self.writes_of(position).filter(|write| outcomes.contains(&self.outcome_of(write))))
    }

    /// A call that has failed has done nothing if its callee always stores something for it, and has not even tried.
    fn outcome_of(&self, write: &Write) -> Outcome {
        let (Outcome::Possible, Some(position)) = (write.outcome, write.handled_by) else {
            return write.outcome;
        };
        let request = &self.observed.requests[position];
        let examples = kind_of(request).and_then(|kind| self.examples.get(&kind));
        let has_tried = |position: &usize| {
            self.writes[*position]
                .iter()
                .any(|write| !matches!(write.outcome, Outcome::Sent | Outcome::Refused))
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
            traces.extend(level.iter().copied().filter(|write| self.shows_if_repeated(write)));
            let callee_requests = level.iter().filter_map(|call| call.handled_by);
            level = callee_requests.flat_map(|position| self.writes_of(position)).collect();
        }
        traces
    }

    fn shows_if_repeated(&self, write: &Write) -> bool {
        let has_failed =
            write.request().is_some_and(|position| !has_succeeded(&self.observed.requests[position]));
        // A request that fails may leave a temporary file behind.
        let is_abandoned_file = write.change.nature == Nature::NewFile && has_failed;
        write.is_kept() && !is_abandoned_file && write.change.nature.accumulates()
    }

    /// The successful requests of a kind.
    pub(super) fn examples_of(&self, kind: Kind<'a>) -> &[usize] {
        self.examples.get(&kind).map_or(&[], Vec::as_slice)
    }

    /// Returns what successful requests like this one have written. If its body names an operation, only that operation counts.
    pub(super) fn expected_writes(&self, position: usize, kind @ (service, _): Kind<'a>) -> Vec<&Tally<'a>> {
        let observed = self.observed;
        if let Some(Action { route, operation }) = &observed.requests[position].action
            && let Some(of_route) = self.successes_of_operations.get(&(service, route.as_str()))
        {
            // If several operations all write the same, their names are only data, so a new one should write that too.
            let of_others = BTreeSet::from_iter(of_route.values());
            let is_data = 1 < of_route.len() && of_others.len() == 1;
            let of_all = of_others.first().copied().filter(|_| is_data);
            return of_route.get(operation.as_str()).or(of_all).into_iter().flatten().collect();
        }
        self.usual_writes(kind).tallies
    }

    /// The name of a kind of request, and what it writes when it succeeds.
    ///
    /// An id without digits makes each request a kind of its own. So a kind that has never succeeded takes the writes of the kinds that
    /// differ from it in one and the same segment of the path.
    pub(super) fn usual_writes(&self, (service, kind): Kind<'a>) -> UsualWrites<'_, 'a> {
        if let Some(tallies) = self.successes.get(&(service, kind)) {
            return UsualWrites { kind_name: kind.to_owned(), tallies: tallies.iter().collect() };
        }
        // The method and the first segment are never ids.
        for place in 2..kind.split('/').count() {
            let pattern = mask_segment(kind, place);
            let siblings = self.successes.iter().filter(|((other_service, other_kind), _)| {
                *other_service == service && mask_segment(other_kind, place) == pattern
            });
            let siblings = Vec::from_iter(siblings.map(|(_, tallies)| tallies));
            if 1 < siblings.len() {
                return UsualWrites { kind_name: pattern, tallies: siblings.into_iter().flatten().collect() };
            }
        }
        UsualWrites::default()
    }
}

/// Replaces one segment of a kind's path with `#`.
fn mask_segment(kind: &str, place: usize) -> String {
    let segments =
        kind.split('/').enumerate().map(|(index, segment)| if index == place { "#" } else { segment });
    Vec::from_iter(segments).join("/")
}

pub(super) fn kind_of(request: &Request) -> Option<Kind<'_>> {
    Some((&request.service, request.kind.as_deref()?))
}
