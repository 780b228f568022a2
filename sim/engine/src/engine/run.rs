//! The entry points that run one scenario. They choose between a world that is precompiled in the engine and one that is
//! compiled for the user's replica type.

use crate::base::declarations::declaration::Declaration;
use crate::base::randomness::Randomness;
use crate::engine::erased::Erased;
use crate::engine::expected_violation::run_to_expected_violation;
use crate::engine::report::RunReport;
use crate::engine::specification::{Specification, TestedApplication};
use crate::engine::trace::Recording;
use crate::engine::world::{Settings, World};
use crate::interface::replica::{Replica, ReplicaType, Runtime};
use crate::scenarios::Scenario;
use crate::scenarios::model::Expectation;
use seaworthy_core::Application;
use seaworthy_core::kv::Store;
use std::any::Any;

/// Whether [`run_replica`] runs all replicas of an application in one world. `build.rs` decides that.
pub const HAS_SHARED_WORLD: bool = cfg!(shared_world);

/// Runs a scenario in a world with another kind of nodes. The arguments are those of [`run_replica`].
pub struct RunScenario<A: Application>(pub RunFunction<A>);

type RunFunction<A> =
    fn(&dyn Any, &Specification<A>, &Scenario, &mut Randomness, Settings<'_>) -> (RunReport, Recording);

impl<A: Application> RunScenario<A> {
    pub const fn runtime(&'static self) -> Runtime {
        Runtime(Some(self))
    }
}

/// Runs a scenario with replicas `R`, in the world that takes the least time to compile.
///
/// If the engine is optimized, all replicas of an application share one world, and the key-value store's world is
/// precompiled. Otherwise the caller's crate compiles a world for `R`, with its own optimizations. The run is the same.
pub fn run_replica<R: Replica<Application: TestedApplication>>(
    context: &dyn Any,
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    // These conditions are constants, so only the branch that is taken gets compiled.
    if const { R::RUNTIME.0.is_some() } {
        let run = R::RUNTIME.0.and_then(<dyn Any>::downcast_ref::<RunScenario<R::Application>>);
        let RunScenario(run) = run.expect("`Replica::RUNTIME` is made for its own replica");
        run(context, specification, scenario, random, settings)
    } else if !HAS_SHARED_WORLD {
        run_world(ReplicaType::<R>::OWN, context, specification, scenario, random, settings)
    } else {
        by_application(
            specification,
            (random, settings),
            |store, (random, settings)| {
                run_world_of_store(
                    cast_to_store(Erased::type_of::<R>()),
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
        for_store(cast_to_store(specification), arguments)
    } else {
        for_other(specification, arguments)
    }
}

/// Casts a value that is generic over the application to its type for the key-value store.
fn cast_to_store<T: Any>(value: &dyn Any) -> &T {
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

/// Runs a scenario in a world of the state machines `R`, which the crate of the caller compiles.
pub fn run_world<R: Replica>(
    replica_type: &'static ReplicaType<R>,
    context: &dyn Any,
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    run_to_verdict(scenario, random, settings, &mut |scenario, random, settings| {
        let world_config = settings.world_config(replica_type, context, specification, scenario, random);
        let world = World::from_config(world_config).observed(settings);
        match settings.driver {
            Some(driver) => world.run_driven(driver),
            None => world.run(),
        }
    })
}

/// Builds a world and runs it to its first stop.
pub type RunOnce<'a> = dyn FnMut(&Scenario, &mut Randomness, Settings<'_>) -> (RunReport, Recording) + 'a;

/// Fits the scenario to the system's design, and runs it. If it expects a violation but another one ends the run first, the
/// run is repeated to continue past that violation.
pub fn run_to_verdict(
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
    run: &mut RunOnce<'_>,
) -> (RunReport, Recording) {
    let scenario = settings.declaration.design.in_force(scenario);
    if !scenario.expect.iter().any(Expectation::is_violation) {
        return run(&scenario, random, settings);
    }
    let random_at_start = random.clone();
    let (report, recording) = run(&scenario, random, settings);
    let Settings { options, visibility, limit, .. } = settings;
    let repeat = &mut |declaration: &Declaration, random: &mut Randomness| {
        run(&scenario, random, Settings { options, visibility, limit, ..Settings::of(declaration) })
    };
    run_to_expected_violation(&report, settings.declaration.clone(), &random_at_start, repeat)
        .unwrap_or((report, recording))
}
