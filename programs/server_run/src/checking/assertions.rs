//! Checks the assertions that a server's programs report. Each assertion is a separate property, which can be switched
//! off on its own.

use super::{Checks, ServerJudge, ServerWorldView};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::{About, Property, Quoted, Violation};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::HostId;
use seaworthy_wire::log_text::is_text;

/// The most characters of an assertion's text in a report.
const TEXT_MAX: usize = 500;

impl Checks {
    /// Notes whether data that a node writes to a file could be part of a log. A bare number, such as a process id, could not.
    pub(crate) fn look_for_words(&mut self, data: &[u8]) {
        if !self.has_written_words {
            self.has_written_words = is_text(data) && data.iter().any(u8::is_ascii_alphabetic);
        }
    }
}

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
                // Text in one of the `log_files` would have reached the assertion, so any words have gone to another file.
                Err(if self.checks.has_written_words {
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
