//! Checks the assertions that a server's programs report. Each assertion is a separate property, which can be switched
//! off on its own.

use super::{ServerJudge, ServerWorldView};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::{About, Property, Quoted, Violation};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::HostId;

/// The most characters of an assertion's text in a report.
const TEXT_MAX: usize = 500;

impl<R: Replica> ServerJudge<'_, R> {
    /// Handles an assertion that a host has reached. `failure` is its message, if it does not hold.
    pub(crate) fn on_assertion(
        &mut self,
        run: &ServerWorldView<'_, R>,
        host: HostId,
        name: String,
        failure: Option<&str>,
    ) -> Result<(), Violation> {
        let verdict = match failure.map(|text| printable(text, TEXT_MAX)) {
            Some(text) if self.common.is_checking() && !run.declaration.unchecked.has_custom(&name) => {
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
        self.checks.assertions.insert(name);
        verdict
    }

    /// Each declared assertion, and whether the run has judged it.
    pub(super) fn judged_assertions(
        &self,
        run: &ServerWorldView<'_, R>,
        stop: &Stop,
    ) -> Vec<(&'static str, Result<(), Excuse>)> {
        let Some(server) = &run.declaration.server else { return Vec::new() };
        let judged = |name: &String| {
            if run.declaration.unchecked.has_custom(name) {
                Err(Excuse::SwitchedOff)
            } else if let Some(excuse) = server.idle_checks.get(name) {
                Err(*excuse)
            } else if self.checks.assertions.contains(name) {
                Ok(())
            } else if *stop == Stop::Ended && server.forbidden_lines.contains(name) {
                // Any line in the output or in one of the `log_files` would have reached the assertion.
                Err(if self.checks.has_text_in_other_file {
                    Excuse::TextInOtherFile
                } else {
                    Excuse::NothingLogged
                })
            } else {
                Err(Excuse::NoOccasion)
            }
        };
        let names = server.assertions.iter().chain(server.idle_checks.keys());
        names.map(|name| (Property::custom(name).name(), judged(name))).collect()
    }
}
