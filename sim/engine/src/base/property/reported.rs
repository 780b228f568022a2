//! A violation as users and files have it. The released structs have no field for the rule, so the detail ends with its name
//! in brackets, as the message of a linter does.

use super::{Property, PropertyRule, Sentence};
use seaworthy_core::types::NodeId;

/// The violation of a property, as a checker reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The property that does not hold.
    pub property: Property,
    /// The node responsible, or `None` if no single node is.
    pub node: Option<NodeId>,
    /// The contradictory facts, in a sentence or two that use the trace's notation (`n1@3`, `7@2`).
    pub detail: String,
}

impl From<super::Violation> for Violation {
    #[cold]
    fn from(super::Violation { property, rule, node, detail, .. }: super::Violation) -> Self {
        let detail = match rule {
            Some(rule) if !rule.is_whole_property() => format!("{detail} [{}]", rule.name),
            _ => detail,
        };
        Self { property, node, detail }
    }
}

impl From<Violation> for super::Violation {
    /// For a violation that a user has made.
    #[cold]
    fn from(Violation { property, node, detail }: Violation) -> Self {
        let (rule, detail) = (rule_in(property, &detail), without_rule(property, &detail).to_owned());
        Self { rule, node, ..Self::new(property, Sentence::quoted(detail)) }
    }
}

/// The detail of a reported violation without the name of its rule.
pub(crate) fn without_rule(property: Property, detail: &str) -> &str {
    let rule = rule_in(property, detail).filter(|rule| !rule.is_whole_property());
    rule.and_then(|rule| detail.strip_suffix(&format!(" [{}]", rule.name))).unwrap_or(detail)
}

/// The rule that the detail of a reported violation names.
pub(crate) fn rule_in(property: Property, detail: &str) -> Option<&'static PropertyRule> {
    let name = detail.strip_suffix(']').and_then(|text| text.rsplit_once(" [")).map(|(_, name)| name);
    PropertyRule::all_of(property).find(|rule| rule.is_whole_property() || Some(rule.name) == name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::property::rule::RULES;

    #[test]
    fn a_reported_violation_names_its_rule_whatever_else_its_text_has() {
        for rule in RULES {
            let reported = Violation::from(rule.violation(None, "a text with [order.indices]"));
            assert_eq!(rule_in(reported.property, &reported.detail), Some(*rule));
        }
    }
}
