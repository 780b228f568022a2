//! Computes how long a cluster may take to recover after the faults end, if its scenario doesn't say.

use super::{Action, Cluster, Distribution, Liveness, Scenario, Verdict};
use crate::base::time::Span;
use crate::scenarios::scalar::{MAX_SPAN, Ppm};

/// The number of consecutive message delays that is enough for several elections and the clients' last operations.
const HOPS: u64 = 100;

/// Each of a client's last operations may time out at several nodes.
const ATTEMPTS: u64 = 16;

/// The number of unusually late messages that may follow each other.
const LATE_MESSAGES: u64 = 4;

/// An upper bound for an ordinary step on a host that isn't slowed down.
const STEP: Span = Span::micros(10);

#[doc(hidden)]
impl Scenario {
    /// `liveness.within`, or else a time that follows from the scenario's timeouts and delays.
    pub fn time_to_recover(&self) -> Span {
        self.liveness.within.unwrap_or_else(|| {
            let elections = Liveness::USUAL_WITHIN
                .scaled(Cluster::default().election_timeout_max, self.slowest_election_timeout());
            let attempt = self.workload.as_ref().map_or(Span::ZERO, |workload| workload.attempt_timeout);
            let needs = [
                elections,
                self.slowest_hop() * HOPS,
                attempt * ATTEMPTS,
                self.longest_delay() * LATE_MESSAGES,
            ];
            needs.into_iter().fold(Liveness::USUAL_WITHIN, Span::max).min(MAX_SPAN)
        })
    }

    /// Sets `liveness.within` to a value that `change` derives from the present time to recover.
    pub fn change_time_to_recover(&mut self, change: impl FnOnce(Span) -> Span) {
        self.liveness.within = Some(change(self.time_to_recover()));
    }

    /// The usual upper bound on the time to deliver a message, handle it and sync its writes, once the faults have ended.
    pub fn slowest_hop(&self) -> Span {
        let latency = self.latencies().map(Distribution::usual_maximum).max().unwrap_or_default();
        let sync = self.syncs().map(Distribution::usual_maximum).max().unwrap_or_default();
        let slowdown = self.cpu.nodes.iter().map(|cpu| cpu.slowdown).fold(self.cpu.slowdown, u32::max);
        latency + sync + STEP * slowdown.into()
    }

    /// The longest election timeout, as the slowest clock measures it.
    fn slowest_election_timeout(&self) -> Span {
        const EXACT_RATE_PPM: u64 = Ppm::ONE.get() as u64;
        let slowest_drift = self.clocks.iter().map(|clock| clock.drift_ppm).fold(0, i64::min);
        let slowest_rate_ppm = EXACT_RATE_PPM.saturating_add_signed(slowest_drift).max(1);
        // `scaled` uses only the ratio of its arguments, so the rates can stand in for spans.
        self.cluster.election_timeout_max.scaled(Span(slowest_rate_ppm), Span(EXACT_RATE_PPM))
    }

    /// The longest time that a single message or sync may take after the faults have ended. A message that a fault has delayed
    /// may still be on its way then.
    fn longest_delay(&self) -> Span {
        let action_latencies = self.timeline.iter().filter_map(|event| match &event.action {
            Action::Latency(latency) => Some(latency),
            _ => None,
        });
        let rule_delays = self.rules.iter().filter_map(|rule| {
            let Verdict::Delay(delay) = rule.verdict else { return None };
            let last_arrival = rule.before.unwrap_or(self.duration).min(self.duration) + delay;
            Some(last_arrival - self.duration)
        });
        let drawn = self.latencies().chain(self.syncs()).chain(action_latencies).map(Distribution::maximum);
        drawn.chain(rule_delays).max().unwrap_or_default()
    }

    fn latencies(&self) -> impl Iterator<Item = &Distribution> {
        let link_latencies = self.network.links.iter().flat_map(|link| &link.latency);
        link_latencies.chain([&self.network.latency, &self.network.client_latency])
    }

    fn syncs(&self) -> impl Iterator<Item = &Distribution> {
        self.disk.nodes.iter().map(|disk| &disk.sync).chain([&self.disk.sync])
    }
}

impl Distribution {
    /// The upper bound, or for a distribution without one the 99th percentile.
    fn maximum(&self) -> Span {
        match *self {
            Self::Constant(span)
            | Self::Uniform { max: span, .. }
            | Self::LogNormal { p99: span, .. }
            | Self::HeavyTail { tail: span, .. } => span,
        }
    }

    /// Like `maximum`, but a heavy tail counts only in proportion to its probability.
    fn usual_maximum(&self) -> Span {
        match *self {
            Self::HeavyTail { max, tail, probability, .. } => {
                max + tail.scaled(Span(Ppm::ONE.get().into()), Span(probability.get().into()))
            }
            _ => self.maximum(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time_to_recover(fields: &str) -> Span {
        let text = format!(r#"{{"name": "x", "claim": "It recovers.", "duration": "10s", {fields}}}"#);
        serde_json::from_str::<Scenario>(&text).unwrap().time_to_recover()
    }

    #[test]
    fn the_default_follows_each_timeout_and_delay() {
        for (fields, seconds) in [
            (r#""workload": {}"#, 5),
            (r#""cluster": {"election_timeout_min": "30ms", "election_timeout_max": "60ms"}"#, 5),
            (r#""cluster": {"election_timeout_max": "6s"}"#, 100),
            (r#""clocks": [{"node": 2, "drift_ppm": -500000}]"#, 10),
            (r#""workload": {"attempt_timeout": "2s"}"#, 32),
            (r#""network": {"client_latency": {"constant": "998ms"}}"#, 100),
            (r#""network": {"links": [{"from": 1, "to": 2, "latency": {"constant": "98ms"}}]}"#, 10),
            (r#""disk": {"nodes": [{"node": 3, "sync": {"constant": "90ms"}}]}"#, 10),
            (r#""cpu": {"slowdown": 8800}"#, 10),
            (r#""timeline": [{"at": "1s", "do": {"latency": {"constant": "20s"}}}]"#, 80),
            (r#""rules": [{"before": "4s", "verdict": {"delay": "9s"}}]"#, 12),
        ] {
            assert_eq!(time_to_recover(fields), Span::seconds(seconds), "{fields}");
        }
    }

    #[test]
    fn a_written_time_is_exact() {
        let fields = r#""cluster": {"election_timeout_max": "6s"}, "liveness": {"within": "5s"}"#;
        assert_eq!(time_to_recover(fields), Span::seconds(5));
    }
}
