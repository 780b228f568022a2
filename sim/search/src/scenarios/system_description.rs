//! Describes the system under test to the code that reads, validates and generates its scenarios.

use super::surveyor::Surveyor;
use crate::files::tested::TestedFiles;
use crate::strategy::SearchStrategy;
use seaworthy_engine::base::collections::sorted_map::SortedSet;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::{Property, PropertyRule};
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::interface::custom_property::When;
use seaworthy_engine::interface::replica::InjectedBug;
use seaworthy_engine::scenarios::CommandText;
use seaworthy_engine::scenarios::model::{
    Action, FaultPointRule, HoldsFor, Operations, Scenario, TimelineEvent, Workload,
};
use seaworthy_engine::scenarios::random_operations::RandomOperations;
use seaworthy_engine::scenarios::restrictions::restrict;
use seaworthy_engine::scenarios::scalar::Ppm;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

/// An error message lists the names of all bugs if there are at most this many.
const LISTED_BUGS_MAX: usize = 20;

/// Describes a system under test as plain data, without its types or code. It holds everything that differs between
/// systems. The default describes `seaworthy-core` with the key-value store.
#[derive(Clone)]
pub struct SystemDescription {
    #[doc(hidden)]
    pub name: String,
    #[doc(hidden)]
    pub declaration: Declaration,
    /// The generators, shrinker and explainer for this kind of system.
    #[doc(hidden)]
    pub strategy: SearchStrategy,
    /// The narrowest class of bundled scenarios that it must pass.
    #[doc(hidden)]
    pub class: HoldsFor,
    #[doc(hidden)]
    pub bugs: Arc<[InjectedBug]>,
    /// The declared marks.
    #[doc(hidden)]
    pub marks: &'static [&'static str],
    #[doc(hidden)]
    pub fault_points: &'static [&'static str],
    /// Whether any random scenario may enable the fault points. Otherwise they fire only if a generator asks for them.
    #[doc(hidden)]
    pub draws_fault_points: bool,
    #[doc(hidden)]
    pub commands: Arc<dyn CommandText>,
    #[doc(hidden)]
    pub properties: Vec<(Property, When)>,
    /// The `S` of `Sweep::<S>`; `None` if it has no Rust type.
    #[doc(hidden)]
    pub type_in_tests: Option<String>,
    /// The installed program that contains this system, and can therefore replay the runs of its tests and fuzz
    /// targets.
    #[doc(hidden)]
    pub program: Option<&'static str>,
    /// Whether `bugs` saves and prints the run that finds each bug, before its table.
    #[doc(hidden)]
    pub saves_found_bugs: bool,
    /// Makes trial runs for the generators. Protocols and system files have one if the description came from their
    /// simulator.
    #[doc(hidden)]
    pub surveyor: Option<Arc<Surveyor>>,
    #[doc(hidden)]
    pub images: BTreeSet<UsedImage>,
    /// The real files of its program, and of the old version if it has one. Empty if the system is linked into this program.
    #[doc(hidden)]
    pub files: Vec<Arc<dyn TestedFiles>>,
}

/// The container image of a role, or of a whole system file that has no roles.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct UsedImage {
    /// The role's name, or empty for the whole file.
    pub role: String,
    /// The value of the `image` key, or else of the `root` key.
    pub name: String,
    /// The SHA-256 of its configuration.
    pub id: String,
}

impl SystemDescription {
    /// The real files that have changed since one of the system's runs first used them.
    #[doc(hidden)]
    pub fn changed_files(&self) -> Vec<String> {
        self.files.iter().flat_map(|files| files.changed()).collect()
    }

    /// Like [`changed_files`](Self::changed_files), after two runs that should be equal have differed. Any new name in a listed folder
    /// can explain that, and counts as changed from now on.
    #[doc(hidden)]
    pub fn blame_files(&self) -> Vec<String> {
        for files in &self.files {
            files.blame_listings();
        }
        self.changed_files()
    }

    /// Whether a real file belongs to one of the system's unpacked images.
    #[doc(hidden)]
    pub fn has_in_image(&self, path: &std::path::Path) -> bool {
        self.images.iter().any(|image| path.iter().any(|part| *part == *image.id))
    }
}

impl fmt::Debug for SystemDescription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl SystemDescription {
    /// Whether the system comes from a system file.
    #[doc(hidden)]
    pub fn is_file(&self) -> bool {
        self.surveyor.is_some() && self.declaration.server.is_some()
    }

    /// Describes a state machine that has no custom properties.
    #[doc(hidden)]
    pub fn new(
        name: String,
        declaration: Declaration,
        bugs: Vec<InjectedBug>,
        commands: Arc<dyn CommandText>,
    ) -> Self {
        Self {
            name,
            class: if declaration.capabilities.shows_raft_state() {
                HoldsFor::AnyRaft
            } else {
                HoldsFor::AnySystem
            },
            declaration,
            strategy: SearchStrategy::STATE_MACHINES,
            bugs: bugs.into(),
            marks: &[],
            fault_points: &[],
            draws_fault_points: true,
            commands,
            properties: Vec::new(),
            type_in_tests: None,
            program: None,
            saves_found_bugs: true,
            surveyor: None,
            images: BTreeSet::new(),
            files: Vec::new(),
        }
    }

    /// The name in reports and saved failures.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The system's name, followed by the properties and rules that are switched off.
    #[doc(hidden)]
    pub fn name_with_unchecked(&self) -> String {
        let unchecked: SortedSet<_> = self.declaration.unchecked.by_user.iter().collect();
        let mut text = self.name.clone();
        for property in unchecked.iter() {
            text += &format!(" without {property}");
        }
        for rule in PropertyRule::all().filter(|rule| self.declaration.unchecked.rules.contains(rule)) {
            text += &format!(" without {}", rule.name);
        }
        if self.declaration.unchecked.harms_only {
            text += ", harms only";
        }
        text
    }

    /// When a custom property, an assertion or a property of convergence is checked; `None` for all others.
    #[doc(hidden)]
    pub fn when(&self, property: Property) -> Option<When> {
        if property.definition().is_some_and(|row| row.is_eventual) {
            return Some(When::Eventually);
        }
        if let Some(&(_, when)) = self.properties.iter().find(|(custom, _)| *custom == property) {
            return Some(when);
        }
        let is_assertion = self.declaration.may_assert() && property.custom_name().is_some();
        is_assertion.then_some(When::Always)
    }

    /// Returns whether a property applies to the system and is enabled.
    pub fn checks(&self, property: Property) -> bool {
        self.declaration.checks(property)
    }

    /// The properties that are checked: the built-in ones, and then the custom ones.
    #[doc(hidden)]
    pub fn checked_properties(&self) -> impl Iterator<Item = Property> {
        let built_in = seaworthy_engine::base::property::TABLE.iter().map(|row| row.property);
        built_in.chain(self.custom_properties()).filter(|property| self.checks(*property))
    }

    /// The custom properties and the assertions that the system declares.
    #[doc(hidden)]
    pub fn custom_properties(&self) -> impl Iterator<Item = Property> {
        let assertions = self.declaration.assertions().iter().map(|name| Property::custom(name));
        let own = self.properties.iter().map(|(property, _)| *property);
        own.chain(assertions.filter(|assertion| self.properties.iter().all(|(other, _)| other != assertion)))
    }

    #[doc(hidden)]
    pub fn has(&self, feature: Feature) -> bool {
        self.declaration.capabilities.has(feature)
    }

    #[doc(hidden)]
    pub fn supports(&self, fault: FaultKind) -> bool {
        self.declaration.supports(fault)
    }

    #[doc(hidden)]
    pub fn shows_raft_state(&self) -> bool {
        self.declaration.capabilities.shows_raft_state()
    }

    pub(crate) fn min_voters(&self) -> u64 {
        self.declaration.capabilities.min_voters
    }

    /// The injected bug with this name.
    pub(crate) fn bug(&self, name: &str) -> Option<&InjectedBug> {
        self.bugs.iter().find(|bug| bug.has_name(name))
    }

    /// Finds the injected bug with this name, or returns an error that suggests valid names.
    #[doc(hidden)]
    pub fn find_bug(&self, name: &str) -> Result<&InjectedBug, String> {
        let help = || self.help_for_bug(name, |name| format!("{name:?}"));
        self.bug(name).ok_or_else(|| format!("there is no injected bug {name:?}; {}", help()))
    }

    /// Suggests valid names in place of an unknown bug name. `quoted` formats a name.
    #[doc(hidden)]
    pub fn help_for_bug(&self, name: &str, quoted: fn(&str) -> String) -> String {
        let names: Vec<&str> = self.bugs.iter().map(|bug| bug.name).collect();
        match (names.len(), nearest(name, names.iter().copied())) {
            (0, _) => format!(
                "{} declares none: add them to `Replica::BUGS`, or to `bugs` in a process's `hello`",
                self.name
            ),
            (1..=LISTED_BUGS_MAX, _) => format!("{} has: {}", self.name, names.join(", ")),
            (_, Some(near)) => format!("did you mean {}?", quoted(near)),
            (_, None) => format!("run `{} list bugs` to see the names, such as {:?}", program(), names[0]),
        }
    }

    /// Whether the claim of a scenario is about this kind of system.
    pub(crate) fn is_addressed_by(&self, scenario: &Scenario) -> bool {
        // Bundled scenarios inject faults before a server has started, and a server obeys none of their settings.
        if self.declaration.server.is_some() {
            return false;
        }
        match scenario.holds_for.unwrap_or(HoldsFor::Seaworthy) {
            HoldsFor::AnySystem => true,
            HoldsFor::AnyRaft => self.class != HoldsFor::AnySystem,
            class => self.class == class,
        }
    }

    /// Removes the marks, messages and installed snapshots that a bundled scenario expects, unless this is the built-in
    /// system. Another system may meet the claim in a different way, or not expose how it does.
    pub(crate) fn fit_bundled_expectations(&self, scenario: &mut Scenario) {
        if self.class != HoldsFor::Seaworthy {
            scenario.expect.retain(|expectation| !expectation.is_occurrence());
        }
    }

    /// Whether the system must pass a bundled scenario that is valid for it.
    pub(crate) fn must_pass(&self, scenario: &Scenario) -> bool {
        let unchecked = &self.declaration.unchecked;
        let unchecked_rules = PropertyRule::all().filter(|rule| unchecked.names(rule));
        let mut unchecked_properties =
            unchecked.by_user.iter().chain(unchecked_rules.map(|rule| &rule.property));
        self.is_addressed_by(scenario)
            && self.declaration.conflict_with(scenario).is_none()
            && scenario.needs_features.iter().all(|feature| self.declaration.capabilities.has(*feature))
            && !unchecked_properties.any(|property| scenario.expects_violation_of(*property))
    }

    /// Adapts a scenario that was not generated for this system, such as one from a user's function or a fuzzer's
    /// bytes. Returns `None` if the result is not valid.
    #[doc(hidden)]
    pub fn adapt(&self, mut scenario: Scenario, seed: u64) -> Option<Scenario> {
        restrict(&mut scenario, &self.declaration);
        self.add_commands_and_fault_points(&mut scenario, seed);
        self.validate(&scenario).ok()?;
        Some(self.declaration.with_defaults(&scenario).into_owned())
    }

    /// Gives a random scenario this system's commands, and enables the fault points that `seed` selects.
    pub(crate) fn add_commands_and_fault_points(&self, scenario: &mut Scenario, seed: u64) {
        if !self.declaration.has_clients {
            scenario.workload = None;
            scenario.network.client_loss = Ppm::ZERO;
        }
        self.adapt_commands(&mut scenario.timeline, &scenario.operations, seed);
        self.reset_fields_of_the_store(scenario);
        // Leave a server's fault points alone: its generator chooses lower rates, and may have left all of them off on purpose.
        if self.draws_fault_points && self.declaration.server.is_none() && scenario.fault_points.is_empty() {
            let rules = self.fault_points.iter().filter_map(|name| FaultPointRule::random(name, seed));
            scenario.fault_points.extend(rules);
        }
    }

    /// Resets the fields that only the key-value store reads, if this system has commands of its own.
    pub(crate) fn reset_fields_of_the_store(&self, scenario: &mut Scenario) {
        if let Some(workload) = &mut scenario.workload
            && !self.commands.are_of_the_store()
        {
            let defaults = Workload::default();
            workload.commands = defaults.commands;
            workload.keys = defaults.keys;
        }
    }

    /// Replaces the commands of the key-value store by those of this system's application. Leaves out an operation whose text
    /// cannot be read back, such as JSON with a number that is not finite.
    #[doc(hidden)]
    pub fn adapt_commands(&self, timeline: &mut Vec<TimelineEvent>, operations: &Operations, seed: u64) {
        if !self.declaration.workloads().is_empty() {
            return RandomOperations::fill(timeline, self.declaration.workloads(), operations, seed);
        }
        if !self.declaration.has_clients {
            timeline.retain(|event| !matches!(event.action, Action::Invoke { .. }));
        }
        for (number, mut event) in (0_u64..).zip(std::mem::take(timeline)) {
            let event_seed = seed ^ (number << 32);
            if let Action::Invoke { command, .. } = &mut event.action
                && let Some(own) = self.commands.instead_of(command, event_seed)
            {
                if self.commands.check(&own).is_err() {
                    continue;
                }
                *command = own;
            }
            timeline.push(event);
        }
    }
}
