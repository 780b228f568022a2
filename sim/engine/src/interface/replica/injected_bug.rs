//! What a system says about a deliberate bug of its own, which tests the checkers and the search.

use crate::base::property::{Property, PropertyName};
use seaworthy_core::injected_bug::{Bug, InjectedBugs};

/// One injected bug.
#[derive(Clone, Copy, Debug)]
pub struct InjectedBug {
    /// Name in scenario files.
    pub name: &'static str,
    /// An earlier name, which scenario files may still use.
    pub former_name: Option<&'static str>,
    /// The deviations of `seaworthy-core`: the bug itself, and others that remove what would mask it. Empty for a bug of
    /// another system, which asks [`Boot::has_bug`](super::Boot::has_bug). A bug that the core
    /// [knows by name](InjectedBugs::with_named) is not listed.
    pub bugs: &'static [Bug],
    /// What the node does wrong, as a sentence without a capital letter and a full stop.
    pub wrong: &'static str,
    /// Where the bug is documented.
    pub source: &'static str,
    /// The properties of which one must be the first that is violated, the most frequent one first. Empty for a bug
    /// that violates no property of a single run: two runs of the same seed differ. See also
    /// [`ANY_PROPERTY`](Self::ANY_PROPERTY).
    pub caught_by: &'static [Property],
    /// Number of nodes of the smallest cluster in which the bug has an effect.
    pub nodes: u64,
    /// The scenario that shows the bug; `None` if the swarm finds it.
    pub directed: Option<DirectedScenario>,
    /// Number of events in which a model checker showed the bug in another system, where that is known.
    pub depth: Option<u64>,
}

impl InjectedBug {
    /// The value of `caught_by` for a bug that any violation reveals.
    pub const ANY_PROPERTY: &[Property] = &[Property::Custom(PropertyName("any property"))];

    /// A bug of which only the name is known. Any violation reveals it.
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
#[easy_ext::ext(InjectedBugExt)]
pub impl InjectedBug {
    /// Whether a scenario that injects `name` means this bug.
    fn has_name(&self, name: &str) -> bool {
        self.name == name || self.former_name == Some(name)
    }

    /// Whether `property` may be the first that the bug violates.
    fn may_violate(&self, property: Property) -> bool {
        self.caught_by == Self::ANY_PROPERTY || self.caught_by.contains(&property)
    }
}

/// The deviations of the core that the named ones of `declared` make together.
pub(crate) fn deviations<'a>(
    declared: &[InjectedBug],
    names: impl IntoIterator<Item = &'a str>,
) -> InjectedBugs {
    let named =
        Vec::from_iter(names.into_iter().filter_map(|name| declared.iter().find(|bug| bug.has_name(name))));
    let variants = InjectedBugs::new(named.iter().flat_map(|bug| bug.bugs.iter().copied()));
    named.iter().fold(variants, |bugs, bug| bugs.with_named(bug.name).unwrap_or(bugs))
}

/// A scenario that shows a bug which the swarm finds too rarely, or never.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DirectedScenario {
    /// Name of a bundled scenario that injects the bug, and in which it is found with every seed.
    pub scenario: &'static str,
    /// Why the swarm finds the bug too rarely.
    pub why: &'static str,
}
