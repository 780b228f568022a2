//! Tells the checkers what faults have left of the environment.

use super::{Judge, Situation, Stop};
use crate::base::capabilities::Feature;
use crate::base::declaration::Declaration;
use crate::base::observation::{Environment, Fact, HostFacts};
use crate::base::time::{Span, Time};
use crate::checking::{Observation, Patience, ProgressSettings, Reliability};
use crate::engine::host::Host;
use crate::interface::replica::{Replica, Work};
use crate::scenario::Scenario;
use crate::scenario::model::Clock;
use crate::scenario::scalar::Ppm;
use seaworthy_core::types::NodeId;

/// How long a cluster may take to elect a leader and to answer a request if nothing disturbs it: ten and four of the
/// longest election timeouts. Nodes measure them by their own clocks.
pub(crate) fn patience(scenario: &Scenario) -> Patience {
    let slowest = scenario.clocks.iter().map(|clock| clock.drift_ppm).min().unwrap_or(0).min(0);
    let rate = 1_000_000_u64.saturating_add_signed(slowest);
    let timeouts = |count| Span(count * scenario.cluster.election_timeout_max.0 / rate * 1_000_000);
    Patience { election: timeouts(10), answer: timeouts(4) }
}

/// What the checkers of progress may expect of a system in a scenario.
pub(super) fn progress_settings(scenario: &Scenario, declaration: &Declaration) -> ProgressSettings {
    let (cluster, system) = (&scenario.cluster, &declaration.capabilities);
    let fastest = scenario.clocks.iter().map(|clock| clock.drift_ppm).max().unwrap_or(0).max(0);
    let by_fastest_clock =
        |span: Span| Span(span.0 / 1_000_000_u64.saturating_add_signed(fastest) * 1_000_000);
    // A client has one operation at a time, but may send it twice, and repeat it.
    let reads = 4 * scenario.workload.as_ref().map_or(0, |workload| workload.clients).max(4);
    ProgressSettings {
        timeout: Span(patience(scenario).answer.0 / 4),
        shortest_timeout: by_fastest_clock(cluster.election_timeout_min),
        timeout_spread: by_fastest_clock(Span(
            cluster.election_timeout_max.0 - cluster.election_timeout_min.0,
        )),
        pre_vote: cluster.pre_vote && system.has(Feature::PreVote),
        followers_read: system.has(Feature::FollowerReads) && reads <= cluster.max_pending_reads,
        chunk_bytes: cluster.max_chunk_bytes.into(),
        quorums: declaration.design.quorums,
    }
}

impl<R: Replica> Judge<R> {
    /// Notes a fault, a repair or an instruction of an operator that may be the reason for a change of leader.
    pub(crate) fn disturb(&mut self, now: Time) {
        (self.environment_changed, self.disturbed_at) = (true, now);
    }

    /// Notes a fault or a repair that is no such reason.
    pub(crate) fn note_change(&mut self) {
        self.environment_changed = true;
    }

    #[inline(never)]
    pub(super) fn report_environment(&mut self, run: &Situation<'_, R>) -> Result<(), Stop> {
        self.find_faults(run, run.now);
        if self.checkers.is_none() {
            return Ok(());
        }
        let (environment, reliability) = run.environment(self.disturbed_at);
        self.observe(Observation::Reliability { at: run.now, reliability: &reliability })?;
        self.observe(Observation::Fact(&Fact::EnvironmentChanged { at: run.now, environment: &environment }))
    }
}

impl<R: Replica> Situation<'_, R> {
    fn environment(&self, disturbed_at: Time) -> (Environment, Reliability) {
        let timeout = self.scenario.cluster.election_timeout_min;
        // An election takes four messages and two syncs, which must end well before the next election timeout.
        let (latency, sync) = (Span(timeout.0 / 8), Span(timeout.0 / 5));
        let now = self.now;
        let senders = |which: &dyn Fn(NodeId) -> bool| {
            self.hosts.iter().map(|from| from.id).filter(|from| which(*from)).map(bit).sum()
        };
        let has_usable_links = !self.network.has_rule_that_stops_messages(now);
        let host = |host: &Host<R>| HostFacts {
            responds: host.replica.is_some() && !host.paused,
            disk_works: host.disk.sync.usual_longest() <= sync && !self.is_held_up_by_disk(host),
            hears: senders(&|from| {
                has_usable_links
                    && !self.is_held_up_by_disk(host)
                    && self.network.is_usable_without_rules(now, from, host.id, latency)
            }),
            hears_eventually: senders(&|from| !self.network.is_blocked(now, from, host.id)),
        };
        let environment = Environment {
            hosts: self.hosts.iter().map(host).collect(),
            undisturbed_since: self.is_undisturbed().then_some(disturbed_at),
        };
        let reliability = self.reliability(&environment, latency);
        (environment, reliability)
    }

    /// The hosts and links that never fail in this environment. Messages usually take at most `latency` on such a link.
    fn reliability(&self, environment: &Environment, latency: Span) -> Reliability {
        let timeout = self.scenario.cluster.election_timeout_min;
        let mut reliability = Reliability::default();
        for (host, facts) in self.hosts.iter().zip(&environment.hosts) {
            let is_reliable = facts.disk_works
                && host.disk.sync.longest().0 <= timeout.0 / 2
                && self.is_fast(host)
                && !self.effects.fault_points.can_fire_again(host.id, self.now)
                && host.cpu.state_duration(ProgressSettings::LARGE_STATE) <= timeout;
            let mut hears = bit(host.id);
            if facts.responds {
                reliability.responding |= bit(host.id);
            }
            if facts.responds && is_reliable {
                reliability.hosts |= bit(host.id);
                reliability.sync = reliability.sync.max(host.disk.sync.usual_longest());
                for from in self
                    .hosts
                    .iter()
                    .map(|from| from.id)
                    .filter(|from| *from != host.id && facts.hears & bit(*from) != 0)
                {
                    match self.network.latency_and_loss(from, host.id, latency) {
                        Some((usual, Ppm::ZERO)) => {
                            hears |= bit(from);
                            reliability.latency = reliability.latency.max(usual);
                        }
                        Some(_) => reliability.lossy_links.push((from, host.id)),
                        None => {}
                    }
                }
            }
            reliability.hears.push(hears);
        }
        reliability
    }

    /// A host that takes longer for a hundred steps than a heartbeat interval is too slow for this cluster.
    pub(super) fn is_fast(&self, host: &Host<R>) -> bool {
        100 * host.cpu.duration(Work::default()).0 <= self.scenario.cluster.heartbeat_interval.0
            && !self.is_held_up_by_disk(host)
    }

    /// Whether a message may wait too long behind the blocking syncs of a node: one for each client, and a few more.
    fn is_held_up_by_disk(&self, host: &Host<R>) -> bool {
        if !self.declaration.design.blocking_sync {
            return false;
        }
        let syncs = 4 + u64::from(self.scenario.workload.as_ref().map_or(0, |workload| workload.clients));
        let (sync, timeout) = (&host.disk.sync, self.scenario.cluster.election_timeout_min.0);
        timeout / 5 < sync.longest().0.max(sync.usual_longest().0.saturating_mul(syncs))
    }

    /// Whether no leader has a reason to lose its leadership. Slow disks are none: neither a leader nor its followers
    /// need a disk to hear each other, unless their syncs block.
    fn is_undisturbed(&self) -> bool {
        let cluster = &self.scenario.cluster;
        // A heartbeat arrives before the shortest election timeout has passed, also if the clock of the follower runs 10 %
        // fast and that of the leader 10 % slow.
        let time = cluster.election_timeout_min.0 * 9 / 11;
        let limit = Span(time.saturating_sub(cluster.heartbeat_interval.0) / 2);
        let works = |host: &Host<R>| {
            host.replica.is_some() && !host.paused && !host.is_unusable() && self.is_fast(host)
        };
        let drifts_little = |clock: &Clock| clock.drift_ppm.abs() <= 100_000;
        self.operators_are_idle
            && self.hosts.iter().all(works)
            && self.scenario.clocks.iter().all(drifts_little)
            && self.network.is_undisturbed(self.now, limit)
    }
}

fn bit(node: NodeId) -> u32 {
    1 << (node.get() - 1)
}
