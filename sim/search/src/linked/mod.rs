//! Wraps a Rust system that is linked into this program in a type-erased `Simulator`, so that the rest of the search is
//! not generic and is compiled only once.

mod builtin;
mod library_logs;

use crate::scenarios::SystemDescription;
use crate::simulator::Simulator;
use crate::strategy::SearchStrategy;
use crate::sweep::spawn_for_runs;
use library_logs::{OnThread, Run, run_with_logs};
use seaworthy_core::kv::Store;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::breakpoint::Handover;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::run::{by_application, run_replica};
use seaworthy_engine::engine::specification::{Specification, TestedApplication};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::Settings;
use seaworthy_engine::interface::custom_property::When;
use seaworthy_engine::interface::replica::{InjectedBug, Replica};
use seaworthy_engine::scenarios::{CommandText, Scenario};
use seaworthy_engine::systems::replicas::Replicas;
use std::any::type_name;
use std::sync::Arc;

/// A type that the simulator can run. This is implemented for every [`Replica`], and for [`Raft<A>`](seaworthy_core::Raft) with
/// an application `A`.
pub trait Simulated: 'static {
    /// The state machine that the system replicates.
    type Application: TestedApplication;
    /// The type of the system's nodes.
    type Replica: Replica<Application = Self::Application>;
    /// The type of the nodes in a scenario that injects bugs.
    type ReplicaWithBugs: Replica<Application = Self::Application>;
    /// The names of the system's injected bugs, or `None` if it uses the catalogue.
    #[doc(hidden)]
    const OWN_BUGS: Option<&'static [&'static str]>;

    /// Completes the system's description with anything that the replica doesn't declare.
    #[doc(hidden)]
    fn describe(description: SystemDescription, _: &Specification<Self::Application>) -> SystemDescription {
        description
    }

    /// Runs one scenario.
    #[doc(hidden)]
    fn run_scenario(
        specification: &Specification<Self::Application>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        if scenario.injected.is_empty() {
            run_replica::<Self::Replica>(&(), specification, scenario, random, settings)
        } else {
            run_replica::<Self::ReplicaWithBugs>(&(), specification, scenario, random, settings)
        }
    }
}

impl<S: Replicas> Simulated for S {
    type Application = S::Application;
    type Replica = S::Replica;
    type ReplicaWithBugs = S::ReplicaWithBugs;
    const OWN_BUGS: Option<&'static [&'static str]> = S::OWN_BUGS;

    fn describe(
        description: SystemDescription,
        specification: &Specification<S::Application>,
    ) -> SystemDescription {
        if const { S::OWN_BUGS.is_none() } {
            builtin::describe(description, specification)
        } else {
            description
        }
    }

    fn run_scenario(
        specification: &Specification<Self::Application>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        S::run(specification, scenario, random, settings)
    }
}

/// Returns the simulator of the system that has this [`description`].
pub fn simulator<S: Simulated>(
    description: SystemDescription,
    specification: Specification<S::Application>,
) -> Simulator {
    let simulator = Simulator::new(description, move |scenario, random, settings| {
        let run: Run<'_> = &|random, settings| S::run_scenario(&specification, scenario, random, settings);
        let on_thread: OnThread = if S::Replica::NEEDS_NEW_THREAD { on_new_thread } else { |run| run() };
        // A server has its own log.
        if settings.collects_logs && settings.declaration.server.is_none() {
            run_with_logs(run, on_thread, random, settings)
        } else {
            on_thread(&mut || run(random, settings))
        }
    });
    if simulator.system().declaration.server.is_none() { simulator.with_survey() } else { simulator }
}

/// Describes a system. A user's crate compiles this after each edit, so the work is in functions without type parameters.
pub fn description<S: Simulated>(
    specification: &Specification<S::Application>,
    strategy: SearchStrategy,
    declaration: Declaration,
) -> SystemDescription {
    let commands = by_application(
        specification,
        (),
        |store, ()| commands_of_store(store),
        |other, ()| Arc::new(other.clone()),
    );
    let properties = specification.properties().iter().map(|custom| (custom.property, custom.when));
    let names = DeclaredNames {
        system: S::Replica::SYSTEM,
        application: (!specification.has_store_commands()).then_some(type_name::<S::Application>()),
        type_in_tests: type_name::<S>(),
        marks: S::Replica::MARKS,
        fault_points: S::Replica::FAULT_POINTS,
    };
    let bugs = S::ReplicaWithBugs::declared_bugs();
    S::describe(names.description(strategy, declaration, bugs, commands, properties.collect()), specification)
}

/// Executes a run on a new thread, and hands this thread's breakpoint over to it for the duration.
fn on_new_thread<T: Send>(run: &mut (dyn FnMut() -> T + Send)) -> T {
    let mut breakpoint = Handover::take();
    let mut result = None;
    std::thread::scope(|scope| {
        spawn_for_runs(scope, || {
            breakpoint.put();
            result = Some(catch_panic(run));
            breakpoint = Handover::take();
        });
    });
    breakpoint.put();
    result.expect("the thread has ended").unwrap_or_else(|panic| panic!("{panic}"))
}

/// The names that a system's Rust types declare, collected so that non-generic code can build the description.
struct DeclaredNames {
    system: &'static str,
    /// The name of the application's type, or `None` if it uses the store's commands.
    application: Option<&'static str>,
    type_in_tests: &'static str,
    marks: &'static [&'static str],
    fault_points: &'static [&'static str],
}

impl DeclaredNames {
    fn description(
        self,
        strategy: SearchStrategy,
        declaration: Declaration,
        bugs: Vec<InjectedBug>,
        commands: Arc<dyn CommandText>,
        properties: Vec<(Property, When)>,
    ) -> SystemDescription {
        let name_includes_application = !declaration.converges && declaration.has_clients;
        let name = match self.application {
            Some(application) if name_includes_application => {
                format!("{} on {}", without_paths(application), self.system)
            }
            _ => self.system.to_owned(),
        };
        SystemDescription {
            strategy,
            properties,
            marks: self.marks,
            fault_points: self.fault_points,
            type_in_tests: Some(without_paths(self.type_in_tests)),
            ..SystemDescription::new(name, declaration, bugs, commands)
        }
    }
}

fn commands_of_store(specification: &Specification<Store>) -> Arc<dyn CommandText> {
    Arc::new(specification.clone())
}

/// The name of a type without module paths, which differ between a program and its tests.
fn without_paths(type_name: &str) -> String {
    let parts = type_name.split_inclusive(['<', ',']);
    parts.filter_map(|part| part.rsplit("::").next()).collect()
}
