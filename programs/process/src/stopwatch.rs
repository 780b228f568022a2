//! Decides when a process has taken too long to answer, in a way that does not depend on the machine's load.

use super::usage::Usage;
use std::time::Duration;

/// The real time between two samples, unless the limit is very short or long.
const PERIOD: Duration = Duration::from_millis(100);
const PERIOD_MIN: Duration = Duration::from_millis(1);
const PERIOD_MAX: Duration = Duration::from_millis(500);

/// How many samples are taken before the limit is reached, as far as the bounds on the period allow.
const SAMPLES_MIN: u32 = 10;
const SAMPLES_MAX: u32 = 50;

#[derive(Clone, Copy)]
pub(super) struct TimeLimit {
    /// The limit. It applies to CPU time, and separately to the real time in which the process is idle.
    pub(super) time: Duration,
    /// Whether the process may also use all cores for that much real time, as a compiler does.
    pub(super) allows_all_cores: bool,
}

/// Which of the two limits was exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Timeout {
    Cpu,
    Idle,
}

/// The time that has passed since an input. CPU time before the first sample is not counted, so a fast step needs no
/// sample.
pub(super) struct Stopwatch {
    limit: TimeLimit,
    cpu_at_last_sample: Option<Duration>,
    cpu: Duration,
    idle: Duration,
    real: Duration,
}

impl Stopwatch {
    pub(super) fn new(limit: TimeLimit) -> Self {
        Self {
            limit,
            cpu_at_last_sample: None,
            cpu: Duration::ZERO,
            idle: Duration::ZERO,
            real: Duration::ZERO,
        }
    }

    /// The real time from one sample to the next.
    pub(super) fn period(&self) -> Duration {
        PERIOD
            .clamp(self.limit.time / SAMPLES_MAX, self.limit.time / SAMPLES_MIN)
            .clamp(PERIOD_MIN, PERIOD_MAX)
    }

    /// Adds a sample that was taken `elapsed` after the last one, and returns the limit that is now exceeded, if any.
    pub(super) fn add(&mut self, elapsed: Duration, usage: Usage) -> Option<Timeout> {
        let before = self.cpu_at_last_sample.replace(usage.cpu).unwrap_or(usage.cpu);
        let cpu = usage.cpu.saturating_sub(before);
        self.cpu += cpu;
        self.real += elapsed;
        if !usage.is_active {
            // A late sample says little about the time before it: the simulator was suspended, or had no core.
            self.idle += elapsed.min(2 * self.period()).saturating_sub(cpu);
        }
        let TimeLimit { time, allows_all_cores } = self.limit;
        let may_still_use_all_cores = allows_all_cores && self.real < time;
        if time <= self.cpu && !may_still_use_all_cores {
            Some(Timeout::Cpu)
        } else if time <= self.idle {
            Some(Timeout::Idle)
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number of the sample at which a limit of 1 s runs out, and why. Times are milliseconds per sample.
    fn end(real: u64, cpu: u64, is_active: bool, allows_all_cores: bool) -> Option<(u64, Timeout)> {
        let mut stopwatch = Stopwatch::new(TimeLimit { time: Duration::from_secs(1), allows_all_cores });
        (1..10_000).find_map(|number| {
            let usage =
                Usage { cpu: Duration::from_millis(7_000 + number * cpu), is_active, processes: Vec::new() };
            Some((number, stopwatch.add(Duration::from_millis(real), usage)?))
        })
    }

    #[test]
    fn a_busy_process_gets_the_same_cpu_time_under_any_load() {
        assert_eq!(end(100, 100, true, false), Some((11, Timeout::Cpu)));
        assert_eq!(end(100, 1, true, false), Some((1_001, Timeout::Cpu)));
        assert_eq!(end(100, 0, true, false), None, "it waits for a core");
    }

    #[test]
    fn a_process_that_does_next_to_nothing_gets_real_time() {
        assert_eq!(end(100, 0, false, false), Some((10, Timeout::Idle)));
        assert_eq!(end(100, 1, false, false), Some((11, Timeout::Idle)));
        assert_eq!(end(60_000, 0, false, false), Some((5, Timeout::Idle)), "one suspension is no hang");
    }

    #[test]
    fn only_a_start_may_use_all_cores_for_the_whole_time() {
        assert_eq!(end(100, 800, true, false), Some((3, Timeout::Cpu)));
        assert_eq!(end(100, 800, true, true), Some((10, Timeout::Cpu)));
    }
}
