//! Finds the requests that failed after some, but not all, of the writes that the same kind of request makes when it succeeds.

use super::protocols::Outcome;
use super::protocols::plain_text::Answer;
use super::{End, Request, Requests, Write};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_terms::HostId;
use std::collections::{BTreeMap, BTreeSet};

/// At the end of a run, an open request counts as failed if nothing was sent or received for it for this long.
const STUCK: Span = Span::seconds(30);

/// With fewer kinds of requests, a write that they all make may well be their purpose.
const KINDS_FOR_BOOKKEEPING: usize = 3;

/// The service that receives a write, and the label of the write.
type WriteName<'a> = (&'a str, &'a str);

/// How often a request has made each write.
type Tally<'a> = BTreeMap<WriteName<'a>, u32>;

/// A service, and a kind of request that it handles.
type Kind<'a> = (&'a str, &'a str);

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct HalfDone {
    pub(crate) host: HostId,
    pub(crate) service: String,
    pub(crate) kind: String,
    pub(crate) began_at: Time,
    pub(crate) failure: Failure,
    pub(crate) made: Vec<WriteCount>,
    /// The writes whose outcome is unknown.
    pub(crate) possible: Vec<WriteCount>,
    pub(crate) missing: Vec<WriteCount>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    ErrorReply,
    NoReply,
    ServiceEnded,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct WriteCount {
    pub(crate) callee: String,
    pub(crate) label: String,
    pub(crate) count: u32,
}

/// The writes of a run, sorted by their requests.
struct Comparison<'a> {
    all: &'a Requests,
    /// For each request, the numbers of its writes.
    writes: Vec<Vec<usize>>,
    /// The numbers of the writes that services have made for no request.
    background: Vec<usize>,
    /// What the requests of each kind write when they succeed.
    successes: BTreeMap<Kind<'a>, BTreeSet<Tally<'a>>>,
    /// For each service, the writes that it makes for any request.
    bookkeeping: BTreeSet<(&'a str, WriteName<'a>)>,
}

impl Requests {
    /// Compares the failed requests with the successful ones, and counts what cannot be compared.
    pub(crate) fn half_done(&mut self, now: Time) -> Vec<HalfDone> {
        let comparison = &Comparison::new(self);
        let mut found = Vec::new();
        let mut counts = self.counts.clone();
        for (position, request) in self.requests.iter().enumerate() {
            let has_written = || !comparison.tally(position, Outcome::Done).is_empty();
            match (kind_of(request), failure_of(request, now)) {
                (None, _) if has_written() => {
                    counts.note_unreadable(format!("requests to {}", request.service))
                }
                (Some(kind), Some(failure)) if has_written() => {
                    match comparison.judge(position, kind, failure) {
                        Ok(half_done) => found.extend(half_done),
                        Err(NoComparison) => counts.note_uncompared(kind),
                    }
                }
                _ => {}
            }
        }
        let first = self.writes_of_setup.unwrap_or(usize::MAX);
        for write in comparison.writes_of_jobs(first) {
            counts.note_background_writes(&write.caller);
        }
        self.counts = counts;
        found
    }
}

/// No request of the same kind has succeeded with the writes of a failed one.
struct NoComparison;

impl<'a> Comparison<'a> {
    fn new(all: &'a Requests) -> Self {
        let mut writes = vec![Vec::new(); all.requests.len()];
        let mut background = Vec::new();
        for (number, write) in all.writes.iter().enumerate().filter(|(_, write)| !write.caller.is_empty()) {
            match write.owner {
                Some(owner) => writes[owner.request].push(number),
                None => background.extend((write.outcome == Outcome::Done).then_some(number)),
            }
        }
        let mut comparison =
            Self { all, writes, background, successes: BTreeMap::new(), bookkeeping: BTreeSet::new() };
        // The second pass leaves out the bookkeeping that the first one has shown.
        comparison.learn_usual_writes();
        comparison.bookkeeping = comparison.find_bookkeeping();
        comparison.learn_usual_writes();
        comparison
    }

    fn learn_usual_writes(&mut self) {
        self.successes.clear();
        for (position, request) in self.all.requests.iter().enumerate() {
            // A request that makes no call, such as a health check, must not hide what all the others have in common.
            let is_typical = request.broken_after.is_none() && !request.calls.is_empty();
            let has_succeeded = matches!(request.end, Some((End::Answered(Answer::Success), _)));
            if let Some(kind) = kind_of(request).filter(|_| is_typical && has_succeeded) {
                let tally = self.tally(position, Outcome::Done);
                self.successes.entry(kind).or_default().insert(tally);
            }
        }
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

    /// The writes from number `first` on that show a service to have background jobs.
    ///
    /// A fault can separate a call from its request, for example when a stalled thread goes on. A write therefore doesn't count
    /// if the service is known to make it for a request.
    fn writes_of_jobs(&self, first: usize) -> Vec<&'a Write> {
        let mut unclaimed = self.background.clone();
        let mut of_requests = BTreeSet::new();
        for (position, numbers) in self.writes.iter().enumerate() {
            for number in numbers {
                let write = &self.all.writes[*number];
                if self.end_of(position) <= *number {
                    unclaimed.push(*number);
                } else if write.owner.is_some_and(|owner| !owner.is_guess) {
                    of_requests.insert((&*write.caller, name_of(write)));
                }
            }
        }
        let writes =
            unclaimed.into_iter().filter(|number| first <= *number).map(|number| &self.all.writes[number]);
        writes.filter(|write| !of_requests.contains(&(&*write.caller, name_of(write)))).collect()
    }

    /// The writes from this number on are no part of a request, because its successful reply has not waited for them.
    fn end_of(&self, position: usize) -> usize {
        match self.all.requests[position].end {
            Some((End::Answered(Answer::Success), writes)) => writes,
            _ => usize::MAX,
        }
    }

    /// The writes of a request with their numbers.
    fn writes_of(&self, position: usize) -> impl Iterator<Item = (usize, &'a Write)> + Clone {
        let all = self.all;
        let end = self.end_of(position);
        let numbers = self.writes[position].iter().filter(move |number| **number < end);
        let writes = numbers.map(move |number| (*number, &all.writes[*number]));
        writes.filter(|(_, write)| !self.bookkeeping.contains(&(&*write.caller, name_of(write))))
    }

    fn tally(&self, position: usize, outcome: Outcome) -> Tally<'a> {
        let mut tally = Tally::new();
        for (_, write) in self.writes_of(position).filter(|(_, write)| write.outcome == outcome) {
            *tally.entry(name_of(write)).or_default() += 1;
        }
        tally
    }

    /// The name of a kind of request, and what it writes when it succeeds.
    ///
    /// An id without digits makes each request a kind of its own. So a kind that has never succeeded takes the writes of the kinds that
    /// differ from it in one and the same segment of the path.
    fn usual_writes(&self, (service, kind): Kind<'a>) -> (String, Vec<&Tally<'a>>) {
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

    fn judge(
        &self,
        position: usize,
        kind: Kind<'a>,
        failure: Failure,
    ) -> Result<Option<HalfDone>, NoComparison> {
        let request = &self.all.requests[position];
        let made = self.tally(position, Outcome::Done);
        let possible = self.tally(position, Outcome::Possible);
        let (pattern, usual) = self.usual_writes(kind);
        if self.compensates(position, &usual) {
            return Ok(None);
        }
        let lacking = |usual: &Tally<'a>| {
            let count_in = |tally: &Tally<'a>, name| tally.get(name).copied().unwrap_or(0);
            let rest = usual.iter().map(|(name, count)| {
                (*name, count.saturating_sub(count_in(&made, name) + count_in(&possible, name)))
            });
            Tally::from_iter(rest.filter(|(_, count)| 0 < *count))
        };
        let usual = usual.into_iter();
        let mut candidates = Vec::from_iter(
            usual.filter(|usual| made.keys().all(|name| usual.contains_key(name))).map(lacking),
        );
        // A write that was lost on its way shows that the request meant to do more, even if others succeed without it.
        let lost = self.tally(position, Outcome::Sent);
        let explains_loss = |missing: &Tally<'a>| lost.keys().any(|name| missing.contains_key(name));
        if candidates.iter().any(explains_loss) {
            candidates.retain(explains_loss);
        }
        let missing = candidates.into_iter().min_by_key(|it| it.values().sum::<u32>()).ok_or(NoComparison)?;
        if missing.is_empty() || self.is_retried(position, &missing) || self.is_repaired(position, &missing) {
            return Ok(None);
        }
        Ok(Some(HalfDone {
            host: request.host,
            service: kind.0.to_owned(),
            kind: pattern,
            began_at: request.began_at,
            failure,
            made: counts_of(made),
            possible: counts_of(possible),
            missing: counts_of(missing),
        }))
    }

    /// Whether a request, after one of its calls failed, has changed the same data again or has made an unusual write.
    fn compensates(&self, position: usize, usual: &[&Tally<'a>]) -> bool {
        let Some(broken_after) = self.all.requests[position].broken_after else { return false };
        let made = self.writes_of(position).filter(|(_, write)| write.outcome == Outcome::Done);
        let earlier = made.clone().filter(|(number, _)| *number < broken_after);
        made.filter(|(number, _)| broken_after <= *number).any(|(_, later)| {
            earlier.clone().any(|(_, write)| has_same_object(write, later))
                || !usual.iter().any(|tally| tally.contains_key(&name_of(later)))
        })
    }

    /// Whether the client has repeated a request, which has then made the missing writes without doubling the others.
    fn is_retried(&self, position: usize, missing: &Tally<'a>) -> bool {
        let failed = &self.all.requests[position];
        let later = self.all.requests.iter().enumerate().skip(position + 1);
        let mut retries = later
            .take_while(|(_, it)| it.round == failed.round)
            .filter(|(_, it)| it.content == failed.content && it.service == failed.service);
        retries.any(|(retry, _)| {
            let made = self.tally(retry, Outcome::Done);
            let is_doubled = |write: &Write| {
                let is_repeated = made.get(&name_of(write)) > missing.get(&name_of(write));
                write.outcome == Outcome::Done && !write.change.is_repeatable && is_repeated
            };
            missing.keys().all(|name| made.contains_key(name))
                && !self.writes_of(position).any(|(_, write)| is_doubled(write))
        })
    }

    /// Whether background work has later made the missing writes, or has changed the request's data in a way that it never did before.
    fn is_repaired(&self, position: usize, missing: &Tally<'a>) -> bool {
        let made = self.writes_of(position).filter(|(_, write)| write.outcome == Outcome::Done);
        let Some((last, _)) = made.clone().last() else { return false };
        let (before, after) = self.background.split_at(self.background.partition_point(|it| *it < last));
        let has = |numbers: &[usize], name| numbers.iter().any(|it| name_of(&self.all.writes[*it]) == name);
        let is_cleanup = |later: &'a Write| {
            made.clone().any(|(_, write)| has_same_object(write, later)) && !has(before, name_of(later))
        };
        missing.keys().all(|name| has(after, *name))
            || after.iter().any(|it| is_cleanup(&self.all.writes[*it]))
    }
}

fn kind_of(request: &Request) -> Option<Kind<'_>> {
    Some((&request.service, request.kind.as_deref()?))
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

fn name_of(write: &Write) -> WriteName<'_> {
    (&write.callee, &write.change.label)
}

fn has_same_object(one: &Write, other: &Write) -> bool {
    one.callee == other.callee && one.change.object == other.change.object
}

fn counts_of(tally: Tally<'_>) -> Vec<WriteCount> {
    let count_of = |((callee, label), count): (WriteName<'_>, u32)| WriteCount {
        callee: callee.to_owned(),
        label: label.to_owned(),
        count,
    };
    tally.into_iter().map(count_of).collect()
}
