//! Divides the cores among the sweeps that run at the same time.
//!
//! The test harness already runs one test per core. If each sweep used all cores too, the runs in progress and their memory would
//! grow with the square of that number.

use std::num::NonZeroUsize;
use std::sync::{Mutex, MutexGuard};
use std::thread::available_parallelism;

/// The threads that a sweep asks for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Jobs {
    /// Exactly this many threads, whatever other sweeps are doing.
    Own(NonZeroUsize),
    /// A fair share of this many threads.
    Shared(NonZeroUsize),
}

impl Jobs {
    /// A share of `cores`, which defaults to all of the machine's cores.
    pub(super) fn shared(cores: Option<NonZeroUsize>) -> Self {
        Self::Shared(cores.or_else(|| available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN))
    }

    pub(super) fn most(self) -> NonZeroUsize {
        let (Self::Own(jobs) | Self::Shared(jobs)) = self;
        jobs
    }
}

/// What the running sweeps have asked for.
#[derive(Default)]
pub(super) struct Demand {
    own_jobs: u128,
    sharing_sweeps: usize,
}

pub(super) static DEMAND_OF_PROCESS: Mutex<Demand> = Mutex::new(Demand { own_jobs: 0, sharing_sweeps: 0 });

/// A running sweep's part of the demand, until it is dropped.
pub(super) struct Claim<'a> {
    demand: &'a Mutex<Demand>,
    jobs: Jobs,
}

impl<'a> Claim<'a> {
    pub(super) fn new(demand: &'a Mutex<Demand>, jobs: Jobs) -> Self {
        let claim = Self { demand, jobs };
        match jobs {
            Jobs::Own(jobs) => claim.demand().own_jobs += jobs.get() as u128,
            Jobs::Shared(_) => claim.demand().sharing_sweeps += 1,
        }
        claim
    }

    /// The threads that the sweep may use at the moment. It always gets one, so no test waits for another.
    pub(super) fn cores(&self) -> NonZeroUsize {
        let Jobs::Shared(cores) = self.jobs else { return self.jobs.most() };
        let demand = self.demand();
        let free = (cores.get() as u128).saturating_sub(demand.own_jobs) as usize;
        NonZeroUsize::new(free.div_ceil(demand.sharing_sweeps)).unwrap_or(NonZeroUsize::MIN)
    }

    fn demand(&self) -> MutexGuard<'a, Demand> {
        self.demand.lock().expect("nothing panics with the lock")
    }
}

impl Drop for Claim<'_> {
    fn drop(&mut self) {
        match self.jobs {
            Jobs::Own(jobs) => self.demand().own_jobs -= jobs.get() as u128,
            Jobs::Shared(_) => self.demand().sharing_sweeps -= 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sweep_gets_the_cores_that_the_others_leave() {
        let demand = Mutex::default();
        let claim = |jobs: fn(NonZeroUsize) -> Jobs, count| {
            Claim::new(&demand, jobs(NonZeroUsize::new(count).unwrap()))
        };
        let sweep = claim(Jobs::Shared, 8);
        assert_eq!(sweep.cores().get(), 8);
        let second = claim(Jobs::Shared, 8);
        assert_eq!(sweep.cores().get(), 4);
        let with_own = claim(Jobs::Own, 3);
        assert_eq!([&sweep, &with_own].map(|claim| claim.cores().get()), [3, 3]);
        let greedy = claim(Jobs::Own, 20);
        assert_eq!([&sweep, &greedy].map(|claim| claim.cores().get()), [1, 20]);
        drop((second, with_own, greedy));
        assert_eq!(sweep.cores().get(), 8);
    }
}
