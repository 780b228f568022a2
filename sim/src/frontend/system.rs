//! Add your own properties, commands and model to a system under test.

use crate::base::catch_panic::catch_panic;
use crate::base::declaration::Declaration;
use crate::base::property::{Property, PropertyRule};
use crate::base::randomness::Randomness;
use crate::engine::breakpoint::Handover;
use crate::engine::report::RunReport;
use crate::engine::run::{Settings, by_application, run_replica};
use crate::engine::specification::{Specification, TestedApplication, checker_of, commands_from};
use crate::engine::trace::Recording;
use crate::interface::custom_property::{Cluster, CustomProperty, PropertyResult, When};
use crate::interface::replica::{InjectedBug, Replica};
use crate::scenarios::{CommandText, Scenario, SystemDescription};
use crate::search::sweep::spawn_for_runs;
use crate::simulator::Simulator;
use crate::systems::builtin::{self};
use arbitrary::Unstructured;
use seaworthy_core::Application;
use seaworthy_core::kv::Store;
use seaworthy_engine::systems::replicas::Replicas;
use seaworthy_history::Model;
use std::any::type_name;
use std::sync::Arc;

/// A type that the simulator can run. This is implemented for every [`Replica`], and for [`Raft<A>`](crate::Raft) with
/// an application `A`.
pub trait Simulated: 'static {
    /// The state machine that the system replicates.
    type Application: TestedApplication;
    /// The type of the system's nodes.
    type Replica: Replica<Application = Self::Application>;
    /// The type of the nodes in a scenario that injects bugs.
    type ReplicaWithBugs: Replica<Application = Self::Application>;
    /// The names of the system's injected bugs, or `None` if it uses the [catalogue](crate::bug_catalogue).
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

/// The type of the commands that clients send to the system `S`.
pub type CommandOf<S> = <<S as Simulated>::Application as Application>::Command;

/// The type of the answers that the system `S` returns.
pub type AnswerOf<S> = <<S as Simulated>::Application as Application>::Answer;

/// The system `S`, together with the properties that it must satisfy.
///
/// You can define a `System` once, and use it on the command line (`main`), in tests
/// ([`Sweep::system`](crate::Sweep::system)) and in fuzz targets (`fuzz`).
///
/// ```
/// use seaworthy_sim::{Property, Raft, Sweep, System};
///
/// let system = System::<Raft>::new()
///     .always("there is one election", |cluster| cluster.nodes().all(|node| node.view().term.0 <= 1));
/// Sweep::random().system(system).assert_violates(Property::custom("there is one election"));
/// ```
///
/// Every run gets its own clone of each property's closure, so a `move` closure can keep state from one step to the
/// next without affecting other runs.
#[must_use]
pub struct System<S: Simulated> {
    pub(crate) specification: Specification<S::Application>,
    pub(crate) switches: Switches,
}

impl<S: Simulated> Default for System<S> {
    fn default() -> Self {
        Self::new()
    }
}

impl<S: Simulated> From<System<S>> for Simulator {
    fn from(system: System<S>) -> Self {
        system.simulator()
    }
}

impl<S: Simulated> System<S> {
    /// Creates the system with all the built-in properties that apply to it.
    pub fn new() -> Self {
        Self { specification: S::Application::specification(), switches: Switches::default() }
    }

    /// Adds a property that must hold after every step.
    ///
    /// The closure returns either a `bool`, or a `Result<(), String>` whose error explains what went wrong.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// let system = System::<Raft>::new().always("only committed entries are applied", |cluster| {
    ///     cluster.nodes().all(|node| node.view().applied <= node.view().commit)
    /// });
    /// ```
    pub fn always<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        self.with(CustomProperty::new(name, When::Always, check))
    }

    /// Adds a property that must hold at least once after the faults end, within the scenario's `liveness.within`. The
    /// run continues until it does. Scenarios without a liveness phase don't check it.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// let system = System::<Raft>::new().eventually("a leader is elected", |cluster| {
    ///     cluster.nodes().any(|node| node.view().role == Role::Leader)
    /// });
    /// ```
    pub fn eventually<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        self.with(CustomProperty::new(name, When::Eventually, check))
    }

    /// Adds a property that must become true and then stay true.
    ///
    /// After the faults end, the system gets `liveness.within` to settle. From then on, the property must hold after
    /// every step, and the run continues until it has held for `liveness.within` without a break. Scenarios without a
    /// liveness phase don't check it.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// let system = System::<Raft>::new().eventually_always("there is exactly one leader", |cluster| {
    ///     cluster.members().filter(|node| node.view().role == Role::Leader).count() == 1
    /// });
    /// ```
    pub fn eventually_always<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        self.with(CustomProperty::new(name, When::EventuallyAlways, check))
    }

    /// Adds a property that must hold at the end of a run. By then the members have converged, unless the scenario has
    /// no liveness phase.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// let system = System::<Raft>::new().at_end("a client got an answer", |cluster| !cluster.answered().is_empty());
    /// ```
    pub fn at_end<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        self.with(CustomProperty::new(name, When::AtEnd, check))
    }

    /// Disables a property. If other checkers depend on one of its rules, a run that breaks the rule continues without
    /// those checkers.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// let system = System::<Raft>::new().without(Property::Linearizability);
    /// ```
    ///
    /// # Panics
    /// Panics for `NoPanic` and `ProcessProtocol`, because a run can't continue after violating them.
    #[track_caller]
    pub fn without(mut self, property: Property) -> Self {
        assert!(
            property.can_be_switched_off(),
            "{property:?} cannot be switched off: a run cannot go on after its violation"
        );
        self.switches.properties.push(property);
        self
    }

    /// Disables a single rule, and keeps checking the other rules of the same property.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// let system = System::<Raft>::new().without_rule("monotonicity.vote");
    /// ```
    ///
    /// # Panics
    /// Panics if the rule doesn't exist, or if a run can't continue after breaking it.
    #[track_caller]
    pub fn without_rule(mut self, name: &str) -> Self {
        match PropertyRule::to_switch_off(name) {
            Ok(rule) => self.switches.rules.push(rule),
            Err(mistake) => panic!("{mistake}"),
        }
        self
    }

    /// Checks only for failures that users would notice, by disabling every rule whose violation isn't a
    /// [harm](crate::report::FoundViolation::is_harm).
    pub fn harms_only(mut self) -> Self {
        self.switches.harms_only = true;
        self
    }

    /// Generates the clients' commands with your own function, instead of with `Arbitrary`.
    ///
    /// `generate` receives random bytes and the most recent answers to all clients, oldest first, so a command can
    /// refer to an id from an earlier answer. If it returns an error, it is called again with different bytes.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// // Every command reads or writes the same key.
    /// let system = System::<Raft>::new().commands(|random, _answers| {
    ///     let key = "hot".into();
    ///     Ok(match random.arbitrary::<Option<u8>>()? {
    ///         Some(value) => kv::Command::Set { key, value: value.to_string().as_str().into() },
    ///         None => kv::Command::Get { key },
    ///     })
    /// });
    /// ```
    pub fn commands(
        mut self,
        generate: impl Fn(&mut Unstructured<'_>, &[AnswerOf<S>]) -> arbitrary::Result<CommandOf<S>>
        + Send
        + Sync
        + 'static,
    ) -> Self {
        self.specification.set_commands(commands_from(Arc::new(generate)));
        self
    }

    /// Checks the answers against a separate model. By default they are checked against a single copy of the
    /// application, which can't reveal a mistake in `apply` itself.
    ///
    /// ```
    /// # use seaworthy_sim::{prelude::*, system::{AnswerOf, CommandOf, Simulated}};
    /// # fn example<Bank: Simulated, M>(bank_model: M)
    /// # where M: Model<Command = CommandOf<Bank>, Answer = AnswerOf<Bank>> + Clone + Send + Sync + 'static {
    /// let system = System::<Bank>::new().model(bank_model);
    /// # }
    /// ```
    pub fn model(
        mut self,
        model: impl Model<Command = CommandOf<S>, Answer = AnswerOf<S>> + Clone + Send + Sync + 'static,
    ) -> Self {
        self.specification.set_linearizability(checker_of(model));
        self
    }

    /// Converts the system into a [`Simulator`], which has no type parameters and runs one scenario at a time.
    ///
    /// ```
    /// # use seaworthy_sim::prelude::*;
    /// let simulator = System::<Raft>::new().simulator();
    /// ```
    pub fn simulator(self) -> Simulator {
        let simulator = Simulator::new(self.description(), move |scenario, random, settings| {
            let specification = &self.specification;
            let mut run = || S::run_scenario(specification, scenario, random, settings);
            if S::Replica::NEEDS_NEW_THREAD { on_new_thread(&mut run) } else { run() }
        });
        if simulator.system().declaration.server.is_none() { simulator.with_survey() } else { simulator }
    }

    pub(crate) fn declaration(&self) -> Declaration {
        self.switches.applied_to(Declaration::of::<S::Replica>())
    }

    // A user's crate compiles this after each edit, so the work is in functions without type parameters.
    pub(crate) fn description(&self) -> SystemDescription {
        let specification = &self.specification;
        let commands = by_application(
            specification,
            (),
            |store, ()| commands_of_store(store),
            |other, ()| Arc::new(other.clone()),
        );
        let properties = specification.properties().iter().map(|custom| (custom.property, custom.when));
        let described = Described {
            system: S::Replica::SYSTEM,
            application: (!specification.has_store_commands()).then_some(type_name::<S::Application>()),
            type_in_tests: type_name::<S>(),
            marks: S::Replica::MARKS,
            fault_points: S::Replica::FAULT_POINTS,
        };
        let bugs = S::ReplicaWithBugs::declared_bugs();
        S::describe(
            described.description(self.declaration(), bugs, commands, properties.collect()),
            specification,
        )
    }

    fn with(mut self, custom: CustomProperty<S::Application>) -> Self {
        self.specification.properties_mut().push(custom);
        self
    }
}

/// Makes a run on a new thread, which takes over the breakpoint of this one.
fn on_new_thread<T: Send>(run: &mut (dyn FnMut() -> T + Send)) -> T {
    let (mut breakpoint, mut result) = (Handover::take(), None);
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

/// The checks that a user has switched off.
#[derive(Default, PartialEq)]
pub(crate) struct Switches {
    /// The arguments of [`System::without`].
    properties: Vec<Property>,
    /// The arguments of [`System::without_rule`].
    rules: Vec<&'static PropertyRule>,
    harms_only: bool,
}

impl Switches {
    /// Moves the disabled checks of `other` into `self`.
    pub(crate) fn append(&mut self, other: &mut Self) {
        self.properties.append(&mut other.properties);
        self.rules.append(&mut other.rules);
        self.harms_only |= other.harms_only;
    }

    fn applied_to(&self, mut declaration: Declaration) -> Declaration {
        declaration.unchecked.by_user.clone_from(&self.properties);
        declaration.unchecked.rules.extend(&self.rules);
        declaration.unchecked.harms_only = self.harms_only;
        declaration
    }
}

/// The names that the types of a system give it.
struct Described {
    system: &'static str,
    /// The name of the application's type, or `None` if it uses the store's commands.
    application: Option<&'static str>,
    type_in_tests: &'static str,
    marks: &'static [&'static str],
    fault_points: &'static [&'static str],
}

impl Described {
    fn description(
        self,
        declaration: Declaration,
        bugs: Vec<InjectedBug>,
        commands: Arc<dyn CommandText>,
        properties: Vec<(Property, When)>,
    ) -> SystemDescription {
        let name = match self.application.filter(|_| !declaration.converges && declaration.has_clients) {
            Some(application) => format!("{} on {}", without_paths(application), self.system),
            None => self.system.to_owned(),
        };
        SystemDescription {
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
