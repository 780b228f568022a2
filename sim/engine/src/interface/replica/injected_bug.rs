//! Describes the deliberate bugs that a scenario can inject into a system, to test the checkers and the search.

use crate::base::property::{Property, PropertyName};
use seaworthy_core::injected_bug::{Bug, InjectedBugs};

/// Describes a deliberate bug, which is used to test the checkers and the search.
#[derive(Clone, Copy, Debug)]
pub struct InjectedBug {
    /// The name that scenario files use to inject the bug.
    pub name: &'static str,
    /// An earlier name, which scenario files may still use.
    pub former_name: Option<&'static str>,
    /// The switches to enable in `seaworthy-core`: the bug itself, and any others that disable code that would mask it.
    /// Other systems leave this empty, and call [`Boot::has_bug`](super::Boot::has_bug) instead.
    pub bugs: &'static [Bug],
    /// What the node does wrong, as a lowercase sentence without a full stop.
    pub wrong: &'static str,
    /// Where the bug is documented.
    pub source: &'static str,
    /// The properties that are expected to catch the bug, most likely first. A run's first violation must be one of
    /// them. Leave this empty for a bug that only shows up as a difference between two runs of the same seed. See also
    /// [`ANY_PROPERTY`](Self::ANY_PROPERTY).
    pub caught_by: &'static [Property],
    /// The smallest cluster size at which the bug has an effect.
    pub nodes: u64,
    /// A scenario that triggers the bug, or `None` if the swarm finds it unaided.
    pub directed: Option<DirectedScenario>,
    /// The number of events that a model checker needed to trigger the bug in another system, if known.
    pub depth: Option<u64>,
}

impl InjectedBug {
    /// Use this as `caught_by` to accept a violation of any property.
    pub const ANY_PROPERTY: &[Property] = &[Property::Custom(PropertyName("any property"))];

    /// Declares a bug by name alone. A violation of any property counts as finding it.
    pub const fn named(name: &'static str) -> Self {
        Self {
            name,
            former_name: None,
            bugs: &[],
            wrong: "",
            source: "",
            caught_by: Self::ANY_PROPERTY,
            nodes: 1,
            directed: None,
            depth: None,
        }
    }
}

#[doc(hidden)]
impl InjectedBug {
    /// Whether a scenario that injects `name` means this bug.
    pub fn has_name(&self, name: &str) -> bool {
        self.name == name || self.former_name == Some(name)
    }

    /// Whether `property` may be the first that the bug violates.
    pub fn may_violate(&self, property: Property) -> bool {
        self.caught_by == Self::ANY_PROPERTY || self.caught_by.contains(&property)
    }
}

/// Looks up each name in `declared`, and returns all the switches in `seaworthy-core` that those bugs enable.
pub(crate) fn deviations<'a>(
    declared: &[InjectedBug],
    names: impl IntoIterator<Item = &'a str>,
) -> InjectedBugs {
    let named = names.into_iter().filter_map(|name| declared.iter().find(|bug| bug.has_name(name)));
    InjectedBugs::new(named.flat_map(|bug| bug.bugs.iter().copied()))
}

/// A scenario written to trigger a bug that the swarm rarely or never finds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DirectedScenario {
    /// The name of a bundled scenario that injects the bug, and triggers it with every seed.
    pub scenario: &'static str,
    /// Why the swarm finds the bug too rarely.
    pub why: &'static str,
}
