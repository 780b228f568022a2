//! Runs one scenario in a world.

use crate::base::declaration::Declaration;
use crate::base::randomness::Randomness;
use crate::checking::Visibility;
use crate::engine::call_watcher::CallWatcher;
use crate::engine::erased::Erased;
use crate::engine::run::CollectedFeatures;
use crate::engine::report::RunReport;
use crate::engine::specification::{Specification, TestedApplication};
use crate::engine::trace::{Recording, RecordingLimit};
use crate::engine::world::{Options, World};
use crate::interface::replica::{Replica, ReplicaType};
use crate::scenarios::Scenario;
use seaworthy_core::kv::Store;
use std::any::Any;

/// The default limit on the steps in a run. The longest swarm runs take a few hundred thousand.
pub const DEFAULT_MAX_STEPS: u64 = 20_000_000;

/// Whether [`run_replica`] runs all replicas of an application in one world. `build.rs` decides that.
pub const HAS_SHARED_WORLD: bool = cfg!(shared_world);

/// How a run is observed.
#[derive(Clone, Copy)]
pub struct Settings<'a> {
    pub options: Options,
    pub visibility: Visibility,
    pub declaration: &'a Declaration,
    pub keeps_records: bool,
    pub features: Option<CollectedFeatures>,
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
            features: None,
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

/// Runs a scenario with replicas `R`, in the world that takes the least time to compile.
///
/// If the engine is optimized, all replicas of an application share one world, and the engine has that of the store. Otherwise
/// the crate of the caller compiles a world for `R`, with its own optimizations. The run is the same.
pub fn run_replica<R: Replica<Application: TestedApplication>>(
    context: &dyn Any,
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    // The compiler skips what only a false constant leads to.
    if !HAS_SHARED_WORLD {
        run_world(ReplicaType::<R>::OWN, context, specification, scenario, random, settings)
    } else {
        by_application(
            specification,
            (random, settings),
            |store, (random, settings)| {
                run_world_of_store(
                    of_store(Erased::type_of::<R>()),
                    context,
                    store,
                    scenario,
                    random,
                    settings,
                )
            },
            |other, (random, settings)| {
                run_world(Erased::type_of::<R>(), context, other, scenario, random, settings)
            },
        )
    }
}

/// Calls `for_store` if `A` is the store, and `for_other` if not, each with the `arguments`. Only the one that is called is compiled, so
/// a function without type parameters in `for_store` saves the caller's crate from compiling anything for the store.
pub fn by_application<A: TestedApplication, Arguments, T>(
    specification: &Specification<A>,
    arguments: Arguments,
    for_store: impl FnOnce(&Specification<Store>, Arguments) -> T,
    for_other: impl FnOnce(&Specification<A>, Arguments) -> T,
) -> T {
    if A::IS_BUILT_IN_STORE {
        for_store(of_store(specification), arguments)
    } else {
        for_other(specification, arguments)
    }
}

/// A value whose application is the store, in the type that says so.
fn of_store<T: Any>(value: &dyn Any) -> &T {
    value.downcast_ref().expect("the application is the store")
}

/// Runs the shared world for the key-value store. Because this has no type parameters, it is compiled in this crate. As
/// an inline function, it isn't compiled at all if nothing calls it.
#[cfg_attr(shared_world, inline(never))]
#[cfg_attr(not(shared_world), inline)]
fn run_world_of_store(
    replica_type: &'static ReplicaType<Erased<Store>>,
    context: &dyn Any,
    specification: &Specification<Store>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    run_world(replica_type, context, specification, scenario, random, settings)
}

/// Runs a scenario in a `World<R>`, which the crate of the caller compiles.
pub fn run_world<R: Replica>(
    replica_type: &'static ReplicaType<R>,
    context: &dyn Any,
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    let Settings { options, visibility, declaration, keeps_records, watcher, limit, hides_refusals, .. } =
        settings;
    let (scenario, declaration) = (declaration.design.in_force(scenario), declaration.clone());
    let mut world =
        World::with_declaration(replica_type, declaration, context, specification, scenario, random, options);
    if keeps_records {
        world.keep_records();
    }
    if let Some(collected) = settings.features {
        world.collect_features(collected);
    }
    if hides_refusals {
        world.hide_refusals();
    }
    world.watcher = watcher;
    world.limit_recording(limit);
    world.with_visibility(visibility).run()
}
