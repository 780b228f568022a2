//! The assertions of a server, and the kinds of its facts. Each is a cause of its own, with its own switch.

use super::{Judge, Situation, Stop};
use crate::base::declaration::Declaration;
use crate::base::excuse::Excuse;
use seaworthy_printed::log_template::{Masks, template};
use crate::base::property::{About, Property, Quoted, Violation};
use crate::base::short_text::printable;
use crate::checking::{Disagreement, Statement, kind_of_fact};
use seaworthy_terms::HostId;
use crate::interface::replica::Replica;

/// The most characters of an assertion's text in a report.
const TEXT_MAX: usize = 500;

impl<R: Replica> Judge<R> {
    /// A host has reached an assertion. `failure` is its text, if it does not hold.
    pub(crate) fn on_assertion(
        &mut self,
        run: &Situation<'_, R>,
        host: HostId,
        name: String,
        failure: Option<&str>,
    ) -> Result<(), Violation> {
        let verdict = match failure.map(|text| printable(text, TEXT_MAX)) {
            Some(text) if self.checkers.is_some() && !run.declaration.unchecked.has_custom(&name) => {
                let detail = format!(
                    "{} finds the assertion false{}{text}",
                    run.name_of(host),
                    if text.is_empty() { "" } else { ": " }
                )
                .about(&[&Quoted(&text)]);
                let mut violation = Violation::new(Property::custom(&name), detail);
                violation.evidence.message = failure.map(template).filter(|message| !message.is_empty());
                Err(Violation { node: host.node(), ..violation })
            }
            _ => Ok(()),
        };
        self.assertions.insert(name);
        verdict
    }

    /// Each declared assertion, and whether the run has judged it.
    pub(super) fn judged_assertions(
        &self,
        run: &Situation<'_, R>,
        stop: &Stop,
    ) -> Vec<(&'static str, Result<(), Excuse>)> {
        let Some(server) = &run.declaration.server else { return Vec::new() };
        let judged = |name: &String| {
            if run.declaration.unchecked.has_custom(name) {
                Err(Excuse::SwitchedOff)
            } else if let Some(excuse) = server.idle_checks.get(name) {
                Err(*excuse)
            } else if self.assertions.contains(name) {
                Ok(())
            } else if *stop == Stop::Ended && server.forbidden_lines.contains(name) {
                Err(Excuse::NothingLogged)
            } else {
                Err(Excuse::NoOccasion)
            }
        };
        let names = server.assertions.iter().chain(server.idle_checks.keys());
        names.map(|name| (Property::custom(name).name(), judged(name))).collect()
    }

    /// Whether a node has stated this fact before.
    pub(crate) fn is_repeated(&self, key: &str, statement: &Statement) -> bool {
        self.facts.is_repeated(key, statement)
    }

    /// A fact that a node has stated waits for no write any more. The error comes with its evidence.
    pub(crate) fn on_statement(
        &mut self,
        declaration: &Declaration,
        nodes: usize,
        key: String,
        statement: Statement,
    ) -> Result<(), (Violation, Box<Disagreement>)> {
        let Err(disagreement) = self.facts.count(key, statement) else { return Ok(()) };
        let kinds = [Masks::Current, Masks::Released].map(|masks| kind_of_fact(&disagreement.key, masks));
        if kinds.iter().any(|kind| declaration.unchecked.has_custom(kind)) {
            return Ok(());
        }
        Err((disagreement.violation(&|node| declaration.name_of(node, nodes)), disagreement))
    }
}
