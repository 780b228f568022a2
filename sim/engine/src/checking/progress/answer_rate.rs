//! The rate of answers returns once the faults have ended. A cluster that stays slow for good answers every request in time
//! for all other checkers.
//!
//! The checker compares two **periods** in which no lasting or transient fault touches any host or link. The first is the earliest with
//! enough writes. The second begins a while after a fault has ended. It is a violation if the cluster answers less than half as
//! many writes per second in the second. Clients may just ask less often, and another leader may have slower links. So the mean
//! write, and at least a quarter of all, must also wait much longer than before, and longer than latencies and syncs explain.

use super::ProgressSettings;
use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::Health;
use crate::base::property::{Property, Violation};
use crate::base::time::{Span, Time};
use crate::checking::ClientRequest;
use seaworthy_core::types::Token;

/// The election timeouts that a cluster gets to recover, and the length of the second period.
const PERIOD_TIMEOUTS: u64 = 10;

/// The fewest writes in a period.
const PERIOD_WRITES_MIN: u64 = 10;

/// How many times as long a slow write waits as the mean one before.
const SLOWDOWN: u64 = 4;

/// A write may wait for this many round trips, besides one for each client, without being slow.
const EXTRA_ROUND_TRIPS: u64 = 2;

/// A wait is never slow if this many of them fit into the shortest election timeout.
const SHORT_WAITS_PER_TIMEOUT: u64 = 8;

#[derive(Clone, Debug)]
pub(crate) struct AnswerRate {
    settings: ProgressSettings,
    /// The writes without a reply, at most one per client.
    open: Vec<ClientRequest>,
    /// The first period, once a fault has ended it.
    before: Option<Period>,
    current: Option<Period>,
    /// When a lasting or transient fault last began or ended anywhere.
    changed_at: Time,
    /// No period can begin before this time.
    next_attempt: Time,
    pub(super) attempts: Attempts,
}

/// The time from one answered write to another.
#[derive(Clone, Copy, Debug)]
struct Period {
    began: Time,
    ended: Time,
    /// The writes after the first, and the sum of their waits.
    writes: u64,
    total_wait_nanos: u64,
    /// The longest wait that is not slow, and the number of longer ones.
    slow_after: Span,
    slow_writes: u64,
    round_trip: Span,
}

impl Period {
    fn length(&self) -> Span {
        self.ended - self.began
    }

    fn mean_wait(&self) -> Span {
        Span(self.total_wait_nanos / self.writes)
    }

    fn is_much_slower_than(&self, before: &Self) -> bool {
        // Compare the writes per second without dividing.
        let nanos = |period: &Self| u128::from(period.length().0);
        let rate_has_halved =
            2 * u128::from(self.writes) * nanos(before) < u128::from(before.writes) * nanos(self);
        let mean_is_slow = self.slow_after < self.mean_wait();
        let quarter_is_slow = self.writes / 4 <= self.slow_writes;
        rate_has_halved && mean_is_slow && quarter_is_slow
    }

    fn describe(&self) -> String {
        format!("{} writes in {}, each after {} on average", self.writes, self.length(), self.mean_wait())
    }
}

impl AnswerRate {
    pub(crate) fn new(settings: ProgressSettings) -> Self {
        Self {
            settings,
            open: Vec::new(),
            before: None,
            current: None,
            changed_at: Time::ZERO,
            next_attempt: Time::ZERO,
            attempts: Attempts::default(),
        }
    }

    /// A fault has begun or ended, or there was a transient fault.
    pub(crate) fn on_change(&mut self, at: Time, excuse: Excuse) {
        if self.current.is_some() {
            self.attempts.count(at, Err(excuse));
        }
        self.before = self.before.or(self.current.filter(|period| PERIOD_WRITES_MIN <= period.writes));
        self.current = None;
        self.changed_at = self.changed_at.max(at);
    }

    pub(crate) fn on_request(&mut self, request: ClientRequest) {
        if request.is_write && self.next_attempt <= request.at {
            self.open.retain(|open| open.client != request.client);
            self.open.push(request);
        }
    }

    /// A node has carried out a request.
    pub(crate) fn on_answer(&mut self, at: Time, token: Token, health: &Health) -> Result<(), Violation> {
        let Some(place) = self.open.iter().position(|open| open.token == token) else { return Ok(()) };
        let wait = at - self.open.swap_remove(place).at;
        let Some(period) = &mut self.current else {
            if self.next_attempt <= at {
                self.begin_period(at, health);
            }
            return Ok(());
        };
        period.ended = at;
        period.writes += 1;
        period.total_wait_nanos += wait.0;
        period.slow_writes += u64::from(period.slow_after < wait);
        let is_complete = PERIOD_WRITES_MIN <= period.writes
            && period.began + self.settings.timeouts(PERIOD_TIMEOUTS) <= at;
        let Some(before) = self.before else { return Ok(()) };
        if !is_complete {
            return Ok(());
        }
        let after = self.current.take().expect("it is complete");
        self.attempts.count(at, Ok(()));
        if !after.is_much_slower_than(&before) {
            return Ok(());
        }
        let before = before.describe();
        let after = after.describe();
        let detail = format!(
            "no fault has touched a host or link for {}, but the cluster has answered only {after}; before the faults it \
             answered {before}",
            at - self.changed_at,
        );
        Err(Violation::new(Property::ANSWER_RATE, detail))
    }

    /// Begins a period if all hosts and links are steady, and no slower than in the first period. Otherwise it tries again later.
    fn begin_period(&mut self, at: Time, health: &Health) {
        let recovery =
            if self.before.is_some() { self.settings.timeouts(PERIOD_TIMEOUTS) } else { Span::ZERO };
        let round_trip = health.is_steady_for(health.nodes(), recovery, at).and_then(|()| {
            let round_trip = health.round_trip(health.nodes());
            let is_comparable = self.before.is_none_or(|before| round_trip <= before.round_trip);
            if is_comparable { Ok(round_trip) } else { Err(Excuse::Settings) }
        });
        let Ok(round_trip) = round_trip else {
            self.attempts.count(at, round_trip.map(drop));
            self.next_attempt = at + self.settings.timeout;
            return;
        };
        // Each write may wait for a round trip of every other client.
        let explained = round_trip.0.saturating_mul(u64::from(self.settings.clients) + EXTRA_ROUND_TRIPS);
        let usual = self.before.map_or(0, |before| SLOWDOWN * before.mean_wait().0);
        let short = self.settings.shortest_timeout.0 / SHORT_WAITS_PER_TIMEOUT;
        let slow_after = Span(explained.max(usual).max(short));
        self.current = Some(Period {
            began: at,
            ended: at,
            writes: 0,
            total_wait_nanos: 0,
            slow_after,
            slow_writes: 0,
            round_trip,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::health::{Grades, HostGrade};
    use crate::base::history::ClientId;
    use crate::checking::tests::progress::SETTINGS;
    use seaworthy_core::types::{NodeId, SessionId};

    /// Before a fault, a write comes every 10 ns and waits for 4. Afterwards it comes and waits as given. The result is whether
    /// the cluster is accused, or why it is not judged.
    fn is_accused(interval: u64, wait: u64, after: &Grades, end: u64) -> Result<bool, Excuse> {
        let mut checker = AnswerRate::new(SETTINGS);
        let mut health = Health::new(3);
        let down = Grades::healthy().with_host(2, HostGrade::Stopped);
        let mut is_accused = false;
        for (grades, times, interval, wait) in
            [(&Grades::healthy(), 0..200, 10, 4), (&down, 200..300, 10, 4), (after, 300..end, interval, wait)]
        {
            health.regrade(Time(times.start), grades);
            checker.on_change(Time(times.start), Excuse::FrequentFaults);
            for at in times.step_by(interval as usize) {
                let node = NodeId::new(1);
                let token = Token(at);
                let client = ClientId(1);
                checker.on_request(ClientRequest {
                    step: 0,
                    at: Time(at),
                    node,
                    token,
                    client,
                    id: (SessionId(1), at),
                    is_write: true,
                });
                is_accused |= checker.on_answer(Time(at + wait), token, &health).is_err();
            }
        }
        checker.attempts.result().map(|()| is_accused)
    }

    #[test]
    fn a_cluster_is_accused_only_if_its_answers_are_both_rarer_and_slower() {
        let healthy = &Grades::healthy();
        assert_eq!(is_accused(30, 20, healthy, 3_000), Ok(true));
        assert_eq!(is_accused(30, 4, healthy, 3_000), Ok(false), "the clients ask less often");
        assert_eq!(is_accused(19, 18, healthy, 3_000), Ok(false), "it is more than half as fast");
        assert_eq!(is_accused(30, 20, healthy, 2_200), Err(Excuse::HostDown));
        assert_eq!(
            is_accused(30, 20, &Grades::healthy().with_host(3, HostGrade::SlowDisk), 3_000),
            Err(Excuse::SlowHost)
        );
    }
}
