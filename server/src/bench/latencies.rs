//! The latencies of a load, in a fixed amount of memory. A list of them would grow to a gigabyte in ten minutes, and its
//! growth would pause the clients.

use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// A latency keeps this number of bits after its highest one, so that it is rounded down by less than 1 %.
const PRECISION: u32 = 7;

/// The operations that have ended.
#[derive(Debug, Default)]
pub(super) struct Latencies {
    /// The number of operations for each rounded latency in microseconds.
    counts: BTreeMap<u64, usize>,
    last_end: Option<Instant>,
    longest_pause: Option<Duration>,
}

impl Latencies {
    /// Adds an operation, which ended after all earlier ones.
    pub(super) fn record(&mut self, begun: Instant, ended: Instant) {
        let micros = ((ended - begun).as_micros() as u64).max(1);
        let dropped = micros.ilog2().saturating_sub(PRECISION);
        *self.counts.entry(micros >> dropped << dropped).or_default() += 1;
        let pause = self.last_end.replace(ended).map(|before| ended - before);
        self.longest_pause = self.longest_pause.max(pause);
    }

    pub(super) fn count(&self) -> usize {
        self.counts.values().sum()
    }

    /// The latency that this percentage of the operations did not exceed; `None` without operations.
    pub(super) fn percentile(&self, percent: usize) -> Option<Duration> {
        let (rank, mut seen) = ((self.count() * percent).div_ceil(100), 0);
        self.counts.iter().find_map(|(micros, count)| {
            seen += count;
            (rank <= seen).then(|| Duration::from_micros(*micros))
        })
    }

    /// The longest time between the ends of two operations; `None` if there are fewer.
    pub(super) fn longest_pause(&self) -> Option<Duration> {
        self.longest_pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_rounded_down_and_pauses_are_exact() {
        let (mut latencies, begun) = (Latencies::default(), Instant::now());
        assert_eq!((latencies.percentile(50), latencies.longest_pause()), (None, None));
        (1..100)
            .chain([1_027])
            .for_each(|micros| latencies.record(begun, begun + Duration::from_micros(micros)));
        let found = [50, 99, 100].map(|percent| latencies.percentile(percent));
        assert_eq!(found, [50, 99, 1_024].map(Duration::from_micros).map(Some));
        assert_eq!(latencies.longest_pause(), Some(Duration::from_micros(928)));
    }
}
