//! How a run is observed. The caller chooses this, and the scenario has no say in it.

use super::construction::WorldConfig;
use super::{Nodes, Options, World};
use crate::base::declarations::declaration::Declaration;
use crate::base::randomness::Randomness;
use crate::checking::Visibility;
use crate::engine::call_watcher::CallWatcher;
use crate::engine::driver::Driver;
use crate::engine::specification::Specification;
use crate::engine::trace::RecordingLimit;
use crate::interface::replica::{Replica, ReplicaType};
use crate::scenarios::Scenario;
use std::any::Any;
use std::borrow::Cow;

/// The default limit on the steps in a run. The longest swarm runs take a few hundred thousand.
pub const DEFAULT_MAX_STEPS: u64 = 20_000_000;

/// How many records a run that keeps them reserves room for.
const RECORDS_RESERVED: usize = 1 << 12;

/// How a run is observed.
#[derive(Clone, Copy)]
pub struct Settings<'a> {
    pub options: Options,
    pub visibility: Visibility,
    pub declaration: &'a Declaration,
    /// Whether the run keeps its bare trace records, without text, for a search to read.
    pub keeps_records: bool,
    /// Whether a server's run notes the first appearance of each log pattern and code block.
    pub collects_features: bool,
    /// Whether the trace of a state machine in this process includes what it logs through `log` and `tracing`.
    pub collects_logs: bool,
    pub watcher: Option<&'a dyn CallWatcher>,
    /// Controls the run in place of the event loop. Only state machines support this.
    pub driver: Option<&'a dyn Driver>,
    pub limit: Option<RecordingLimit>,
    pub process_use: ProcessUse,
    /// Whether the refusals of datagrams travel as usual, but no program hears of them. Each refusal draws random numbers, so
    /// a run without refusals differs even for a program that never notices one.
    pub hides_refusals: bool,
    /// Whether the files of servers survive each power loss, as if they had just been synced.
    pub keeps_unsynced_writes: bool,
}

/// Where a system in another process gets the outputs of a run. Other systems ignore it.
#[derive(Clone, Copy)]
pub enum ProcessUse {
    /// A recorded run uses a new process, and any other run uses any process.
    NewToRecord,
    /// The run uses any process.
    Any,
    /// The run uses any process, and its outputs are kept if it fails.
    KeepOutputs { seed: u64 },
    /// The run replays the outputs that were kept for it, or else uses any process.
    KeptOutputs { seed: u64, fingerprint: u64 },
}

impl<'a> Settings<'a> {
    /// The default settings: all of the system's checkers run, and nothing is recorded.
    pub fn of(declaration: &'a Declaration) -> Self {
        Self {
            options: Options::default(),
            visibility: Visibility::All,
            declaration,
            keeps_records: false,
            collects_features: false,
            collects_logs: false,
            watcher: None,
            driver: None,
            limit: None,
            process_use: ProcessUse::NewToRecord,
            hides_refusals: false,
            keeps_unsynced_writes: false,
        }
    }

    pub fn world_config<'w, 's, R: Replica>(
        &self,
        replica_type: &'static ReplicaType<R>,
        context: &'w dyn Any,
        specification: &'s Specification<R::Application>,
        scenario: &'w Scenario,
        random: &'w mut Randomness,
    ) -> WorldConfig<'w, 's, R> {
        WorldConfig {
            replica_type,
            declaration: self.declaration.clone(),
            context,
            specification,
            scenario: Cow::Borrowed(scenario),
            random,
            options: self.options,
        }
    }
}

impl Default for Options {
    /// All checkers, and no recording.
    fn default() -> Self {
        Self { record: false, details: true, check: true, max_steps: DEFAULT_MAX_STEPS }
    }
}

impl<'a, R: Replica, N: Nodes<Replica = R>> World<'a, N> {
    /// Sets what the checkers see, and what the run keeps.
    #[must_use]
    pub fn observed(mut self, settings: Settings<'a>) -> Self {
        if settings.keeps_records {
            self.observers.trace.records = Some(Vec::with_capacity(RECORDS_RESERVED));
            self.observers.judge.scenario_use.inner_kinds.get_or_insert_default();
        }
        self.watcher = settings.watcher;
        self.observers.limit = settings.limit;
        self.observers.trace.values.are_whole = settings.limit.is_some_and(|limit| limit.has_whole_values);
        self.observers.judge.limit_visibility(settings.visibility);
        self
    }
}
