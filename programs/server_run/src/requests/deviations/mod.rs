//! Finds requests and jobs whose writes differ from those that they always make without faults.
//!
//! `usual` learns the writes of each kind of request from the requests that succeed, and `of_requests` compares the others with them.
//! `of_jobs` does the same for the writes that follow a request's reply, such as those of a worker. Names only tell writes apart: no
//! rule depends on what a table, a key, a file or a path is called.

mod usual;
mod harmless;
mod harmless_alone;
mod of_requests;
mod repairs;
mod of_jobs;
mod balance;

use super::protocols::plain_text::Answer;
use super::{End, Request, Requests, Write};
use seaworthy_engine::base::time::Time;
use seaworthy_shared_types::HostId;
use seaworthy_shared_types::server_counts::ExchangeCounts;
use std::collections::BTreeMap;
use usual::Comparison;

/// The store that receives a write, and the label of the write.
type WriteName<'a> = (&'a str, &'a str);

/// How often each write was made.
type Tally<'a> = BTreeMap<WriteName<'a>, u32>;

/// A request or a job that has left out, repeated or lost some of its usual writes.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Deviation {
    /// The node and the service that did the work.
    pub(crate) host: HostId,
    pub(crate) service: String,
    /// The kind of the request, or the label of the write that starts the job.
    pub(crate) work: String,
    pub(crate) began_at: Time,
    pub(crate) effect: Effect,
    /// The writes that the effect is about.
    pub(crate) writes: Vec<WriteCount>,
    pub(crate) setback: Option<Setback>,
}

/// What a fault has done to the work.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Setback {
    /// The service has sent a write, or the command that commits it, and that has never reached the store.
    Lost { command: String, store: String },
    /// The service has gone down. `after` is its last write before that.
    WentDown { at: Time, after: Option<String> },
}

/// The result of comparing a run so far.
pub(crate) struct Findings {
    pub(crate) deviations: Vec<Deviation>,
    /// The run's counts, together with what could not be compared.
    pub(crate) counts: ExchangeCounts,
    /// Whether a write has counted as a repair, although a longer wait may show that it is only periodic work.
    pub(crate) has_doubtful_repair: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// A request has failed without the writes, after it had `made` others. Whether it made the `possible` ones is unknown.
    HalfDone { failure: Failure, made: Vec<WriteCount>, possible: Vec<WriteCount> },
    /// A request has succeeded without the writes.
    Missing,
    /// A request has repeated a call, and the writes have taken effect more often than usual.
    Doubled,
    /// A request has succeeded, and a power loss has then destroyed the writes.
    Destroyed { at: Time, store: HostId },
    /// A job has never made the writes.
    UnfinishedJob,
    /// A job has made the writes more often than usual.
    RepeatedJob,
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

impl Requests {
    /// Compares all work so far with the work without faults. `wait_began_at` is when the wait for repairs began. Jobs are reported only
    /// after such a wait, because they may still be under way before it.
    pub(crate) fn compare(&mut self, now: Time, wait_began_at: Option<Time>) -> Findings {
        self.refine_key_patterns();
        let comparison = Comparison::new(self);
        let mut counts = self.counts.clone();
        let mut repairs = repairs::Repairs::new(&comparison, wait_began_at.unwrap_or(now)..now);
        let mut deviations = comparison.of_requests(now, &mut repairs, &mut counts);
        // Compare the jobs even if they aren't reported yet, because that also fills in `counts`.
        let of_jobs = comparison.of_jobs(&mut counts);
        if wait_began_at.is_some() {
            deviations.extend(of_jobs);
        }
        Findings { deviations, counts, has_doubtful_repair: repairs.is_doubtful }
    }
}

fn name_of(write: &Write) -> WriteName<'_> {
    (&write.callee, &write.change.label)
}

fn has_succeeded(request: &Request) -> bool {
    matches!(request.end, Some((End::Answered(Answer::Success), _)))
}

fn has_same_object(one: &Write, other: &Write) -> bool {
    one.callee == other.callee && one.change.object == other.change.object
}

fn tally_of<'a>(writes: impl IntoIterator<Item = &'a Write>) -> Tally<'a> {
    let mut tally = Tally::new();
    for write in writes {
        *tally.entry(name_of(write)).or_default() += 1;
    }
    tally
}

fn counts_of(tally: Tally<'_>) -> Vec<WriteCount> {
    let count_of = |((callee, label), count): (WriteName<'_>, u32)| WriteCount {
        callee: callee.to_owned(),
        label: label.to_owned(),
        count,
    };
    tally.into_iter().map(count_of).collect()
}
