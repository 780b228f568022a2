//! Measures how long each kind of fault was active, so that an excuse only names a fault that covered much of the run.
//!
//! A progress checker waits for a long quiet period after each fault. Even the shortest fault therefore makes many of the
//! checker's attempts fail, and counting failed attempts alone would blame that fault.

use super::{Grades, TransientFault};
use crate::base::excuse::{Attempts, Excuse};
use crate::base::time::{Span, Time};

/// The excuses that name a kind of fault.
const KINDS: [Excuse; 6] = [
    Excuse::HostDown,
    Excuse::FaultPoint,
    Excuse::SlowHost,
    Excuse::CutLink,
    Excuse::SlowLink,
    Excuse::LostMessages,
];

/// A period is significant if it covers at least a fifth of the run.
const SIGNIFICANT_SHARE_DIVISOR: u64 = 5;

/// The moments of one fault: its beginning and its end.
const MOMENTS_OF_ONE_FAULT: u64 = 2;

/// The faults of a run, anywhere in the cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct FaultTimes {
    /// The longest election timeout. A transient fault counts as active for this long after its end.
    timeout: Span,
    /// The active time of each kind of fault, in the order of [`KINDS`].
    kinds: [ActiveTime; KINDS.len()],
    /// The number of moments at which a fault began or ended. Moments within one timeout count as one.
    moments: u64,
    next_moment_counts_from: Time,
}

#[derive(Clone, Copy, Debug, Default)]
struct ActiveTime {
    /// How long the fault was active before `until`.
    total: Span,
    /// The end of the time that `total` covers, which may be in the future.
    until: Time,
    /// Since when the fault has been active on some host or link, or `None` if it is not active.
    active_since: Option<Time>,
}

impl ActiveTime {
    /// Counts the part of a period that is not counted yet.
    fn add(&mut self, from: Time, to: Time) {
        let from = from.max(self.until);
        let to = to.max(self.until);
        self.total = Span(self.total.0 + to.0.saturating_sub(from.0));
        self.until = to;
    }

    fn end(&mut self, at: Time) {
        if let Some(since) = self.active_since.take() {
            self.add(since, at);
        }
    }

    /// How long the fault was active up to `end`.
    fn total_until(mut self, end: Time) -> Span {
        self.end(end);
        let counted_beyond_end = self.until - end;
        self.total - counted_beyond_end
    }
}

impl FaultTimes {
    pub(crate) fn new(timeout: Span) -> Self {
        Self { timeout, ..Self::default() }
    }

    /// Records which kinds of fault are active from `at` on.
    pub(crate) fn on_change(&mut self, at: Time, grades: &Grades) {
        let of_hosts = grades.hosts.iter().filter_map(|(grade, _)| grade.excuse());
        let of_links = grades.links.iter().filter_map(|(grade, _)| grade.excuse());
        self.kinds.iter_mut().for_each(|kind| kind.end(at));
        // An idle link loses nothing, so each lost message is counted separately, as a transient fault.
        for excuse in of_hosts.chain(of_links).filter(|excuse| *excuse != Excuse::LostMessages) {
            self.kind(excuse).active_since = Some(at);
        }
        if Time::ZERO < at {
            self.count_moment(at);
        }
    }

    pub(crate) fn on_transient_fault(&mut self, transient_fault: TransientFault, at: Time, until: Time) {
        let end = until + self.timeout;
        let kind = self.kind(transient_fault.excuse());
        kind.add(kind.active_since.unwrap_or(at), end);
        self.count_moment(at);
    }

    /// Explains why all `attempts` failed in a run whose faults ended at `end`. Returns `Ok` if an attempt succeeded.
    pub(crate) fn reason(&self, attempts: &Attempts, end: Time) -> Result<(), Excuse> {
        let Err(excuse) = attempts.result() else { return Ok(()) };
        let is_significant = |span: Span| end.since_start() <= span * SIGNIFICANT_SHARE_DIVISOR;
        let is_justified = match place(excuse) {
            Some(place) => is_significant(self.kinds[place].total_until(end)),
            // These two excuses are vague, so they are given only if nothing below fits better.
            None => !matches!(excuse, Excuse::FrequentFaults | Excuse::ShortRun),
        };
        if is_justified {
            return Err(excuse);
        }
        let idle_time = end - (attempts.last_at + self.timeout);
        if is_significant(idle_time) {
            // A longer run would not help a checker that has long had nothing to check.
            Err(Excuse::NoOccasion)
        } else if excuse != Excuse::ShortRun && MOMENTS_OF_ONE_FAULT < self.moments {
            Err(Excuse::FrequentFaults)
        } else {
            Err(Excuse::ShortRun)
        }
    }

    fn count_moment(&mut self, at: Time) {
        if self.next_moment_counts_from <= at {
            self.moments += 1;
            self.next_moment_counts_from = at + self.timeout;
        }
    }

    fn kind(&mut self, excuse: Excuse) -> &mut ActiveTime {
        &mut self.kinds[place(excuse).expect("grades and mishaps are faults")]
    }
}

/// The position of an excuse in [`KINDS`], or `None` if it names no kind of fault.
fn place(excuse: Excuse) -> Option<usize> {
    KINDS.iter().position(|kind| *kind == excuse)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::health::HostGrade;

    /// The reason in a run of 1,000 ns, in which a node is down at these times, and the last attempt is made at `last_at`.
    fn reason(outages: &[(u64, u64)], last_at: u64) -> Excuse {
        let mut times = FaultTimes::new(Span(10));
        let mut attempts = Attempts::default();
        for (from, to) in outages {
            times.on_change(Time(*from), &Grades::healthy().with_host(2, HostGrade::Stopped));
            times.on_change(Time(*to), &Grades::healthy());
        }
        attempts.count(Time(last_at), Err(Excuse::HostDown));
        times.reason(&attempts, Time(1_000)).unwrap_err()
    }

    #[test]
    fn a_fault_is_named_only_if_it_has_lasted_for_a_fifth_of_the_run() {
        assert_eq!(reason(&[(400, 600)], 1_000), Excuse::HostDown);
        assert_eq!(reason(&[(100, 200), (500, 600)], 1_000), Excuse::HostDown);
        assert_eq!(reason(&[(400, 599)], 1_000), Excuse::ShortRun);
        assert_eq!(reason(&[(100, 101), (400, 401), (700, 701)], 1_000), Excuse::FrequentFaults);
        assert_eq!(reason(&[(400, 401)], 500), Excuse::NoOccasion);
    }
}
