//! Derives lengths of time from the server's measured speed, and lets time pass between the other parts.

use super::ScenarioBuilder;
use super::outages::{SLOW_DISK, SLOW_LINKS};
use seaworthy_engine::base::time::Span;
use seaworthy_search::generators::language::draw::whole_micros;

/// A fraction of an election is the shortest election timeout divided by one of these, each with its weight.
const ELECTION_DIVISOR_WEIGHTS: [(u64, u32); 3] = [(3, 2), (8, 2), (25, 1)];
/// A moment lasts at most this many updates, each choice with its weight.
const MOMENT_UPDATES_WEIGHTS: [(u64, u32); 2] = [(2, 3), (16, 1)];

/// With a shorter election timeout, a run would be over before its clients have had many answers.
const ELECTION_TIMEOUT_MIN: Span = Span::millis(300);

/// The time of an update is taken to be at least this, and so short that this many fit into an election timeout.
const UPDATE_MIN: Span = Span::millis(5);
const UPDATES_PER_TIMEOUT_MIN: u64 = 16;
/// How many updates fit into an election timeout if the survey has not timed any.
const DEFAULT_UPDATES_PER_TIMEOUT: u64 = 80;

/// Long enough to outlast the retries of a typical client library, whose timeouts are a few seconds.
const LONG_OUTAGE_MIN: Span = Span::seconds(6);

/// Long enough to outlast the 30 s default of many leases and timeouts.
pub(crate) const BEYOND_LEASES: Span = Span::seconds(35);

impl ScenarioBuilder<'_> {
    /// This many of the longest election timeouts.
    pub(crate) fn election_timeouts(&self, count: u64) -> Span {
        self.scenario.cluster.election_timeout_max.max(ELECTION_TIMEOUT_MIN) * count
    }

    /// The time that `count` consecutive updates take.
    pub(crate) fn time_for_updates(&self, count: u64) -> Span {
        let timeout = self.election_timeouts(1);
        let measured = self.survey.calibration.update.unwrap_or(timeout / DEFAULT_UPDATES_PER_TIMEOUT);
        whole_micros(measured.clamp(UPDATE_MIN, timeout / UPDATES_PER_TIMEOUT_MIN)) * count
    }

    /// The most time that a packet takes on slow links. A healthy cluster still keeps its leader.
    pub(crate) fn slow_packet_time(&self) -> Span {
        whole_micros((self.scenario.cluster.election_timeout_min / 12).min(self.time_to_elect() / 4))
    }

    /// Draws a time so short that no node notices a missing leader.
    pub(crate) fn any_fraction_of_election(&mut self) -> Span {
        let part = self.draw.of(&ELECTION_DIVISOR_WEIGHTS);
        whole_micros(self.scenario.cluster.election_timeout_min / part).max(Span::millis(1))
    }

    /// The time that the other nodes need to notice a missing leader, elect another, and answer clients.
    pub(crate) fn time_to_elect(&self) -> Span {
        let failover = self.survey.calibration.failover.unwrap_or_default();
        whole_micros(match self.is_leaderless() {
            true => self.time_for_updates(8).max(failover * 2),
            false => self.election_timeouts(1).max(failover) * 5 / 4,
        })
    }

    /// Whether the cluster seems to have no leader: no node says that it leads, and the others go on at once without the
    /// busiest one.
    pub(crate) fn is_leaderless(&self) -> bool {
        let is_quick = |failover: Span| failover * 3 < self.scenario.cluster.election_timeout_min;
        !self.survey.start.has_leader && self.survey.calibration.failover.is_some_and(is_quick)
    }

    /// The time that nodes need to start and answer, even if all of them were down.
    pub(crate) fn time_to_return(&self) -> Span {
        let calibration = &self.survey.calibration;
        let (start, election) = match self.scenario.cluster.nodes {
            1 => (calibration.restart.max(calibration.recovery), self.time_for_updates(8)),
            _ => (calibration.restart, self.time_to_elect()),
        };
        whole_micros(start * 3 / 2 + election)
    }

    /// The least time for which an outage counts as long.
    pub(crate) fn long_outage_min(&self) -> Span {
        self.election_timeouts(2).max(LONG_OUTAGE_MIN)
    }

    /// Draws a time from `min` to `max`. It is in whole milliseconds, so that scenarios are easier to read.
    pub(crate) fn any_span(&mut self, min: Span, max: Span) -> Span {
        Span::millis(self.draw.between(min.0, max.0) / 1_000_000)
    }

    /// Draws a time from `min`, which must not be zero, to `max`. All orders of magnitude are equally likely.
    pub(crate) fn span_of_any_magnitude(&mut self, min: Span, max: Span) -> Span {
        let doublings = self.draw.below((max.0 / min.0).max(2).ilog2().into());
        let least = min * (1 << doublings);
        // The last order of magnitude reaches up to `max`.
        let most = if max < least * 4 { max.max(least) } else { least * 2 };
        whole_micros(Span(self.draw.between(least.0, most.0)))
    }

    /// Lets a gap pass, in whole microseconds.
    pub(crate) fn wait(&mut self, gap: Span) {
        self.schedule.wait(Span::micros(gap.0 / 1_000));
    }

    pub(crate) fn wait_between(&mut self, min: Span, max: Span) {
        let gap = self.any_span(min, max);
        self.wait(gap);
    }

    /// Writes parts that begin at `time`, and then returns to the current time.
    pub(crate) fn starting_at(&mut self, time: Span, parts: impl FnOnce(&mut Self)) {
        let now = std::mem::replace(&mut self.schedule.now, time);
        parts(self);
        self.schedule.now = now;
    }

    /// The time of one update, with the links and disks as they are.
    pub(crate) fn current_update_time(&self) -> Span {
        let if_in_force =
            |outage, time| if self.nodes_with(&[outage]).is_empty() { Span::ZERO } else { time };
        self.time_for_updates(1)
            + if_in_force(&SLOW_LINKS, self.slow_packet_time() * 3)
            + if_in_force(&SLOW_DISK, self.time_for_updates(4))
    }

    /// Draws a short time, between that of one packet and that of a few updates.
    pub(crate) fn any_brief_time(&mut self) -> Span {
        let update = self.current_update_time();
        let most = self.draw.of(&MOMENT_UPDATES_WEIGHTS);
        self.span_of_any_magnitude(update / 8, update * most)
    }

    /// Draws the length of an outage that exceeds most timeouts. The time to recover grows by as much, because TCP and
    /// clients back off for about as long as an outage has lasted.
    pub(crate) fn any_long_outage_length(&mut self) -> Span {
        let length = self.span_of_any_magnitude(self.long_outage_min(), self.long_outage_min() * 8);
        self.scenario.change_time_to_recover(|time| time + length);
        length
    }

    /// The time in which a node starts, and the others hear of it.
    pub(crate) fn time_to_rejoin(&self) -> Span {
        let heartbeat =
            if self.is_leaderless() { Span::ZERO } else { self.scenario.cluster.heartbeat_interval };
        self.survey.calibration.restart + heartbeat + self.current_update_time() * 2
    }

    /// Draws a time close to what the cluster needs to carry on without a node.
    pub(crate) fn any_failover_time(&mut self) -> Span {
        let time = if self.has_peers() { self.time_to_elect() } else { self.time_to_return() };
        self.any_span(time * 2 / 3, time * 4 / 3) + self.current_update_time() * 2
    }
}
