//! Sorts the writes of a run by their requests, and learns what each kind of request writes when it succeeds.

use super::{Tally, WriteName, name_of, tally_of};
use crate::requests::protocols::plain_text::Answer;
use crate::requests::protocols::{Nature, Outcome};
use crate::requests::{End, REPAIR_TIME, Request, Requests, Write};
use seaworthy_printed::log_template::is_among;
use std::collections::{BTreeMap, BTreeSet};

/// With fewer kinds of requests, a write that they all make may well be their purpose.
const KINDS_FOR_BOOKKEEPING: usize = 3;

/// A key, a table or a file with one of these words in its name only measures the application.
const METRIC_WORDS: &str = "metric metrics stats statistics heartbeat heartbeats";

/// A write with one of these words in its label only records that a client was there.
const VISIT_WORDS: &str = "session sessions last rate ratelimit";

/// A table or a key with one of these words in its name notes each call, even one that is recognized as a repetition.
const AUDIT_WORDS: &str = "log logs audit";

/// The most services through which a call is followed.
const CALL_DEPTH_MAX: u32 = 8;

/// A service, and a kind of request that it handles.
pub(super) type Kind<'a> = (&'a str, &'a str);

/// A store, and a table or the pattern of a key or a file.
type Object<'a> = (&'a str, &'a str);

pub(super) struct Comparison<'a> {
    pub(super) all: &'a Requests,
    /// For each request, the numbers of its writes.
    writes: Vec<Vec<usize>>,
    /// The numbers of the writes that services have made for no request, or after its successful reply, in order.
    pub(super) background: Vec<usize>,
    /// The requests of each kind that have succeeded without any trouble.
    examples: BTreeMap<Kind<'a>, Vec<usize>>,
    /// What those have written.
    successes: BTreeMap<Kind<'a>, BTreeSet<Tally<'a>>>,
    /// For each service, the writes that it makes for any request.
    bookkeeping: BTreeSet<(&'a str, WriteName<'a>)>,
    /// The files and keys that reading requests fill, such as caches and access logs.
    filled_by_reads: BTreeSet<Object<'a>>,
    /// The patterns of the files that are logs.
    logs: BTreeSet<&'a str>,
    /// The services that store something for requests, other than in an audit log.
    keepers_of_data: BTreeSet<&'a str>,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(all: &'a Requests) -> Self {
        let mut comparison = Self {
            all,
            writes: vec![Vec::new(); all.requests.len()],
            background: Vec::new(),
            examples: BTreeMap::new(),
            successes: BTreeMap::new(),
            bookkeeping: BTreeSet::new(),
            filled_by_reads: filled_by_reads(all),
            logs: logs(all),
            keepers_of_data: keepers_of_data(all),
        };
        comparison.sort_writes();
        for (position, request) in all.requests.iter().enumerate() {
            // A request that does nothing, such as a health check, must not hide what all the others have in common.
            let does_something = !request.calls.is_empty() || !comparison.writes[position].is_empty();
            let is_typical = request.broken_after.is_none()
                && request.absent.is_empty()
                && does_something
                && has_succeeded(request);
            if let Some(kind) = kind_of(request).filter(|_| is_typical) {
                comparison.examples.entry(kind).or_default().push(position);
            }
        }
        // The second pass leaves out the bookkeeping that the first one has shown.
        comparison.learn_usual_writes();
        comparison.bookkeeping = comparison.find_bookkeeping();
        comparison.learn_usual_writes();
        comparison
    }

    fn sort_writes(&mut self) {
        let all = self.all;
        let writes =
            all.writes.iter().enumerate().filter(|(_, it)| !it.caller.is_empty() && self.matters(it));
        let writes = Vec::from_iter(writes);
        let is_for_request = |(number, write): (usize, &Write)| {
            write.owner.is_some_and(|owner| match &all.requests[owner.request] {
                Request { end: Some((End::Answered(Answer::Success), end)), .. } if *end <= number => false,
                request => !(owner.is_guess && request.is_read),
            })
        };
        // A timer may continue a request or a job, so a write that jobs make without faults is taken for a job's.
        let calm = all.end_of_setup()..all.end_of_calm();
        let of_jobs = writes.iter().filter(|it| calm.contains(&it.0) && !is_for_request(**it));
        let of_jobs = BTreeSet::from_iter(of_jobs.map(|(_, write)| (&write.caller, name_of(write))));
        for (number, write) in writes {
            let is_of_job = || of_jobs.contains(&(&write.caller, name_of(write)));
            match write
                .owner
                .filter(|owner| is_for_request((number, write)) && !(owner.is_guess && is_of_job()))
            {
                Some(owner) => self.writes[owner.request].push(number),
                None => self.background.push(number),
            }
        }
    }

    /// Logs, metrics and caches hold no data of the application, and a key that soon expires needs no removal.
    pub(super) fn matters(&self, write: &Write) -> bool {
        let object = &write.change.object;
        if write.outcome == Outcome::Superseded || has_word(object, METRIC_WORDS) {
            return false;
        }
        if write.is_to_own_disk() {
            return !self.logs.contains(&**object)
                && !self.filled_by_reads.contains(&(&*write.callee, &**object));
        }
        let lifetime = || self.all.lifetimes.get(&(write.callee.clone(), object.clone())).copied();
        !matches!(write.change.nature, Nature::Removal | Nature::Unknown)
            || lifetime().is_none_or(|it| REPAIR_TIME < it)
    }

    /// Whether a write does no harm without the rest of its request: it notes a visit, adds a file that nothing refers to,
    /// overwrites one of two copies, or empties a cache.
    pub(super) fn is_harmless_alone(&self, write: &Write) -> bool {
        let store = &write.callee;
        let object = &write.change.object;
        match write.change.nature {
            Nature::NewFile => true,
            Nature::Repeatable | Nature::Rewrite if self.has_second_copy(write) => true,
            Nature::Repeatable | Nature::Rewrite | Nature::Cumulative => {
                has_word(&write.change.label, VISIT_WORDS)
            }
            Nature::Call => write.handled_by.is_some_and(|position| {
                // A service that stores only JSON keeps records, which count without any reference to them.
                let mut changes = self.writes_of(position).map(|(_, it)| &it.change);
                changes.clone().all(|it| it.nature == Nature::NewFile)
                    && changes.any(|it| !it.object.ends_with(".json"))
            }),
            Nature::Removal => {
                self.filled_by_reads.contains(&(&**store, &**object))
                    || self.all.lifetimes.contains_key(&(store.clone(), object.clone()))
            }
            _ => false,
        }
    }

    /// Whether its service also overwrites a file whose name differs only in its extension, as `state.a` does from `state.b`.
    fn has_second_copy(&self, write: &Write) -> bool {
        let Some((stem, _)) = write.change.object.split_once('.') else { return false };
        let is_copy = |other: &Write| {
            other.callee == write.callee
                && other.change.object != write.change.object
                && other.change.object.split_once('.').is_some_and(|(other_stem, _)| other_stem == stem)
                && other.is_kept()
                && matches!(other.change.nature, Nature::Repeatable | Nature::Rewrite)
        };
        write.is_to_own_disk() && !stem.ends_with(['*', '/']) && self.all.writes.iter().any(is_copy)
    }

    fn learn_usual_writes(&mut self) {
        let tallies = |positions: &Vec<usize>| {
            positions.iter().map(|it| self.tally(*it, &[Outcome::Done, Outcome::Possible])).collect()
        };
        self.successes = self.examples.iter().map(|(kind, positions)| (*kind, tallies(positions))).collect();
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

    pub(super) fn is_in_background(&self, number: usize) -> bool {
        self.background.binary_search(&number).is_ok()
    }

    /// A hash of an HTTP request that has arrived, which its repetitions share.
    pub(super) fn content_of(&self, call: &Write) -> Option<u64> {
        call.handled_by.map(|position| self.all.requests[position].content)
    }

    /// The writes of a request with their numbers.
    pub(super) fn writes_of(&self, position: usize) -> impl Iterator<Item = (usize, &'a Write)> + Clone {
        let all = self.all;
        let writes = self.writes[position].iter().map(move |number| (*number, &all.writes[*number]));
        writes.filter(|(_, write)| !self.bookkeeping.contains(&(&*write.caller, name_of(write))))
    }

    /// The writes of a request that have one of these outcomes.
    pub(super) fn tally(&self, position: usize, outcomes: &[Outcome]) -> Tally<'a> {
        let writes = self.writes_of(position).map(|(_, write)| write);
        tally_of(writes.filter(|write| outcomes.contains(&self.outcome_of(write))))
    }

    /// A call that has failed has done nothing if its callee always stores something for it, and has not even tried.
    fn outcome_of(&self, write: &Write) -> Outcome {
        let Some(position) = write.handled_by.filter(|_| write.outcome == Outcome::Possible) else {
            return write.outcome;
        };
        let request = &self.all.requests[position];
        let examples = kind_of(request).and_then(|kind| self.examples.get(&kind));
        let has_tried = |position: &usize| {
            self.writes[*position]
                .iter()
                .any(|it| !matches!(self.all.writes[*it].outcome, Outcome::Sent | Outcome::Refused))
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
                let request = it.owner.map(|owner| &self.all.requests[owner.request]);
                it.change.nature == Nature::NewFile && request.is_some_and(|it| !has_succeeded(it))
            };
            let is_kept = |it: &&Write| it.is_kept() && !is_abandoned(it);
            let is_data = |it: &Write| !is_to_audit_log(it) || !self.keepers_of_data.contains(&*it.caller);
            let shows = |it: &&Write| it.change.nature.accumulates() && is_data(it);
            traces.extend(level.iter().copied().filter(is_kept).filter(shows));
            let calls = level.iter().filter_map(|it| it.handled_by);
            level = calls.flat_map(|position| self.writes_of(position).map(|(_, write)| write)).collect();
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

/// A file that is named like a log holds data if its service syncs it, or stores nothing anywhere else.
fn logs(all: &Requests) -> BTreeSet<&str> {
    let candidates = &all.files.logs;
    let of_tests = all.writes.get(all.end_of_setup()..).unwrap_or_default();
    let is_elsewhere = |it: &&Write| {
        it.is_kept() && it.change.nature != Nature::Take && !candidates.contains_key(&it.change.object)
    };
    let storing = BTreeSet::from_iter(of_tests.iter().filter(is_elsewhere).map(|write| &write.caller));
    let is_log = |write: &&Write| {
        candidates
            .get(&write.change.object)
            .is_some_and(|log| !log.is_synced && (log.is_certain || storing.contains(&write.caller)))
    };
    all.writes.iter().filter(is_log).map(|write| write.change.object.as_str()).collect()
}

fn is_to_audit_log(write: &Write) -> bool {
    has_word(&write.change.object, AUDIT_WORDS)
}

fn keepers_of_data(all: &Requests) -> BTreeSet<&str> {
    let of_requests =
        all.writes.iter().filter(|it| it.owner.is_some() && it.is_kept() && !is_to_audit_log(it));
    of_requests.map(|write| &*write.caller).collect()
}

/// A worker's write can coincide with one read, so it takes two.
fn filled_by_reads(all: &Requests) -> BTreeSet<Object<'_>> {
    let mut readers = BTreeMap::<Object<'_>, BTreeSet<usize>>::new();
    for write in &all.writes {
        if let Some(owner) =
            write.owner.filter(|owner| !owner.is_guess && all.requests[owner.request].is_read)
        {
            readers.entry((&write.callee, &write.change.object)).or_default().insert(owner.request);
        }
    }
    readers.into_iter().filter(|(_, requests)| 1 < requests.len()).map(|(object, _)| object).collect()
}

fn has_word(name: &str, words: &str) -> bool {
    name.split(|it: char| !it.is_alphabetic()).any(|word| is_among(word, words))
}

pub(super) fn kind_of(request: &Request) -> Option<Kind<'_>> {
    Some((&request.service, request.kind.as_deref()?))
}

pub(super) fn has_succeeded(request: &Request) -> bool {
    matches!(request.end, Some((End::Answered(Answer::Success), _)))
}
