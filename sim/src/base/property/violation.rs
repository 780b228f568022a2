//! A violation inside the simulator. It becomes [the public one](super::reported::Violation) when it ends a run.

use super::{Property, PropertyRule};
use seaworthy_core::types::NodeId;

/// The evidence that a property does not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Violation {
    pub(crate) property: Property,
    /// `None` if the property has only one condition.
    pub(crate) rule: Option<&'static PropertyRule>,
    /// The node that broke it; `None` if it was not a single one.
    pub(crate) node: Option<NodeId>,
    /// The facts that contradict each other, without the name of the rule.
    pub(crate) detail: String,
}

impl Violation {
    /// A violation that is not that of a single node, of a property with one condition.
    pub(crate) fn new(property: Property, detail: String) -> Self {
        Self { property, rule: None, node: None, detail }
    }
}

impl PropertyRule {
    /// A violation of this rule.
    #[cold]
    pub(crate) fn violation(&'static self, node: impl Into<Option<NodeId>>, detail: String) -> Violation {
        Violation { property: self.property, rule: Some(self), node: node.into(), detail }
    }
}
