//! Finds the parts of a handwritten scenario that never happened in any of its runs. A pass does not prove the
//! scenario's claim if such parts exist.

use crate::generators::Generator;
use crate::sweep::Source;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::engine::report::Gap;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{Action, Purpose};
use seaworthy_engine::scenarios::{Scenario, Unused, UnusedPart};

const SEE_WARNING: &str = "The warning about that place says why.";

/// A scenario that a user wrote, as opposed to a bundled or generated one.
#[derive(Clone, Debug)]
pub(crate) struct Handwritten {
    name: String,
    scenario: Box<Scenario>,
    /// Whether each fault is meant to happen. A property test draws its timeline at random, and a fix may take the target away from
    /// a fault in a regression test.
    is_deliberate: bool,
}

/// What the runs of one scenario have in common.
#[derive(Clone, Copy)]
pub(crate) struct Runs {
    pub(crate) count: u64,
    pub(crate) have_fault: bool,
    pub(crate) are_all_known: bool,
}

impl Handwritten {
    pub(crate) fn of(source: &Source) -> Option<Self> {
        let Source::Fixed { argument, file, scenario, .. } = source else { return None };
        (!source.is_bundled() && !Generator::has_made(scenario)).then(|| Self {
            name: path_argument(argument).to_string(),
            scenario: scenario.clone(),
            is_deliberate: file.is_some() && scenario.seeds.is_empty(),
        })
    }

    /// Lists the gaps in what the scenario exercised. `unused` holds the parts that none of the `runs` used.
    pub(crate) fn unexercised(&self, unused: &Unused, runs: Runs) -> Vec<Gap> {
        let mut gaps = Vec::from_iter(unused.parts.iter().filter_map(|part| self.timed_out_wait(*part)));
        gaps.extend(unused.parts.iter().filter_map(|part| self.unsent_message_kind(*part, unused)));
        if self.is_deliberate {
            // In a single run with some fault, it depends on the seed which of the other faults find their target.
            // So only the expectations that check nothing are reported then.
            let depends_on_seed = runs.count <= 1 && runs.have_fault;
            let parts = unused
                .parts
                .iter()
                .filter(|part| !depends_on_seed || matches!(part, UnusedPart::NotShown(..)));
            gaps.extend(parts.filter_map(|part| self.ineffective_part(*part, unused)));
            gaps.extend(self.stopped_before_faults(runs));
        }
        gaps.dedup();
        gaps
    }

    fn gap(&self, what: &str, remedy: &str) -> Gap {
        Gap::new(format!("in {}, {what}", self.name), remedy)
    }

    fn timed_out_wait(&self, part: UnusedPart) -> Option<Gap> {
        let UnusedPart::NoChange(position) = part else { return None };
        let Action::WaitUntil(wait) = &self.scenario.timeline[position].action else { return None };
        let situation = serialized_name(&wait.situation);
        Some(self.gap(
            &format!("the wait for `{situation}` at timeline[{position}] always timed out"),
            "Add the actions that lead to this situation, or raise `within`.",
        ))
    }

    /// The gap for an action on a kind of message that was never sent. The kind is probably misspelled, except in a
    /// regression test, whose fix may have removed the message.
    fn unsent_message_kind(&self, part: UnusedPart, unused: &Unused) -> Option<Gap> {
        let UnusedPart::UnknownKind(position) = part else { return None };
        let action = &self.scenario.timeline[position].action;
        let what = format!("no node sent a message for `{}`", action.text()?);
        let remedy = format!("Check its kind: {}", unused.instead_of_kind_in(action));
        let is_regression_test = !self.scenario.seeds.is_empty();
        if is_regression_test { None } else { Some(self.gap(&what, &remedy)) }
    }

    /// The gap for a fault, rule or expectation without effect. A fault that the user's own programs held back, for
    /// example with `stop_faults`, does not count.
    fn ineffective_part(&self, part: UnusedPart, unused: &Unused) -> Option<Gap> {
        let what = match part {
            UnusedPart::NoTarget(position)
            | UnusedPart::TooEarly(position)
            | UnusedPart::TooManyDown(position)
            | UnusedPart::Exempt(position)
            | UnusedPart::NeverDue(position)
                if self.scenario.timeline[position].action.facts().purpose == Purpose::Fault =>
            {
                format!("the fault at timeline[{position}] never happened")
            }
            UnusedPart::Rule(position) if self.names_unknown_message(position, unused) => {
                format!("rules[{position}] never matched a message")
            }
            UnusedPart::FaultPoint(position) => format!("fault_points[{position}] never fired"),
            UnusedPart::NotShown(position, _) => format!("expect[{position}] checks nothing"),
            _ => return None,
        };
        Some(self.gap(&what, SEE_WARNING))
    }

    /// A rule that matches nothing may only be a precaution, unless it names a kind of message that the system has never sent.
    fn names_unknown_message(&self, position: usize, unused: &Unused) -> bool {
        matches!(self.scenario.rules[position].kind, Some(kind @ MessageKind::Other(_)) if !unused.was_sent(kind))
    }

    fn stopped_before_faults(&self, runs: Runs) -> Option<Gap> {
        let has_fault =
            self.scenario.timeline.iter().any(|event| event.action.facts().purpose == Purpose::Fault);
        (has_fault && runs.are_all_known && !runs.have_fault).then(|| {
            self.gap(
                "every run stopped at a known cause before the first fault",
                "Fix that cause, or switch off its rule with --without.",
            )
        })
    }
}
