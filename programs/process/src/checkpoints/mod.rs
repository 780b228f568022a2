//! Skips the steps that a run has in common with earlier runs, for a server whose host processes can be copied.
//!
//! A host's process is a function of its inputs. As long as these match an earlier run, the outputs come from a
//! [`Cache`], and the host has no process at all. At the first new input, the host gets a copy of the last process that
//! was parked along its way, or else a fresh one, and the inputs since then are replayed to it. The cache therefore
//! never changes a run.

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

/// How many checkpoints are parked, at most, while one host replays its steps.
const CHECKPOINTS_PER_REPETITION: u32 = 4;

/// The hosts of one program in one run.
pub(super) struct CachedRun {
    cache: Arc<Cache>,
    hosts: SortedMap<NodeId, CachedHost>,
    /// The seed of the shared start that this run has claimed, and that other runs wait for.
    claimed_start: Option<u64>,
    has_shared_start: bool,
    has_ended_start: bool,
    /// Whether a process has failed to repeat its steps. Nothing in such a run counts.
    pub(super) has_diverged: bool,
}

struct CachedHost {
    seed: u32,
    position: Position,
    skipped: Vec<SkippedStep>,
    step_began: Moment,
}

/// A step that was taken from the cache, without a process.
struct SkippedStep {
    input: String,
    step: Arc<Step>,
    /// The position after the step.
    position: Position,
}

impl CachedRun {
    /// Begins a run, or returns `None` if the cache is off. If another run is the first with this shared start, this
    /// waits for its checkpoints.
    pub(super) fn begin(cache: &Arc<Cache>, shared_start: Option<u64>) -> Option<Self> {
        if !cache.is_in_use() {
            return None;
        }
        let claimed_start = match shared_start {
            Some(seed) if cache.claim_start(seed) => Some(seed),
            _ => None,
        };
        Some(Self {
            cache: Arc::clone(cache),
            hosts: SortedMap::new(),
            claimed_start,
            has_shared_start: shared_start.is_some(),
            has_ended_start: false,
            has_diverged: false,
        })
    }

    pub(super) fn is_in_shared_start(&self) -> bool {
        self.has_shared_start && !self.has_ended_start
    }

    pub(super) fn start_host(&mut self, host: NodeId, seed: u32) {
        let position = Position::START;
        let skipped = Vec::new();
        let step_began = Moment::now();
        self.hosts.insert(host, CachedHost { seed, position, skipped, step_began });
    }

    /// Looks up the output for a host that has no process yet, and advances the host if it is cached.
    pub(super) fn recall(&mut self, host: NodeId, input: &str) -> Option<Arc<Step>> {
        let host = self.hosts.get_mut(&host)?;
        let position = host.position.after(input);
        let step = self.cache.step_to(position)?;
        host.position = position;
        host.skipped.push(SkippedStep { input: input.to_owned(), step: Arc::clone(&step), position });
        Some(step)
    }

    /// Returns a process that has received all of the host's inputs so far. `start` makes a fresh process from a seed.
    pub(super) fn resume(
        &mut self,
        host: NodeId,
        start: impl FnOnce(u32) -> Result<Child, Violation>,
    ) -> Result<Child, Violation> {
        let host = self.hosts.get_mut(&host).expect("the first input of a host is `start`");
        let skipped = std::mem::take(&mut host.skipped);
        let copy_after = |count: usize| Some((self.cache.copy_at(skipped[count - 1].position)?, count));
        let (mut child, restored_count) = match (1..=skipped.len()).rev().find_map(copy_after) {
            Some(copy) => copy,
            None => (start(host.seed)?, 0),
        };
        // Two runs have come this way, so more will probably follow and branch off at any step. Checkpoints are parked
        // for them.
        let total: Duration = skipped[restored_count..].iter().map(|skipped| skipped.step.time).sum();
        let period = SAVED_TIME_MIN.max(total / CHECKPOINTS_PER_REPETITION);
        let mut time_since_checkpoint = Duration::ZERO;
        for SkippedStep { input, step, position } in &skipped[restored_count..] {
            let is_repeated = child
                .exchange(input)
                .is_ok_and(|output| without_blocks(&output) == without_blocks(&step.output));
            if !is_repeated {
                self.has_diverged = true;
                self.cache.stop_using();
                return Err(Violation::new(
                    Property::ProcessProtocol,
                    "the process did not repeat its steps".to_owned(),
                ));
            }
            time_since_checkpoint += step.time;
            let is_last_step = *position == host.position;
            let time_worth_saving = if is_last_step { SAVED_TIME_MIN } else { period };
            if time_worth_saving <= time_since_checkpoint {
                self.cache.park(*position, &mut child);
                time_since_checkpoint = Duration::ZERO;
            }
        }
        child.pipes.take_stderr();
        Ok(child)
    }

    /// Starts timing a step. Call this right before the host's process gets an input.
    pub(super) fn begin_step(&mut self, host: NodeId) {
        self.hosts.get_mut(&host).expect("it has a process").step_began = Moment::now();
    }

    pub(super) fn end_step(&mut self, host: NodeId, input: &str, output: &str) {
        let is_shared = self.is_in_shared_start();
        let host = self.hosts.get_mut(&host).expect("it has a process");
        host.position = host.position.after(input);
        // These outputs are not cached, because the real machine may have caused them.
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
        if !self.has_ended_start {
            self.has_ended_start = true;
            for (id, host) in self.hosts.iter() {
                if let Some(child) = children.get_mut(&Some(*id)) {
                    self.cache.park(host.position, child);
                }
            }
            self.release_start();
        }
    }

    fn release_start(&mut self) {
        if let Some(seed) = self.claimed_start.take() {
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
