//! `--inject`, `--without` and `--harms-only`: the options that add a bug to the system under test, or switch checks off.

use super::headings::{CHECKS, SELECTION};
use crate::frontend::cli::{Error, find_bug};
use clap::Args;
use seaworthy_engine::base::property::{Property, PropertyRule};
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Source;
use seaworthy_shared_types::name_of_message;
use serde_json::Value;

#[derive(Debug, Args)]
pub(crate) struct InjectArguments {
    /// Inject this bug into every scenario; see `list bugs` for the names
    #[arg(long = "inject", value_name = "BUG", help_heading = SELECTION)]
    pub(crate) bugs: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct WithoutArguments {
    /// Disable this property, rule or assertion; see `list properties rules` for the names
    #[arg(long = "without", value_name = "PROPERTY", global = true, help_heading = CHECKS, display_order = 90)]
    pub(super) properties: Vec<String>,
    /// Ignore broken rules, and report only harms such as wrong answers and lost data
    #[arg(long, global = true, help_heading = CHECKS, display_order = 91)]
    pub(super) harms_only: bool,
}

impl InjectArguments {
    /// Injects these bugs into the scenarios of `source`.
    pub(crate) fn apply(&self, simulator: &Simulator, source: Source) -> Result<Source, Error> {
        self.bugs.iter().try_fold(source, |source, name| Ok(source.with_bug(find_bug(simulator, name)?.name)))
    }
}

impl WithoutArguments {
    /// Disables the checks that these options name.
    pub(crate) fn apply(&self, simulator: Simulator) -> Result<Simulator, Error> {
        let simulator = if self.harms_only { simulator.harms_only() } else { simulator };
        self.properties.iter().try_fold(simulator, |simulator, name| {
            let property = match find_property(simulator.system(), name) {
                Err(_) if name.contains('.') => {
                    let rule = PropertyRule::to_switch_off(name).map_err(Error::Input)?;
                    return Ok(simulator.without_rule(rule));
                }
                property => property?,
            };
            if !property.can_be_switched_off() {
                return Err(Error::Input(format!(
                    "{property} cannot be switched off: a run cannot go on after its violation"
                )));
            }
            Ok(simulator.without(property))
        })
    }

    /// Formats these options for the commands that reports suggest.
    pub(crate) fn as_options(&self) -> String {
        let mut options: String =
            self.properties.iter().map(|name| format!(" --without {}", shell_quoted(name))).collect();
        if self.harms_only {
            options += " --harms-only";
        }
        options
    }
}

fn find_property(system: &SystemDescription, name: &str) -> Result<Property, Error> {
    // An SDK's assertion message can be any text, including one that looks like a property or a rule.
    if let Some(message) = name.strip_prefix("assertion=")
        && system.declaration.may_assert()
    {
        return Ok(Property::custom(&name_of_message(message)));
    }
    let custom = system.custom_properties().find(|property| property.name() == name);
    let kind_of_fact = || name.strip_prefix("facts_agree: ").map(Property::custom);
    let built_in = || serde_json::from_value(Value::from(name)).ok();
    if let Some(known) = custom.or_else(built_in).or_else(kind_of_fact) {
        return Ok(known);
    }
    // Assertions and facts are never declared, so we can't validate their names. A wrong name is harmless, because it
    // disables nothing.
    let near = nearest(name, system.checked_properties().map(Property::name));
    let looks_custom = name.contains(' ') || (near.is_none() && !name.contains('.'));
    let is_kind_of_fact = name.contains('#');
    if looks_custom && (system.declaration.may_assert() || is_kind_of_fact) {
        return Ok(Property::custom(&if is_kind_of_fact { name.into() } else { name_of_message(name) }));
    }
    let help = match near {
        Some(near) => format!("did you mean {near:?}?"),
        None => "`list properties` shows the names".to_owned(),
    };
    Err(Error::Input(format!("there is no property {name:?}; {help}")))
}
