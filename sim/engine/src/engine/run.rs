//! Runs one scenario in a world.

use crate::base::declaration::Declaration;
use crate::base::playground::IS_PLAYGROUND;
use crate::base::randomness::Randomness;
use crate::checking::Visibility;
use crate::engine::call_watcher::CallWatcher;
use crate::engine::report::RunReport;
use crate::engine::specification::Specification;
use crate::engine::trace::{Recording, RecordingLimit};
use crate::engine::world::{Options, World, WorldExt};
use crate::interface::replica::Replica;
use crate::scenarios::Scenario;
use std::any::Any;

/// The default limit of steps. The longest runs of the swarm take some hundred thousand.
pub const DEFAULT_MAX_STEPS: u64 = 20_000_000;

/// How a run is observed.
#[derive(Clone, Copy)]
pub struct Settings<'a> {
    pub options: Options,
    pub visibility: Visibility,
    pub declaration: &'a Declaration,
    pub keeps_records: bool,
    pub watcher: Option<&'a dyn CallWatcher>,
    pub limit: Option<RecordingLimit>,
    pub process_use: ProcessUse,
    /// Whether the refusals of datagrams travel as usual, but no program hears of them. Each takes random numbers of the network, so
    /// a run without them differs even for a program that never notices one.
    pub hides_refusals: bool,
}

/// Where a system in another process gets the outputs of a run. Other systems ignore it.
#[derive(Clone, Copy)]
pub enum ProcessUse {
    /// From a new process if the run is recorded, and else from any.
    NewToRecord,
    /// From any process.
    Any,
    /// From any process, and they are kept if the run fails.
    KeepOutputs { seed: u64 },
    /// From those that were kept for this run, or else from any process.
    KeptOutputs { seed: u64, fingerprint: u64 },
}

impl<'a> Settings<'a> {
    /// All checkers of the system, and no recording.
    pub fn of(declaration: &'a Declaration) -> Self {
        Self {
            options: Options::default(),
            visibility: Visibility::All,
            declaration,
            keeps_records: false,
            watcher: None,
            limit: None,
            process_use: ProcessUse::NewToRecord,
            hides_refusals: false,
        }
    }
}

impl Default for Options {
    /// All checkers, and no recording.
    fn default() -> Self {
        Self { record: false, details: true, check: true, max_steps: DEFAULT_MAX_STEPS }
    }
}

/// Runs a scenario with replicas `R`.
pub fn run_world<R: Replica>(
    context: &dyn Any,
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    Settings { options, visibility, declaration, keeps_records, watcher, limit, hides_refusals, .. }: Settings<'_>,
) -> (RunReport, Recording) {
    let scenario = declaration.design.in_force(scenario);
    let mut world =
        World::<R>::with_declaration(declaration.clone(), context, specification, scenario, random, options);
    if keeps_records {
        world.keep_records();
    }
    if hides_refusals {
        world.hide_refusals();
    }
    world.watcher = watcher;
    world.limit_recording(limit);
    world.with_visibility(visibility).run()
}

/// Runs a scenario with replicas `WithBugs` if it injects a bug, and else with replicas `R`.
pub fn run_with_or_without_bugs<R: Replica, WithBugs: Replica<Application = R::Application>>(
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    // Without a bug both make the same run, so the download of the playground needs only one.
    if !IS_PLAYGROUND && scenario.injected.is_empty() {
        run_world::<R>(&(), specification, scenario, random, settings)
    } else {
        run_world::<WithBugs>(&(), specification, scenario, random, settings)
    }
}
