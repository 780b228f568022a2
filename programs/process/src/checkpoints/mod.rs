//! Saves the steps that a run has in common with earlier ones, if the hosts of its server can be copied.
//!
//! The process of a host is a function of its inputs. While these are the same as in an earlier run, the outputs come from a
//! [`Cache`], and the host has no process. At the first new input, it gets a copy of the last process that was parked on its way,
//! or else a new one, and that gets the inputs since. So the cache changes no run.

mod cache;

use super::child::Child;
use super::host_traps::Moment;
pub(super) use cache::Cache;
use cache::{Position, Step};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_wire::blocks::without_blocks;
use std::sync::Arc;
use std::time::Duration;

/// Steps that take less time are cheaper to repeat than to save.
const SAVED_TIME_MIN: Duration = Duration::from_millis(20);

/// The most checkpoints that are parked while one host repeats its steps.
const CHECKPOINTS_PER_REPETITION: u32 = 4;

/// The hosts of one program in one run.
pub(super) struct CachedRun {
    cache: Arc<Cache>,
    hosts: SortedMap<NodeId, CachedHost>,
    /// The seed of a shared start for which other runs wait.
    awaited_start: Option<u64>,
    has_shared_start: bool,
    has_ended_start: bool,
    /// Whether a process has failed to repeat its steps. Nothing in such a run counts.
    pub(super) has_diverged: bool,
}

struct CachedHost {
    seed: u32,
    position: Position,
    /// The steps that were taken without a process, each with the position after it.
    skipped: Vec<(String, Arc<Step>, Position)>,
    step_began: Moment,
}

impl CachedRun {
    /// `None` if the cache is not in use. It waits while the first run with this shared start makes its checkpoints.
    pub(super) fn begin(cache: &Arc<Cache>, shared_start: Option<u64>) -> Option<Self> {
        cache.is_in_use().then(|| Self {
            cache: Arc::clone(cache),
            hosts: SortedMap::new(),
            awaited_start: shared_start.filter(|seed| cache.claim_start(*seed)),
            has_shared_start: shared_start.is_some(),
            has_ended_start: false,
            has_diverged: false,
        })
    }

    pub(super) fn is_in_shared_start(&self) -> bool {
        self.has_shared_start && !self.has_ended_start
    }

    pub(super) fn start_host(&mut self, host: NodeId, seed: u32) {
        let (position, skipped, step_began) = (Position::START, Vec::new(), Moment::now());
        self.hosts.insert(host, CachedHost { seed, position, skipped, step_began });
    }

    /// The output of a host without a process, if it is known.
    pub(super) fn recall(&mut self, host: NodeId, input: &str) -> Option<Arc<Step>> {
        let host = self.hosts.get_mut(&host)?;
        let position = host.position.after(input);
        let step = self.cache.step_to(position)?;
        host.position = position;
        host.skipped.push((input.to_owned(), Arc::clone(&step), position));
        Some(step)
    }

    /// A process that has had all inputs of the host so far. `start` makes a new one from a seed.
    pub(super) fn resume(
        &mut self,
        host: NodeId,
        start: impl FnOnce(u32) -> Result<Child, Violation>,
    ) -> Result<Child, Violation> {
        let host = self.hosts.get_mut(&host).expect("the first input of a host is `start`");
        let skipped = std::mem::take(&mut host.skipped);
        let copy_after = |count: usize| Some((self.cache.copy_at(skipped[count - 1].2)?, count));
        let (mut child, done) = match (1..=skipped.len()).rev().find_map(copy_after) {
            Some(copy) => copy,
            None => (start(host.seed)?, 0),
        };
        // Two runs have come this way, so more will probably follow, and leave it at any step.
        let total: Duration = skipped[done..].iter().map(|(_, step, _)| step.time).sum();
        let (period, mut unsaved) = (SAVED_TIME_MIN.max(total / CHECKPOINTS_PER_REPETITION), Duration::ZERO);
        for (input, step, position) in &skipped[done..] {
            if !child
                .exchange(input)
                .is_ok_and(|output| without_blocks(&output) == without_blocks(&step.output))
            {
                self.has_diverged = true;
                self.cache.stop_using();
                return Err(Violation::new(
                    Property::ProcessProtocol,
                    "the process did not repeat its steps".to_owned(),
                ));
            }
            unsaved += step.time;
            if period <= unsaved || *position == host.position && SAVED_TIME_MIN <= unsaved {
                self.cache.park(*position, &mut child);
                unsaved = Duration::ZERO;
            }
        }
        child.pipes.take_stderr();
        Ok(child)
    }

    /// Must come right before the process of a host gets an input.
    pub(super) fn begin_step(&mut self, host: NodeId) {
        self.hosts.get_mut(&host).expect("it has a process").step_began = Moment::now();
    }

    pub(super) fn end_step(&mut self, host: NodeId, input: &str, output: &str) {
        let is_shared = self.is_in_shared_start();
        let host = self.hosts.get_mut(&host).expect("it has a process");
        host.position = host.position.after(input);
        // The real machine may be the cause of these.
        if !output.contains("\"unsupported\":") && !output.contains("\"internal_error\":") {
            self.cache.add_step(
                host.position,
                Step { output: output.to_owned(), time: host.step_began.elapsed() },
                is_shared,
            );
        }
    }

    /// Parks a copy of each process, because other runs will go on from here.
    pub(super) fn end_shared_start(&mut self, children: &mut SortedMap<Option<NodeId>, Child>) {
        if !std::mem::replace(&mut self.has_ended_start, true) {
            for (id, host) in self.hosts.iter() {
                if let Some(child) = children.get_mut(&Some(*id)) {
                    self.cache.park(host.position, child);
                }
            }
            self.release_start();
        }
    }

    fn release_start(&mut self) {
        if let Some(seed) = self.awaited_start.take() {
            self.cache.release_start(seed);
        }
    }
}

impl Drop for CachedRun {
    fn drop(&mut self) {
        self.release_start();
        self.cache.end_run();
    }
}
