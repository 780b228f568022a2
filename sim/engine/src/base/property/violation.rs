//! A violation inside the simulator. It becomes [the public one](super::reported::Violation) when it ends a run.

use super::{Property, PropertyRule};
use seaworthy_core::types::NodeId;

/// The evidence that a property does not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub property: Property,
    /// `None` if the property has only one condition.
    pub(crate) rule: Option<&'static PropertyRule>,
    /// The node that broke it; `None` if it was not a single one.
    pub(crate) node: Option<NodeId>,
    /// The facts that contradict each other, without the name of the rule.
    pub detail: String,
    /// The declaration with which the same events would be no violation of this rule.
    pub(crate) declaration: Option<&'static str>,
}

impl Violation {
    /// A violation that is not that of a single node, of a property with one condition.
    pub(crate) fn new(property: Property, detail: String) -> Self {
        Self { property, rule: None, node: None, detail, declaration: None }
    }

    /// Keeps the declaration of its rule only if that would allow these events.
    pub(crate) fn allowed_if_declared(self, is_allowed: bool) -> Self {
        Self { declaration: self.declaration.filter(|_| is_allowed), ..self }
    }

    /// Names another declaration, if that would allow these events.
    pub(crate) fn or_allowed_by(self, declaration: &'static str, is_allowed: bool) -> Self {
        Self { declaration: is_allowed.then_some(declaration).or(self.declaration), ..self }
    }
}

impl PropertyRule {
    /// A violation of this rule.
    #[cold]
    pub(crate) fn violation(&'static self, node: impl Into<Option<NodeId>>, detail: String) -> Violation {
        Violation {
            property: self.property,
            rule: Some(self),
            node: node.into(),
            detail,
            declaration: self.declaration,
        }
    }
}
