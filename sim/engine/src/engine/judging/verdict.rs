//! The last checks of a run, and its verdict.

use super::{Judge, Situation};
use crate::base::catch_panic::catch_panic;
use crate::base::design::DeclaredDesign;
use crate::base::observation::Fact;
use crate::base::property::{Property, Violation, reported};
use crate::checking::Observation;
use crate::engine::report::{Cutoff, FoundViolation, FoundViolationExt, Verdict};
use crate::interface::custom_property::When;
use crate::interface::replica::Replica;
use crate::scenarios::model::Scenario;

/// Why a run ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// It reached its regular end.
    Ended,
    /// A property does not hold.
    Violation(reported::Violation),
    /// An expectation of the scenario was not met: which one.
    Missed(String),
    /// It reached a limit.
    Cutoff(Cutoff),
}

impl From<reported::Violation> for Stop {
    fn from(violation: reported::Violation) -> Self {
        Self::Violation(violation)
    }
}

impl From<Violation> for Stop {
    #[cold]
    fn from(violation: Violation) -> Self {
        Self::Violation(violation.into())
    }
}

impl Stop {
    /// The verdict of a run of `scenario` that has ended for this reason.
    pub(crate) fn verdict(&self, scenario: &Scenario) -> Verdict {
        match self {
            Self::Ended => Verdict::Ok,
            Self::Cutoff(_) => Verdict::Cutoff,
            Self::Missed(_) => Verdict::Expectation,
            Self::Violation(violation) if scenario.expects_violation_of(violation.property) => Verdict::Ok,
            Self::Violation(_) => Verdict::Violation,
        }
    }
}

/// A panic ends a run as a violation, so that it has a trace and can be shrunk.
pub(crate) fn until_panic(work: impl FnOnce() -> Stop) -> Stop {
    catch_panic(work).unwrap_or_else(|panic| Violation::new(Property::NoPanic, panic.to_string()).into())
}

impl<R: Replica> Judge<R> {
    /// Checks the properties at the regular end of a run.
    pub(crate) fn check_end(&mut self, run: &Situation<'_, R>) -> Result<(), Stop> {
        if self.is_in_calm_period() { Ok(()) } else { self.check_final_state(run) }
    }

    /// Checks what must hold once the members have converged.
    pub(super) fn check_final_state(&mut self, run: &Situation<'_, R>) -> Result<(), Stop> {
        if !self.cannot_recover {
            self.observe(Observation::Fact(&Fact::Ended))?;
        }
        self.operations.on_end(None)?;
        self.has_checked_end = true;
        Ok(self.check_custom(run, When::AtEnd)?)
    }

    /// Keeps what the reported form of a violation has no field for.
    #[cold]
    pub(super) fn note_advice(&mut self, violation: Violation) -> Violation {
        self.advice = violation.rule.zip(violation.declaration);
        violation
    }

    /// The declaration that the design lacks, and with which this would be no violation.
    pub(crate) fn missing_declaration(
        &self,
        found: &FoundViolation,
        design: &DeclaredDesign,
    ) -> Option<&'static str> {
        let (rule, declaration) = self.advice?;
        (found.broken_rule() == Some(rule) && !design.has(declaration)).then_some(declaration)
    }

    /// How a run ends in which nothing has failed.
    pub(crate) fn regular_end(&self) -> Stop {
        if self.operations.is_undecided() { Stop::Cutoff(Cutoff::Linearizability) } else { Stop::Ended }
    }

    /// The violation of a workload that has waited for the end of the run.
    pub(crate) fn doubt(&mut self) -> Option<Stop> {
        self.operations.on_end(None).err().map(Stop::from)
    }

    /// The violation to report: a mistake of the application that explains this one, or else itself.
    pub(crate) fn cause_of(&mut self, violation: reported::Violation) -> Stop {
        self.operations.on_end(Some(violation.property)).map_or_else(Stop::from, |()| violation.into())
    }
}
