//! How an application is tested: the commands that clients send, their text form, and what must hold.

use crate::base::declarations::capabilities::Shows;
use crate::base::declarations::declaration::Declaration;
use crate::base::history::{ClientId, key_text};
use crate::base::randomness::Randomness;
use crate::base::workloads::{self, Carrier, Workloads};
use crate::checking::linearizability::ApplicationModel;
use crate::checking::{
    ApplicationChecker, ApplicationMistakes, LinearizableBySearch, LinearizableInAppliedOrder,
    LinearizableStore,
};
use crate::engine::workload::{
    ApplicationCommands, CommandSource, Generate, StoreCommands, Wanted, mostly_small,
};
use crate::interface::custom_property::CustomProperty;
use crate::scenarios::{CommandText, Scenario, json_text, shown};
use arbitrary::{Arbitrary, Unstructured};
use seaworthy_core::Application;
use seaworthy_core::encoding::{ByHand, BySerde, Encoding};
use seaworthy_core::kv::{Command, Store};
use seaworthy_history::Model;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::marker::PhantomData;
use std::sync::Arc;

/// How many characters of an example command an error message shows.
const EXAMPLE_LENGTH_MAX: usize = 200;

/// An [`Application`] that the simulator can test. This is implemented for the key-value store, and for any application
/// with these derives:
///
/// | type | derives |
/// |---|---|
/// | the application | `Clone`, `Default`, `PartialEq`, `Serialize`, `Deserialize` |
/// | its commands | `Clone`, `Debug`, `Serialize`, `Deserialize`, `Arbitrary` |
/// | its answers | `Clone`, `Debug`, `Serialize`, `Deserialize` |
///
/// If your commands implement [`Encoding`] by hand, implement [`DefaultSpecification`] instead.
pub trait TestedApplication: Application {
    /// Whether this is the key-value store, whose worlds are precompiled in the engine.
    #[doc(hidden)]
    const IS_BUILT_IN_STORE: bool = false;

    /// Returns the default way to test the application, which a `System` can override.
    fn specification() -> Specification<Self>;
}

impl<A: Application> TestedApplication for A
where
    <A::Command as Encoding>::Method: DefaultSpecification<A>,
{
    const IS_BUILT_IN_STORE: bool = <A::Command as Encoding>::Method::IS_OF_BUILT_IN_STORE;

    fn specification() -> Specification<A> {
        <A::Command as Encoding>::Method::specification()
    }
}

/// Provides the specification of `A`. Implement it for the [`Encoding::Method`] of the commands, as in
/// `impl DefaultSpecification<Mine> for ByHand`, so that it doesn't conflict with the blanket implementation for
/// derived types.
pub trait DefaultSpecification<A: Application> {
    /// Whether `A` is the key-value store.
    #[doc(hidden)]
    const IS_OF_BUILT_IN_STORE: bool = false;

    /// See [`Specification::new`].
    fn specification() -> Specification<A>;
}

type MakeCommands<A> = dyn Fn(&Scenario) -> Box<dyn CommandSource<A>> + Send + Sync;
type MakeChecker<A> = dyn Fn(&Scenario, Shows) -> Box<dyn ApplicationChecker<A>> + Send + Sync;

/// How an application is tested.
#[derive(Clone)]
pub struct Specification<A: Application> {
    pub text: TextForm<A>,
    /// Whether the application uses the key-value store's commands, in which bundled and random scenarios are written.
    pub has_store_commands: bool,
    /// The key of a command, for histories; empty if the application has no keys.
    pub key: fn(&A::Command) -> String,
    pub commands: Arc<MakeCommands<A>>,
    pub linearizability: Arc<MakeChecker<A>>,
    pub mistakes: Option<Arc<MakeChecker<A>>>,
    pub properties: Vec<CustomProperty<A>>,
    /// The conversion to workload commands, or `None` unless the application wraps a server's workloads.
    pub carrier: Option<Carrier<A>>,
}

/// Converts commands and answers to and from the text used in scenario files, traces and histories.
#[derive(Clone)]
pub struct TextForm<A: Application> {
    /// Parses a command. The error should explain the expected syntax.
    pub parse: fn(&str) -> Result<A::Command, String>,
    /// Formats a command so that `parse` can read it back.
    pub command: fn(&A::Command) -> String,
    /// Formats an answer.
    pub answer: fn(&A::Answer) -> String,
}

impl<A: Application> Specification<A> {
    /// Creates a specification in which the application serves as its own model. `generate` builds a command from
    /// random bytes.
    pub fn new(
        text: TextForm<A>,
        generate: fn(&mut Unstructured<'_>) -> arbitrary::Result<A::Command>,
    ) -> Self
    where
        A: PartialEq,
    {
        Self {
            text,
            has_store_commands: false,
            key: |_| String::new(),
            commands: commands_from(Arc::new(move |random, _| generate(random))),
            linearizability: checker_of(ApplicationModel::<A>(PhantomData)),
            mistakes: Some(Arc::new(|_, _| Box::new(ApplicationMistakes::new()))),
            properties: Vec::new(),
            carrier: None,
        }
    }

    /// Checks the answers against a model that has its own command and answer types. `key` returns the part of the
    /// state that a command uses.
    #[must_use]
    pub fn with_model<M>(self, model: M, key: fn(&A::Command) -> String) -> Self
    where
        M: Model<Command: From<A::Command>, Answer: From<A::Answer>> + Clone + Send + Sync + 'static,
    {
        Self { key, linearizability: checker_of(model), mistakes: None, ..self }
    }
}

#[doc(hidden)]
impl<A: Application> Specification<A> {
    pub fn has_store_commands(&self) -> bool {
        self.has_store_commands
    }

    pub fn properties(&self) -> &[CustomProperty<A>] {
        &self.properties
    }

    pub fn properties_mut(&mut self) -> &mut Vec<CustomProperty<A>> {
        &mut self.properties
    }

    pub fn set_commands(&mut self, commands: Arc<MakeCommands<A>>) {
        self.commands = commands;
    }

    pub fn set_linearizability(&mut self, checker: Arc<MakeChecker<A>>) {
        self.linearizability = checker;
    }
}

impl<A: Application> Specification<A> {
    /// The specification for a server with workloads. The server's declaration determines which commands it gets, and
    /// what must hold.
    pub fn of_workloads(text: TextForm<A>, key: fn(&A::Command) -> String, carrier: Carrier<A>) -> Self {
        const MISTAKE: &str =
            "the application `Workloads` needs a server that declares a `ServerDesign::workload`";
        Self {
            text,
            has_store_commands: false,
            key,
            commands: Arc::new(|_| panic!("{MISTAKE}")),
            linearizability: Arc::new(|_, _| panic!("{MISTAKE}")),
            mistakes: None,
            properties: Vec::new(),
            carrier: Some(carrier),
        }
    }

    /// Returns the `carrier` if the system declares workloads.
    pub fn carrier_for(&self, declaration: &Declaration) -> Option<Carrier<A>> {
        if declaration.workloads().is_empty() {
            return None;
        }
        Some(self.carrier.clone().expect("a server with workloads needs the application `Workloads`"))
    }

    /// The commands of the clients in one run, unless the system declares workloads.
    pub fn command_source(&self, scenario: &Scenario) -> Box<dyn CommandSource<A>> {
        (self.commands)(scenario)
    }

    /// A random read or write, as text.
    fn random_command_text(&self, seed: u64, wanted: Wanted) -> String {
        let mut commands = (self.commands)(&Scenario::named("", ""));
        (self.text.command)(&commands.next(ClientId(1), 0, wanted, &mut Randomness::seeded(seed)))
    }
}

impl<A: Application> CommandText for Specification<A> {
    fn check(&self, text: &str) -> Result<(), String> {
        (self.text.parse)(text).map(drop)
    }

    fn help(&self) -> String {
        if self.has_store_commands {
            return "write a command as you would at the store's prompt: `SET k v`, `GET k`, `HSET h f v`"
                .into();
        }
        format!(
            "write a command of the application, such as {}",
            shown(&self.random_command_text(0, Wanted::LastWrite), EXAMPLE_LENGTH_MAX)
        )
    }

    fn are_of_the_store(&self) -> bool {
        self.has_store_commands
    }

    fn instead_of(&self, store_command: &str, seed: u64) -> Option<String> {
        if self.has_store_commands {
            return None;
        }
        let is_read = Command::parse(store_command).is_ok_and(|command| command.is_read());
        Some(self.random_command_text(seed, if is_read { Wanted::LastRead } else { Wanted::LastWrite }))
    }
}

pub fn commands_from<A: Application>(generate: Arc<Generate<A>>) -> Arc<MakeCommands<A>> {
    Arc::new(move |_| Box::new(ApplicationCommands::new(Arc::clone(&generate))))
}

pub fn checker_of<A: Application, M>(model: M) -> Arc<MakeChecker<A>>
where
    M: Model<Command: From<A::Command>, Answer: From<A::Answer>> + Clone + Send + Sync + 'static,
{
    Arc::new(move |scenario, shows| match shows {
        Shows::Answers => Box::new(LinearizableBySearch::new(model.clone())),
        Shows::AppliedEntries | Shows::RaftState => {
            Box::new(LinearizableInAppliedOrder::new(model.clone(), scenario.has_stale_reads()))
        }
    })
}

impl<A: Application + PartialEq> DefaultSpecification<A> for BySerde
where
    A::Command: Serialize + DeserializeOwned + for<'a> Arbitrary<'a>,
    A::Answer: Serialize,
{
    fn specification() -> Specification<A> {
        let text =
            TextForm::<A> { parse: json_text::parse, command: json_text::write, answer: json_text::write };
        Specification::new(text, mostly_small)
    }
}

impl DefaultSpecification<Store> for ByHand {
    const IS_OF_BUILT_IN_STORE: bool = true;

    fn specification() -> Specification<Store> {
        Specification {
            text: TextForm {
                parse: |text| Command::parse(text).map_err(|error| error.to_string()),
                command: ToString::to_string,
                answer: ToString::to_string,
            },
            has_store_commands: true,
            key: key_text,
            commands: Arc::new(|scenario| Box::new(StoreCommands::new(scenario))),
            linearizability: Arc::new(|scenario, _| {
                Box::new(LinearizableStore::new(scenario.has_stale_reads()))
            }),
            // The store's model is written independently of its code, so it already finds the store's mistakes.
            mistakes: None,
            properties: Vec::new(),
            carrier: None,
        }
    }
}

impl DefaultSpecification<Workloads> for BySerde {
    fn specification() -> Specification<Workloads> {
        let text = TextForm::<Workloads> {
            parse: workloads::Command::parse,
            command: json_text::write,
            answer: |answer| workloads::answer_text(answer.to_json()),
        };
        Specification::of_workloads(text, |command| command.key().to_owned(), Carrier::PLAIN)
    }
}
