//! Collects the excuses of a run: the properties that apply to the system, and that the run has not judged.

use super::{Judge, Situation, Stop};
use crate::base::excuse::Excuse;
use crate::base::property::{Property, TABLE};
use crate::engine::report::NotJudged;
use crate::interface::replica::Replica;

impl<R: Replica> Judge<R> {
    /// What a run has not judged that has ended for this reason.
    pub(crate) fn not_judged(&self, run: &Situation<'_, R>, stop: &Stop) -> NotJudged {
        let Some(checkers) = &self.checkers else { return NotJudged::default() };
        let (declaration, has_answer) = (run.declaration, 0 < run.counts.operations.ok);
        let recovery = match stop {
            _ if !run.scenario.liveness.check => Err(Excuse::Settings),
            Stop::Ended | Stop::Missed(_) if run.is_healed => Ok(()),
            _ => Err(Excuse::ShortRun),
        };
        let built_in = TABLE.iter().filter(|row| declaration.has_all(row.needs)).filter_map(|row| {
            let result = match row.property {
                property if declaration.unchecked.contains(property) => Err(Excuse::SwitchedOff),
                _ if row.judges_answers && !has_answer => Err(Excuse::NoAnswer),
                Property::NoPanic if self.has_excused_exit => Err(Excuse::DiskFault),
                property if row.is_eventual || property == Property::Liveness => recovery,
                property => checkers.was_judged(property)?,
            };
            Some((row.name, result.err()?))
        });
        let switched_off =
            declaration.unchecked.by_user.iter().filter(|property| property.custom_name().is_some());
        let eventual = self.custom.iter().flat_map(|custom| &custom.eventual);
        let custom = switched_off
            .map(|property| (*property, Excuse::SwitchedOff))
            .chain(eventual.filter_map(|property| Some((*property, recovery.err()?))));
        let abandoned = checkers.abandoned().into_iter().flat_map(|(_, properties)| properties);
        let lacking = abandoned
            .map(|property| (property, Excuse::BrokenRule))
            .chain(checkers.lacks_followers().into_iter().map(|property| (property, Excuse::NoFollowers)));
        let named = |(property, excuse): (Property, Excuse)| (property.name(), excuse);
        let violated =
            if let Stop::Violation(violation) = stop { Some(violation.property.name()) } else { None };
        let excuses = lacking
            .map(named)
            .chain(built_in)
            .chain(custom.map(named))
            .filter(|(name, _)| Some(*name) != violated);
        NotJudged::of_run(excuses, self.was_asked && !has_answer)
    }
}
