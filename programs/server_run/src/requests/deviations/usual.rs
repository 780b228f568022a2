//! Sorts the writes of a run by their requests, and learns what each kind of request writes when it succeeds.

use super::harmless::HarmlessWrites;
use super::{Tally, WriteName, has_succeeded, name_of, tally_of};
use crate::requests::protocols::plain_text::Answer;
use crate::requests::protocols::{Endpoint, Nature, Outcome};
use crate::requests::{End, Request, Requests, Write};
use std::collections::{BTreeMap, BTreeSet};

/// A write is bookkeeping only if at least this many kinds of requests make it. With fewer, it may well be their purpose.
const KINDS_FOR_BOOKKEEPING: usize = 3;

/// The most services through which a call is followed.
const CALL_DEPTH_MAX: u32 = 8;

/// A kind of request that a service handles.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Kind<'a> {
    service: &'a str,
    route: &'a str,
    operation: Option<&'a str>,
}

/// What a kind of request writes when it succeeds.
#[derive(Default)]
pub(super) struct UsualWrites<'c, 'a> {
    /// The different sets of writes that its successful requests have made.
    pub(super) tallies: Vec<&'c Tally<'a>>,
    /// The segment of its path that has turned out to be an id.
    pub(super) id_segment: Option<usize>,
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
    /// The services and routes whose operations all write the same. Their names are only data, such as a method of payment.
    routes_with_one_kind: BTreeSet<(&'a str, &'a str)>,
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
            routes_with_one_kind: BTreeSet::new(),
            bookkeeping: BTreeSet::new(),
            queries: BTreeSet::new(),
        };
        comparison.sort_writes();
        // Each pass uses what the one before it has shown.
        comparison.learn_usual_writes();
        comparison.routes_with_one_kind = comparison.find_routes_with_one_kind();
        comparison.learn_usual_writes();
        comparison.bookkeeping = comparison.find_bookkeeping();
        comparison.queries = comparison.find_queries();
        let background = std::mem::take(&mut comparison.background);
        comparison.background = background.into_iter().filter(|write| !comparison.is_query(write)).collect();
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
        !self.harmless.holds_no_data(write) && !self.is_query(write)
    }

    /// `None` if the request is not text.
    pub(super) fn kind_of(&self, request: &'a Request) -> Option<Kind<'a>> {
        Some(self.kind_at(&request.service, request.endpoint.as_ref()?))
    }

    fn kind_at<'k>(&self, service: &'k str, Endpoint { route, operation }: &'k Endpoint) -> Kind<'k> {
        let has_one_kind = self.routes_with_one_kind.contains(&(service, route));
        Kind { service, route, operation: operation.as_deref().filter(|_| !has_one_kind) }
    }

    fn is_query(&self, write: &Write) -> bool {
        let kind = match &write.change.endpoint {
            Some(endpoint) => self.kind_at(&write.callee, endpoint),
            None => Kind { service: &write.callee, route: &write.change.label, operation: None },
        };
        self.queries.contains(&kind)
    }

    fn learn_usual_writes(&mut self) {
        self.examples = self.find_examples();
        let is_usual = |write: &&Write| match self.outcome_of(write) {
            Outcome::Possible => !write.change.needs_proof,
            outcome => outcome == Outcome::Done,
        };
        let tally = |position: &usize| tally_of(self.writes_of(*position).filter(is_usual));
        self.successes = self
            .examples
            .iter()
            .map(|(kind, positions)| (*kind, positions.iter().map(tally).collect()))
            .collect();
    }

    fn find_examples(&self) -> BTreeMap<Kind<'a>, Vec<usize>> {
        let mut examples = BTreeMap::<_, Vec<_>>::new();
        for (position, request) in self.observed.requests.iter().enumerate() {
            // A request that does nothing, such as a health check, must not hide what all the others have in common.
            let does_something = !request.calls.is_empty() || !self.writes[position].is_empty();
            let had_no_trouble = request.broken_after.is_none() && request.absent.is_empty();
            let is_typical = does_something && had_no_trouble && has_succeeded(request);
            if is_typical && let Some(kind) = self.kind_of(request) {
                examples.entry(kind).or_default().push(position);
            }
        }
        examples
    }

    fn find_routes_with_one_kind(&self) -> BTreeSet<(&'a str, &'a str)> {
        let mut by_route = BTreeMap::<_, Vec<_>>::new();
        for (kind, tallies) in &self.successes {
            by_route.entry((kind.service, kind.route)).or_default().push(tallies);
        }
        by_route.retain(|_, all| 1 < all.len() && all.iter().all(|tallies| *tallies == all[0]));
        by_route.into_keys().collect()
    }

    /// Finds the kinds of requests that a service treats as reads: it stores something for other requests, but only returns a result
    /// for these. A service that stores nothing at all may keep its data in memory, so it has none.
    fn find_queries(&self) -> BTreeSet<Kind<'a>> {
        let mut answered = BTreeSet::new();
        let mut writing = BTreeSet::new();
        let mut storing_services = BTreeSet::new();
        for (position, request) in self.observed.requests.iter().enumerate() {
            let Some(kind) = self.kind_of(request) else { continue };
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
        answered.retain(|kind| !writing.contains(kind) && storing_services.contains(kind.service));
        answered
    }

    /// The writes that a service makes once for every kind of request, or for most kinds including a `GET`.
    fn find_bookkeeping(&self) -> BTreeSet<(&'a str, WriteName<'a>)> {
        let mut kinds_by_write = BTreeMap::<_, BTreeSet<Kind<'a>>>::new();
        let mut repeated = BTreeSet::new();
        for (kind, tallies) in &self.successes {
            for (name, count) in tallies.iter().flatten() {
                kinds_by_write.entry((kind.service, *name)).or_default().insert(*kind);
                if 1 < *count {
                    repeated.insert((kind.service, *name));
                }
            }
        }
        kinds_by_write.retain(|key @ (service, _), kinds| {
            let all_kinds = self.successes.keys().filter(|kind| kind.service == *service).count();
            let has_read = kinds.iter().any(|kind| kind.route.starts_with("GET "));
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
        let Some(kind) = self.kind_of(&self.observed.requests[position]) else { return false };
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
            !self.bookkeeping.contains(&(&*write.caller, name_of(write))) && !self.is_query(write)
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
        let examples = self.kind_of(request).and_then(|kind| self.examples.get(&kind));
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

    /// What a kind of request writes when it succeeds.
    ///
    /// An id without digits makes each request a kind of its own. So a kind that has never succeeded takes the writes of the kinds that
    /// differ from it in one and the same segment of the path.
    pub(super) fn usual_writes(&self, kind: Kind<'a>) -> UsualWrites<'_, 'a> {
        if let Some(tallies) = self.successes.get(&kind) {
            return UsualWrites { tallies: tallies.iter().collect(), id_segment: None };
        }
        // The method and the first segment are never ids.
        for place in 2..kind.route.split('/').count() {
            let pattern = mask_segment(kind.route, place);
            let siblings = self.successes.iter().filter(|(other, _)| {
                other.service == kind.service
                    && other.operation == kind.operation
                    && mask_segment(other.route, place) == pattern
            });
            let siblings = Vec::from_iter(siblings.map(|(_, tallies)| tallies));
            if 1 < siblings.len() {
                let tallies = siblings.into_iter().flatten().collect();
                return UsualWrites { tallies, id_segment: Some(place) };
            }
        }
        UsualWrites::default()
    }
}

/// Replaces one segment of a request's path with `#`.
pub(super) fn mask_segment(name: &str, place: usize) -> String {
    let segments =
        name.split('/').enumerate().map(|(index, segment)| if index == place { "#" } else { segment });
    Vec::from_iter(segments).join("/")
}
