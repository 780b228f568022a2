//! Records the latencies of a load in a histogram of fixed size. A plain list would grow to a gigabyte in ten minutes,
//! and its reallocations would pause the clients.

use hdrhistogram::Histogram;
use std::time::Duration;
use tokio::time::Instant;

/// The number of significant digits that the histogram keeps. A latency is rounded up by at most 0.1 %.
const PRECISION: u8 = 3;

/// The timing of the operations that have completed.
#[derive(Debug)]
pub(super) struct Latencies {
    micros: Histogram<u64>,
    last_end: Option<Instant>,
    longest_pause: Option<Duration>,
}

impl Default for Latencies {
    fn default() -> Self {
        let micros = Histogram::new(PRECISION).expect("the precision is valid");
        Self { micros, last_end: None, longest_pause: None }
    }
}

impl Latencies {
    /// Adds an operation, which ended after all earlier ones.
    pub(super) fn record(&mut self, begun: Instant, ended: Instant) {
        let micros = ((ended - begun).as_micros() as u64).max(1);
        self.micros.record(micros).expect("the histogram grows with its values");
        let pause = self.last_end.replace(ended).map(|before| ended - before);
        self.longest_pause = self.longest_pause.max(pause);
    }

    pub(super) fn count(&self) -> usize {
        self.micros.len() as usize
    }

    /// The latency that this percentage of the operations did not exceed; `None` without operations.
    pub(super) fn percentile(&self, percent: usize) -> Option<Duration> {
        let micros = self.micros.value_at_percentile(percent as f64);
        (!self.micros.is_empty()).then_some(Duration::from_micros(micros))
    }

    /// The longest gap between two consecutive completions, or `None` with fewer than two operations.
    pub(super) fn longest_pause(&self) -> Option<Duration> {
        self.longest_pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_rounded_up_and_pauses_are_exact() {
        let mut latencies = Latencies::default();
        let begun = Instant::now();
        assert_eq!((latencies.percentile(50), latencies.longest_pause()), (None, None));
        (1..100)
            .chain([4_097])
            .for_each(|micros| latencies.record(begun, begun + Duration::from_micros(micros)));
        let found = [50, 99, 100].map(|percent| latencies.percentile(percent));
        assert_eq!(found, [50, 99, 4_099].map(Duration::from_micros).map(Some));
        assert_eq!(latencies.longest_pause(), Some(Duration::from_micros(3_998)));
    }
}
