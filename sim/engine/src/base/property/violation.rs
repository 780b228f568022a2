//! A violation as a checker reports it. The report of the run adds the time and the step.

use super::{DiskFault, Evidence, FormerFailure, Property, PropertyRule, Sentence};
use crate::base::history::OperationId;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::log_template::DualTemplates;
use seaworthy_log_parsers::signature::Signature;

/// A checker's finding that a property does not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub property: Property,
    /// The broken rule, or `None` if the property has only one condition.
    pub rule: Option<&'static PropertyRule>,
    /// The node that broke the property, or `None` if no single node did.
    pub node: Option<NodeId>,
    /// The facts that contradict each other, without the name of the rule.
    pub detail: String,
    /// The declaration that would make the same events acceptable, if there is one.
    pub declaration: Option<&'static str>,
    /// The evidence is boxed to keep the `Result` that every check returns small.
    pub evidence: Box<Evidence>,
}

impl Violation {
    /// Creates a violation that names neither a rule nor a node.
    #[cold]
    pub fn new(property: Property, detail: impl Into<Sentence>) -> Self {
        let Sentence { text: detail, subjects } = detail.into();
        let evidence = Box::new(Evidence { subjects: *subjects, ..Evidence::default() });
        Self { property, rule: None, node: None, detail, declaration: None, evidence }
    }

    /// The detail as reports print it.
    pub fn text(&self) -> String {
        PropertyRule::append_name(self.rule, &self.detail)
    }

    /// Replaces the evidence, but keeps the existing subjects.
    pub fn with_evidence(mut self, evidence: Evidence) -> Self {
        *self.evidence = Evidence { subjects: std::mem::take(&mut self.evidence.subjects), ..evidence };
        self
    }

    pub fn with_unanswered(mut self, operation: Option<OperationId>) -> Self {
        self.evidence.unanswered = operation;
        self
    }

    /// Adds the file and the line of a panic.
    pub fn at_place(mut self, place: Option<String>) -> Self {
        self.evidence.place = place;
        self
    }

    /// Adds the template of the message of a panic or an exit.
    pub fn with_message(mut self, template: String) -> Self {
        self.evidence.message = Some(template);
        self
    }

    /// Adds the log patterns of the printed lines that explain the failure.
    pub fn with_templates(mut self, templates: Vec<String>) -> Self {
        self.evidence.templates.0 = Some(templates);
        self
    }

    /// Adds the `current` log patterns. If earlier releases derived other patterns, the id that they gave this failure
    /// still matches it. Call this after adding all other evidence.
    pub fn with_dual_templates(self, DualTemplates { current, released }: DualTemplates) -> Self {
        if current == released {
            return self.with_templates(current);
        }
        let former = self.clone().with_templates(released);
        self.with_templates(current).formerly(former)
    }

    /// Notes that 0.1.6 reported this failure as `former`, so that the id from that release keeps matching. Call this once `former`
    /// is complete, because later changes to this violation do not reach it.
    pub fn formerly(mut self, former: Self) -> Self {
        self.evidence.former.0 = Some(former.into_former());
        self
    }

    /// Keeps the id of `rule` matching, because releases up to 0.1.7 noticed this mistake only when it broke that rule.
    pub(crate) fn formerly_of(self, rule: &'static PropertyRule) -> Self {
        self.formerly(rule.violation(None, ""))
    }

    /// Describes this violation as 0.1.6 did.
    pub fn into_former(mut self) -> Box<FormerFailure> {
        if let Some(former) = self.evidence.former.0.take() {
            return former;
        }
        self.evidence.rule = self.named_rule();
        Box::new(FormerFailure { property: self.property, evidence: *self.evidence })
    }

    /// The broken rule or, if none is set, the rule that stands for the whole property.
    pub(crate) fn named_rule(&self) -> Option<&'static PropertyRule> {
        self.rule.or_else(|| PropertyRule::all_of(self.property).find(|rule| rule.is_whole_property()))
    }

    /// Adds the signature that identifies a panic across rebuilds.
    pub fn with_signature(mut self, signature: Signature) -> Self {
        self.evidence.signature = Some(signature);
        self
    }

    /// Notes that the violation's text quotes the input of a process.
    pub fn quoting_input(mut self) -> Self {
        self.evidence.quotes_input = true;
        self
    }

    /// Adds the fault to the evidence, but not to the text, because nothing shows yet that the failure needs it.
    pub fn add_disk_fault(&mut self, fault: DiskFault) {
        self.evidence.disk_fault = Some(fault);
    }

    /// Suggests the rule's declaration only if declaring it would allow these events.
    pub(crate) fn allowed_if_declared(self, is_allowed: bool) -> Self {
        if is_allowed { self } else { Self { declaration: None, ..self } }
    }

    /// Suggests `declaration` instead, if declaring it would allow these events.
    pub(crate) fn or_allowed_by(self, declaration: &'static str, is_allowed: bool) -> Self {
        if is_allowed { Self { declaration: Some(declaration), ..self } } else { self }
    }
}

impl PropertyRule {
    /// Appends the rule's name in brackets, as a linter does, unless the property's name says as much.
    pub(crate) fn append_name(rule: Option<&Self>, detail: &str) -> String {
        match rule.filter(|rule| !rule.is_whole_property()) {
            Some(rule) => format!("{detail} [{}]", rule.name),
            None => detail.to_owned(),
        }
    }

    /// A violation of this rule.
    #[cold]
    pub fn violation(
        &'static self,
        node: impl Into<Option<NodeId>>,
        detail: impl Into<Sentence>,
    ) -> Violation {
        Violation {
            rule: Some(self),
            node: node.into(),
            declaration: self.declaration,
            ..Violation::new(self.property, detail)
        }
    }
}

impl FormerFailure {
    /// Whether the two differ in anything that an id is made from, apart from lasting errors.
    pub fn gives_other_id_than(&self, violation: &Violation) -> bool {
        let former = &self.evidence;
        let current = &*violation.evidence;
        let rule_matters = self.property != Property::NoPanic;
        self.property != violation.property
            || (rule_matters && former.rule != violation.named_rule())
            || former.templates.0 != current.templates.0
            || former.signature != current.signature
            || former.kind_of_fact != current.kind_of_fact
            || former.role != current.role
            || former.disk_fault != current.disk_fault
    }
}
