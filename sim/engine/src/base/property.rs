//! The properties that checkers verify, and their violations.
//!
//! Some built-in properties are variants of [`Property`], and the others are constants, such as [`Property::CATCH_UP`]. The manual
//! shows both spellings. A constant holds a reserved name in [`Property::Custom`], and files write it like a variant.

mod table;
mod names;
pub mod rule;
mod subjects;
mod evidence;
mod violation;
pub mod broken_rules;

pub use evidence::{DiskFault, Evidence, FormerFailure, LastingError, Repeats, UnconfirmedRead};
pub use rule::PropertyRule;
pub use subjects::About;
pub use subjects::{Quoted, Sentence, Subject, Subjects};
pub(crate) use table::Need;
pub use table::Property;
pub use table::{Definition, TABLE};
pub use violation::Violation;

use super::text::interned_text::interned;
use broken_rules::BrokenRules;
use seaworthy_core::types::NodeId;
use std::fmt;
use std::sync::Arc;

/// The name of a custom property. Names are interned for the life of the process, so that [`Property`] can be `Copy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
pub struct PropertyName(pub &'static str);

impl PropertyName {
    fn new(name: &str) -> Self {
        Self(interned(name))
    }
}

impl<'de> serde::Deserialize<'de> for PropertyName {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::new(&String::deserialize(deserializer)?))
    }
}

impl Property {
    /// The custom property with this name.
    pub fn custom(name: &str) -> Self {
        Self::Custom(PropertyName::new(name))
    }

    /// Returns the name of a user-defined property, or `None` for a built-in one.
    pub fn custom_name(self) -> Option<&'static str> {
        self.definition().is_none().then(|| self.name())
    }
}

#[doc(hidden)]
impl Property {
    /// The property's row in the table, or `None` for a custom property.
    pub fn definition(self) -> Option<&'static Definition> {
        TABLE.iter().find(|row| row.property == self)
    }

    /// The name, whether it is built in or not.
    pub fn name(self) -> &'static str {
        match (self.definition(), self) {
            (Some(row), _) => row.name,
            (None, Self::Custom(name)) => name.0,
            (None, _) => unreachable!("each variant comes from a row"),
        }
    }

    /// Whether a wrong answer violates the property. That is a harm, even if all the property's rules are only early signs of it.
    pub(crate) fn judges_answers(self) -> bool {
        self.definition().is_some_and(|row| row.judges_answers)
    }

    /// Whether every violation of the property is only an early sign of a harm.
    fn has_only_warnings(self) -> bool {
        let mut rules = PropertyRule::all_of(self).peekable();
        !self.judges_answers() && rules.peek().is_some() && rules.all(|rule| rule.risk.is_some())
    }

    /// Whether the property can be disabled, which requires that a run can continue after violating it.
    pub fn can_be_switched_off(self) -> bool {
        self.definition().is_none_or(|row| !row.is_essential)
    }
}

impl fmt::Display for Property {
    /// The name in reports, as in `election_safety`. A custom property's name is quoted.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.custom_name() {
            None => f.write_str(self.name()),
            Some(custom) => write!(f, "{custom:?}"),
        }
    }
}

/// The properties and rules that are switched off.
#[derive(Clone, Debug, Default)]
pub struct Unchecked {
    /// The properties that the system doesn't promise.
    pub(crate) by_system: &'static [Property],
    /// The properties disabled by `System::without` or `--without`, and the ones that a search is looking past.
    pub by_user: Vec<Property>,
    /// The properties in `by_user` that the run violated on its way to the violation that its scenario expects.
    pub passed: Vec<Property>,
    /// The individual rules that the system or the user switched off. This never includes an essential rule.
    pub rules: Vec<&'static PropertyRule>,
    /// Whether to check only the rules whose violation is a harm in itself, such as a wrong answer or lost data.
    pub harms_only: bool,
    /// If set, all checkers run, and this collects the violations that only `harms_only` excuses.
    pub broken_rules: Option<Arc<BrokenRules>>,
}

impl Unchecked {
    /// Whether a whole property is switched off.
    pub fn contains(&self, property: Property) -> bool {
        let is_listed = self.by_system.contains(&property) || self.by_user.contains(&property);
        // To collect `broken_rules`, even the checkers that can't find a harm must run.
        let skips_warnings = self.harms_only && self.broken_rules.is_none();
        let is_off = is_listed || (skips_warnings && property.has_only_warnings());
        is_off && property.can_be_switched_off()
    }

    /// Whether the assertion or the kind of facts with this name is switched off.
    pub fn has_custom(&self, name: &str) -> bool {
        self.by_system.iter().chain(&self.by_user).any(|property| property.custom_name() == Some(name))
    }

    /// Whether a rule is switched off by its own name, or by `harms_only`.
    pub fn names(&self, rule: &PropertyRule) -> bool {
        self.rules.contains(&rule) || self.harms_only && rule.can_be_followed()
    }

    /// Whether a rule is switched off, alone or with its property.
    pub fn excuses(&self, rule: &PropertyRule) -> bool {
        !rule.is_essential && (self.names(rule) || self.contains(rule.property))
    }

    /// Reports a violation of `rule`. Returns `Ok` if the rule is switched off, so that the checker continues with the next.
    #[cold]
    pub(crate) fn report(
        &self,
        rule: &'static PropertyRule,
        node: NodeId,
        detail: impl Into<Sentence>,
    ) -> Result<(), Violation> {
        self.filter_violation(rule.violation(node, detail))
    }

    /// Drops the violation if its rule or property is switched off. A violation of a rule that other checkers rely on is
    /// kept, so that the caller can stop those checkers.
    #[inline(always)]
    pub fn filter(&self, verdict: Result<(), Violation>) -> Result<(), Violation> {
        match verdict {
            Ok(()) => Ok(()),
            Err(violation) => self.filter_violation(violation),
        }
    }

    #[cold]
    #[inline(never)]
    fn filter_violation(&self, violation: Violation) -> Result<(), Violation> {
        let is_dropped = match violation.rule {
            Some(rule) => {
                let is_relied_on = rule.leaves.is_some();
                !is_relied_on && self.excuses(rule)
            }
            None => self.contains(violation.property),
        };
        if !is_dropped {
            return Err(violation);
        }
        self.note_excused(&violation);
        Ok(())
    }

    /// Records a violation that doesn't end the run, if only `harms_only` excuses it.
    pub(crate) fn note_excused(&self, violation: &Violation) {
        let Some(broken_rules) = &self.broken_rules else { return };
        let Some(rule) = violation.rule else { return };
        let is_off_by_name = self.rules.contains(&rule) || self.contains(rule.property);
        if !is_off_by_name {
            broken_rules.note(rule, violation.node);
        }
    }
}
