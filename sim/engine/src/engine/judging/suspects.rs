//! Collects the suspects of a run. A suspect ends the run only if the scenario asks for that, as the saved run of a suspect does.

use super::{Judge, WorldView};
use crate::base::property::{About, Property, Violation, rule};
use crate::engine::report::{Suspect, Suspects, former_suspect_id, suspect_id};
use crate::interface::replica::Replica;
use seaworthy_log_parsers::printable;

/// The most characters in a suspect's headline.
const HEADLINE_MAX: usize = 600;

impl<R: Replica> Judge<R> {
    /// Notes a violation of one of the `suspect` rules. Its role and its templates tell it from other suspects.
    ///
    /// # Errors
    /// With the same violation, if the scenario's `fail_on_suspects` names it.
    pub fn suspect(&mut self, run: &WorldView<'_, R>, violation: Violation) -> Result<(), Violation> {
        assert_eq!(violation.property, Property::SUSPECT, "any other violation fails the run");
        let rule = violation.rule.expect("each suspect has a rule");
        if self.checkers.is_none() || run.declaration.unchecked.excuses(rule) {
            return Ok(());
        }
        let id = suspect_id(rule, &violation.evidence);
        let former_id = former_suspect_id(rule, &violation.evidence);
        let is_named = |name: &String| *name == id || name == rule.name || Some(name) == former_id.as_ref();
        if run.scenario.fail_on_suspects.iter().any(is_named) {
            return Err(violation);
        }
        self.suspects.note(Suspect {
            id,
            former_id,
            is_known_by_former_id: false,
            rule,
            headline: printable(violation.detail.lines().next().unwrap_or_default(), HEADLINE_MAX),
            runs: 1,
            step: run.step,
            argument: None,
            seed: None,
            artifact: None,
            known: None,
        });
        Ok(())
    }

    /// Two leaders of one term are a violation only if the system declares that a term has one leader.
    pub(crate) fn suspect_two_leaders(&mut self, run: &WorldView<'_, R>) -> Result<(), Violation> {
        let Some((term, [first, second])) = self.checkers.as_ref().and_then(|it| it.two_leaders()) else {
            return Ok(());
        };
        let detail = format!("{first} and {second} were both leaders of term {}", term.0);
        self.suspect(run, rule::TWO_LEADERS_OF_TERM.violation(None, detail.about(&[&first, &second])))
    }

    pub(crate) fn take_suspects(&mut self) -> Suspects {
        std::mem::take(&mut self.suspects)
    }
}
