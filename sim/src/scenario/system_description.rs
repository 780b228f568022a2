//! What scenarios need to know about the system for which they are read or generated.

use super::message_wording::quoted;
use super::model::{Action, HoldsFor, Scenario};
use super::restrictions::restrict;
use crate::base::capabilities::Capabilities;
use crate::base::property::{Property, Unchecked};
use crate::interface::custom_property::When;
use crate::systems::builtin::bug_catalogue;
use crate::systems::builtin::raft_replica::SYSTEM;
use seaworthy_core::kv::Command;
use std::fmt;
use std::sync::Arc;

/// A system under test, without its types and its code. The default is `seaworthy-core` with the key-value store.
#[derive(Clone)]
pub struct SystemDescription {
    pub(crate) name: String,
    pub(crate) capabilities: Capabilities,
    /// The names of its injected bugs; `None` if it has those of the catalogue.
    pub(crate) own_bugs: Option<&'static [&'static str]>,
    /// `None` if the application is the key-value store.
    pub(crate) own_commands: Option<Arc<dyn OwnCommands>>,
    pub(crate) properties: Vec<(Property, When)>,
    /// Properties that the user has switched off, besides those that the capabilities name.
    pub(crate) unchecked: Vec<Property>,
}

/// The commands of an application, as text.
pub(crate) trait OwnCommands: Send + Sync {
    /// Says why a text is no command.
    fn check(&self, text: &str) -> Result<(), String>;

    /// A random read or write.
    fn draw(&self, seed: u64, is_read: bool) -> String;
}

impl Default for SystemDescription {
    fn default() -> Self {
        Self {
            name: SYSTEM.into(),
            capabilities: Capabilities::FULL_RAFT,
            own_bugs: None,
            own_commands: None,
            properties: Vec::new(),
            unchecked: Vec::new(),
        }
    }
}

impl fmt::Debug for SystemDescription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl SystemDescription {
    /// The name in reports and saved failures.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether it is `seaworthy-core` with the key-value store.
    pub(crate) fn is_built_in(&self) -> bool {
        self.own_bugs.is_none() && self.own_commands.is_none()
    }

    /// When a custom property is checked; `None` if the system has no such property.
    pub(crate) fn when(&self, property: Property) -> Option<When> {
        self.properties.iter().find(|(other, _)| *other == property).map(|(_, when)| *when)
    }

    /// Whether a property applies to the system, and is not switched off.
    pub fn checks(&self, property: Property) -> bool {
        let unchecked = Unchecked([self.capabilities.unchecked, &self.unchecked].concat());
        self.capabilities.shows.is_enough_for(property) && !unchecked.contains(property)
    }

    /// Checks the name of an injected bug. The error says what would be right.
    pub(crate) fn check_bug(&self, name: &str) -> Result<(), String> {
        match self.own_bugs {
            Some(own) if own.contains(&name) => Ok(()),
            Some([]) => Err(format!(
                "{} has none: `Replica::BUGS` declares them, or `bugs` in the `hello` of a process",
                self.name
            )),
            Some(own) => Err(format!("{} has: {}", self.name, own.join(", "))),
            None if bug_catalogue::find(name).is_some() => Ok(()),
            None => Err(match bug_catalogue::nearest(name) {
                Some(near) => format!("did you mean {}?", quoted(near)),
                None => "`seaworthy list bugs` shows the names, as in \"read_unconfirmed\"".into(),
            }),
        }
    }

    /// Whether the system can run a bundled scenario, and must pass it.
    pub(crate) fn must_pass(&self, scenario: &Scenario) -> bool {
        let applies = match scenario.holds_for {
            Some(HoldsFor::AnySystem) => true,
            Some(HoldsFor::AnyRaft) => self.capabilities.shows_raft_state(),
            Some(HoldsFor::Seaworthy) | None => self.is_built_in(),
        };
        applies
            && scenario.needs_features.iter().all(|feature| self.capabilities.has(*feature))
            && self.validate(scenario).is_ok()
    }

    /// Changes a random scenario for the built-in system into one for this system; `None` if that is not possible.
    pub(crate) fn adapt(&self, mut scenario: Scenario, seed: u64) -> Option<Scenario> {
        if self.is_built_in() {
            return Some(scenario);
        }
        restrict(&mut scenario, &self.capabilities);
        for (number, event) in (0_u64..).zip(&mut scenario.timeline) {
            if let (Some(own), Action::Invoke { command, .. }) = (&self.own_commands, &mut event.action) {
                let is_read = Command::parse(command).is_ok_and(|command| command.is_read());
                *command = own.draw(seed ^ number << 32, is_read);
            }
        }
        self.validate(&scenario).is_ok().then_some(scenario)
    }
}
