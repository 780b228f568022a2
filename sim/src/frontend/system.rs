//! Add your own properties, commands and model to a system under test.

use super::run::Simulator;
use arbitrary::Unstructured;
use seaworthy_core::Application;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::property::{Property, PropertyRule};
use seaworthy_engine::engine::specification::{Specification, TestedApplication, checker_of, commands_from};
use seaworthy_engine::interface::custom_property::{Cluster, CustomProperty, PropertyResult, When};
use seaworthy_history::Model;
use seaworthy_search::linked;
pub use seaworthy_search::linked::Simulated;
use seaworthy_search::scenarios::SystemDescription;
use std::sync::Arc;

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
        linked::simulator::<S>(self.description(), self.specification).into()
    }

    pub(crate) fn declaration(&self) -> Declaration {
        self.switches.applied_to(Declaration::of::<S::Replica>())
    }

    pub(crate) fn description(&self) -> SystemDescription {
        let declaration = self.declaration();
        linked::description::<S>(&self.specification, strategy_for(&declaration), declaration)
    }

    fn with(mut self, custom: CustomProperty<S::Application>) -> Self {
        self.specification.properties_mut().push(custom);
        self
    }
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

#[cfg(feature = "servers")]
use seaworthy_server_search::strategy_for;

#[cfg(not(feature = "servers"))]
fn strategy_for(declaration: &Declaration) -> seaworthy_search::strategy::SearchStrategy {
    assert!(declaration.server.is_none(), "to test a server, turn on the feature `servers` of seaworthy-sim");
    seaworthy_search::strategy::SearchStrategy::STATE_MACHINES
}
