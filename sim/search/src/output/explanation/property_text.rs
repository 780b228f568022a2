//! Writes the sentences that define a violated property or rule, and that advise the user what to do about it.

use seaworthy_engine::base::property::{Property, PropertyRule};
use seaworthy_engine::engine::report::RunReport;

/// The definition of `property` as a sentence, with its source.
pub(crate) fn statement(property: Property) -> String {
    statement_for(property, true)
}

/// Like [`statement`], but leaves out Raft's terminology and citations unless the system `is_raft`.
pub fn statement_for(property: Property, is_raft: bool) -> String {
    match property.definition() {
        Some(row) if is_raft => row.statement().to_owned(),
        Some(row) => row.statement_without_raft(),
        None => format!("Custom property: {}.", property.name()),
    }
}

/// Says whether a violation harms users or only breaks an internal rule. Returns `None` for a custom property, whose
/// author already knows. `declaration` names what the system could declare to make the same events legal.
pub(super) fn harm_or_rule(report: &RunReport, declaration: Option<&str>) -> Option<String> {
    let property = report.violated()?;
    let broken = report.evidence().rule;
    // A custom property has no definition.
    property.definition()?;
    let is_harm = PropertyRule::is_harm(property, broken);
    match broken {
        Some(PropertyRule { name, risk: Some(risk), .. }) if property == Property::SUSPECT => Some(format!(
            "This is only a suspect: a correct system might do the same. If it is a bug, {risk}. If not, list its id in \
             `--known`, or use `--without {name}`."
        )),
        Some(rule) if !is_harm => Some(format!("Broken rule: {}", rule_text(rule, declaration))),
        _ => is_harm.then(|| {
            let advice =
                declaration.map(|name| format!(" If the system has its own `{name}`, declare them."));
            format!("This violation can affect the users of the system.{}", advice.unwrap_or_default())
        }),
    }
}

/// Says what a rule demands, what can go wrong without it, and how a system with another design can opt out.
pub fn rule_text(rule: &PropertyRule, declaration: Option<&str>) -> String {
    let PropertyRule { name, statement, .. } = rule;
    let risk = rule.risk.map_or("A violation can affect the users of the system.".into(), |risk| {
        format!("Otherwise {risk}.")
    });
    let advice = match declaration {
        _ if rule.is_essential => "It cannot be switched off.".into(),
        Some(declaration) => {
            format!("If your design differs, declare `{declaration}`, or use `--without {name}`.")
        }
        None => format!("If your design differs, use `--without {name}`."),
    };
    format!("{statement} {risk} {advice}")
}
