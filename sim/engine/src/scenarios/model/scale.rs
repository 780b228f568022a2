//! Makes a whole scenario slower or faster, by scaling all its times by one factor.

use super::{Cpus, Distribution, Field, Predicate, Scenario, Verdict};
use crate::base::time::Span;
use crate::scenarios::scalar::MAX_SPAN;

impl Span {
    /// Multiplies this span by `to / from`, rounding up. The result is capped at the length of the longest run.
    pub(crate) fn scaled(self, from: Self, to: Self) -> Self {
        let exact = (u128::from(self.0) * u128::from(to.0)).div_ceil(u128::from(from.0));
        Self(exact.min(MAX_SPAN.0.into()) as u64)
    }
}

#[doc(hidden)]
impl Scenario {
    /// Scales all times, so that the shortest election timeout becomes this one.
    pub(crate) fn scale_to(&mut self, timeout: Span) {
        let before = self.cluster.election_timeout_min;
        self.spans().into_iter().for_each(|span| *span = span.scaled(before, timeout));
        if timeout < before {
            // CPU costs are not scaled, so they could be too slow for the shorter timeouts.
            self.cpu = Cpus::default();
        }
    }

    /// Every time in the scenario, including the bounds of its distributions.
    fn spans(&mut self) -> Vec<&mut Span> {
        let Self { cluster, network, disk, .. } = self;
        let mut spans = vec![&mut self.duration, &mut cluster.heartbeat_interval];
        spans.extend(&mut self.liveness.within);
        spans.extend([&mut cluster.election_timeout_min, &mut cluster.election_timeout_max]);
        spans.extend(self.shared_start.as_mut().map(|start| &mut start.until));
        let mut random = vec![&mut network.latency, &mut network.client_latency, &mut disk.sync];
        random.extend(network.links.iter_mut().flat_map(|link| &mut link.latency));
        random.extend(disk.nodes.iter_mut().map(|disk| &mut disk.sync));
        random.extend(self.nemesis.iter_mut().flat_map(|fault| [&mut fault.every, &mut fault.duration]));
        if let Some(workload) = &mut self.workload {
            random.push(&mut workload.think_time);
            spans.extend([
                &mut workload.attempt_timeout,
                &mut workload.operation_timeout,
                &mut workload.start,
            ]);
            spans.extend(&mut workload.stop);
        }
        for event in &mut self.timeline {
            spans.push(&mut event.at);
            for (_, field) in event.action.fields() {
                match field {
                    Field::Span(span) => spans.push(span),
                    Field::Wait(wait) => spans.push(&mut wait.within),
                    Field::Distribution(time) => random.push(time),
                    _ => {}
                }
            }
        }
        for rule in &mut self.rules {
            spans.extend(rule.after.iter_mut().chain(&mut rule.before));
            if let Verdict::Delay(span) | Verdict::Duplicate(span) = &mut rule.verdict {
                spans.push(span);
            }
        }
        spans.extend(
            self.fault_points.iter_mut().flat_map(|rule| rule.after.iter_mut().chain(&mut rule.before)),
        );
        for expectation in &mut self.expect {
            spans.extend(&mut expectation.at);
            if let Predicate::AnsweredWithin(span) | Predicate::LeaderlessAtMost(span) = &mut expectation.that
            {
                spans.push(span);
            }
        }
        for distribution in random {
            match distribution {
                Distribution::Constant(span) => spans.push(span),
                Distribution::Uniform { min, max } => spans.extend([min, max]),
                Distribution::LogNormal { median, p99 } => spans.extend([median, p99]),
                Distribution::HeavyTail { min, max, tail, .. } => spans.extend([min, max, tail]),
            }
        }
        spans
    }
}
