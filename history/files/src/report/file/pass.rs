//! Reads and checks a history, repeating that as often as it takes to learn how the file must be read.

use super::survey::{Survey, Surveyed};
use super::{FileError, FileOptions, KEPT_MAX, Open};
use crate::formats::{
    EventSource, Format, Function, Intervals, Observed, Origins, ReadError, ReadOptions, Role, Rounding,
    ValueMeaning, means_no_value,
};
use crate::report::by_rules::{Findings, Judgement};
use crate::report::long_history::Reading;
use crate::report::recordings::{judge_events, model_of};
use crate::report::standard_model::{check_workload, usual_initial};
use crate::report::unknown_initial::check_with_unknown_initial;
use crate::report::{CheckOptions, Counterexample, Detail, Report, ReportedVerdict, StandardModel, Workload};
use seaworthy_history::workloads;
use seaworthy_history::{CycleStep, Value};

/// The maximum number of operations that a [`Survey`] remembers.
const SURVEYED_MAX: usize = 200_000;

/// The reading that gives a history its verdict.
pub(super) struct FinalPass {
    pub(super) pass: Pass,
    /// The user's options, extended with what earlier readings have shown.
    pub(super) options: FileOptions,
    /// The columns that the user has named, and that match no field.
    pub(super) unmatched: Vec<(Role, String)>,
    /// Whether the user has not said what orders the events.
    pub(super) are_times_open: bool,
    /// Whether the violation may be due to a last line that is cut off.
    pub(super) depends_on_last_line: bool,
}

/// Extends the user's options with what follows from them before the file is read.
fn for_first_reading(options: &FileOptions) -> FileOptions {
    let mut options = options.clone();
    options.reading.guesses_nil = true;
    if let Some(rules) = &options.rules {
        options.reading.is_for_rules = true;
        // A receive, a confirm or a renewal continues the operation of its client that came before it.
        let has_sessions = |workload: &workloads::Workload| workload.row().has_sessions;
        options.reading.orders_same_time |= rules.workloads.iter().any(has_sessions);
    }
    if let Some(Value::Text(initial)) = &options.initial
        && means_no_value(initial)
    {
        options.reading.values.push((ValueMeaning::Text, String::from(&**initial)));
    }
    options
}

impl FinalPass {
    pub(super) fn new(
        open: &mut Open<'_>,
        can_be_opened_again: bool,
        options: &FileOptions,
        detail: Detail,
    ) -> Result<Self, FileError> {
        let mut options = for_first_reading(options);
        let mut pass = match Pass::over(open, &options, detail) {
            // An end that is rounded more coarsely than its start can seem to precede it, so we retry with
            // intervals.
            Err(error @ (FileError::Read(ReadError::Format(_)) | FileError::InFile(..)))
                if can_be_opened_again =>
            {
                options.reading.intervals = Some(Intervals { rounding: Rounding::Down, padded_step: None });
                Pass::over(open, &options, detail).map_err(|_| error)?
            }
            pass => pass?,
        };
        if options.is_initial_unknown && pass.workload != Some(Workload::Standard(StandardModel::Register)) {
            return Err(FileError::InitialMustBeKnown);
        }
        // A missing field that is to be ignored is no error, because the same flags may serve several files.
        let mut unmatched = Vec::new();
        if 0 < pass.report.operations {
            unmatched
                .extend(pass.observed.names.unmatched().filter(|(role, _)| *role != Role::Ignored).cloned());
        }
        if let Some((role, name)) = unmatched.iter().find(|(role, _)| !is_occasional(*role)) {
            return Err(FileError::UnmatchedColumn(*role, name.clone()));
        }
        // If a word that was guessed to mean nil is also written, read again with the written words as texts.
        let written_words = pass.observed.words.written.clone();
        if can_be_opened_again && pass.observed.words.wrong_guesses().next().is_some() {
            options
                .reading
                .values
                .extend(written_words.iter().map(|word| (ValueMeaning::Text, word.clone())));
            pass = Pass::over(open, &options, detail)?;
        }
        let are_times_open =
            options.reading.uses_times.is_none() || unmatched.iter().any(|(role, _)| *role == Role::Time);
        let needs_times = pass.observed.has_unsorted_times && !pass.observed.is_from_jepsen;
        if can_be_opened_again && are_times_open && needs_times && !pass.uses_times {
            // The times go backwards only after the sampled events. If ordering by time fails, we keep the
            // order of the lines.
            let reading = ReadOptions { uses_times: Some(true), ..options.reading.clone() };
            let by_time = FileOptions { reading, ..options.clone() };
            if let Ok(again) = Pass::over(open, &by_time, detail) {
                pass = again;
                options = by_time;
            }
        }
        if let Some(intervals) = pass.needed_intervals(&options) {
            options.reading.intervals = Some(intervals);
            // Intervals only allow more orders, so a linearizable history needs no second look.
            if can_be_opened_again
                && pass.intervals != Some(intervals)
                && pass.is_linearizable() != Some(true)
            {
                pass = Pass::over(open, &options, detail)?;
            }
        }
        if matches!(pass.report.verdict, ReportedVerdict::NeedsWholeHistory) {
            if KEPT_MAX < pass.report.operations {
                return Err(FileError::TooLong(pass.report.operations));
            }
            if can_be_opened_again {
                options.in_memory = true;
                pass = Pass::over(open, &options, detail)?;
            }
        }
        let mut final_pass = Self { pass, options, unmatched, are_times_open, depends_on_last_line: false };
        final_pass.doubt_last_line(can_be_opened_again.then_some(open), detail);
        final_pass.pass.observed.words.written = written_words;
        Ok(final_pass)
    }

    /// Finds out whether a violation remains if the end of the file is missing.
    fn doubt_last_line(&mut self, open: Option<&mut Open<'_>>, detail: Detail) {
        let Some(reason) = self.pass.counterexample().map(|found| found.reason.clone()) else { return };
        self.depends_on_last_line = self.pass.may_lack_cause(&self.options);
        if self.depends_on_last_line || !self.pass.observed.may_be_cut_off {
            return;
        }
        let mut options = self.options.clone();
        options.reading.distrusts_last_line = true;
        let again = open.and_then(|open| Pass::over(open, &options, detail).ok());
        let keeps_violation =
            |again: &Pass| again.counterexample().is_some() && !again.may_lack_cause(&options);
        let Some(again) = again.filter(keeps_violation) else {
            self.depends_on_last_line = true;
            return;
        };
        // The first counterexample may have rested on the last line.
        if again.counterexample().is_some_and(|found| found.reason != reason) {
            self.pass = again;
            self.options = options;
        }
    }
}

/// Whether only some records have a field with this role, so that a whole file may happen to lack it.
fn is_occasional(role: Role) -> bool {
    use Role::{Error, Expected, Failed, Found, New, Swapped, Unknown};
    matches!(role, Error | Failed | Unknown | Found | Expected | New | Swapped)
}

/// Whether each read returns a value that one write has written.
fn reads_single_values(workload: Workload) -> bool {
    use StandardModel::{Hash, Queue, Register, Transactions};
    matches!(workload, Workload::Standard(Register | Hash | Queue | Transactions))
}

/// One pass over a file, with its verdict. Elsewhere this is also called a *reading*.
pub(super) struct Pass {
    pub(super) format: Format,
    pub(super) workload: Option<Workload>,
    pub(super) report: Report,
    pub(super) observed: Observed,
    pub(super) survey: Survey,
    pub(super) initial: Value,
    pub(super) uses_times: bool,
    /// How rounded times were widened, or `None` if the times were used as they are written.
    pub(super) intervals: Option<Intervals>,
    /// See [`Events::comparable_times`](crate::formats::Events::comparable_times).
    pub(super) times: Option<[u128; 2]>,
    /// This is `None` unless several files are joined, or the file is judged by rules.
    pub(super) origins: Option<Origins>,
    /// This is `None` unless the file is judged by rules.
    pub(super) findings: Option<Findings>,
    /// See [`FileReport::cycle`](super::FileReport::cycle).
    pub(super) cycle: Vec<CycleStep>,
}

impl Pass {
    pub(super) fn over(
        open: &mut Open<'_>,
        options: &FileOptions,
        detail: Detail,
    ) -> Result<Self, FileError> {
        let mut events = open(&options.reading)?;
        let in_memory_max =
            if options.in_memory { usize::MAX } else { CheckOptions::default().in_memory_max };
        let kept_max = if options.in_memory { usize::MAX } else { KEPT_MAX };
        // The first event decides.
        let has_commands = events.find(|event| Some(event.function == Function::Command)) == Some(true);
        let initial = options.initial.clone().unwrap_or_else(|| usual_initial(&events));
        let mut survey = Survey::default();
        let mut findings = None;
        let mut cycle = Vec::new();
        let commands = if has_commands && options.workload.is_none() { options.commands } else { None };
        let (workload, report) = match (&options.rules, commands) {
            (Some(rules), _) => {
                let workload = if has_commands { None } else { model_of(rules) };
                if let Some(workload) = workload {
                    survey = Survey::new(SURVEYED_MAX, reads_single_values(workload), Value::Nil);
                }
                let surveyed = &mut Surveyed { events: &mut events, survey: &mut survey };
                let judgement = judge_events(surveyed, workload, rules, options.budget);
                let report = judgement.map(|Judgement { report, findings: mut found }| {
                    cycle = std::mem::take(&mut found.cycle);
                    findings = Some(found);
                    report
                });
                (workload, report)
            }
            (None, Some(check)) => (None, check(&mut events, options.budget, in_memory_max)),
            (None, None) => {
                let workload = options.workload.unwrap_or_else(|| Workload::recognise(&events));
                let reading = Reading { budget: options.budget, in_memory_max, kept_max, detail };
                survey = Survey::new(SURVEYED_MAX, reads_single_values(workload), initial.clone());
                let events = &mut Surveyed { events: &mut events, survey: &mut survey };
                let report = match workload {
                    Workload::Standard(StandardModel::Register) if options.is_initial_unknown => {
                        check_with_unknown_initial(events, reading)
                    }
                    _ => check_workload(events, workload, initial.clone(), reading, &mut cycle),
                };
                (Some(workload), report)
            }
        };
        let origins = events.take_origins();
        let report = report.map_err(|error| match origins.as_ref().and_then(Origins::current_file) {
            Some(name) => FileError::in_file(name, error),
            None => error.into(),
        })?;
        let has_units = !options.reading.units.is_empty();
        if let Some(reason) = origins.as_ref().and_then(|origins| origins.why_incompatible(has_units)) {
            return Err(FileError::CannotJoin(reason));
        }
        Ok(Self {
            format: events.format(),
            workload,
            report,
            observed: events.observed(),
            survey,
            initial,
            uses_times: events.uses_times(),
            intervals: events.conventions().intervals,
            times: events.comparable_times(),
            origins,
            findings,
            cycle,
        })
    }

    /// Whether the history is linearizable, or `None` if that is undecided.
    pub(super) fn is_linearizable(&self) -> Option<bool> {
        match self.report.verdict {
            ReportedVerdict::Linearizable => Some(true),
            ReportedVerdict::NotLinearizable(_) => Some(false),
            ReportedVerdict::Undecided(_) | ReportedVerdict::NeedsWholeHistory => None,
        }
    }

    /// Whether several files were read as one history.
    pub(super) fn is_joined(&self) -> bool {
        self.origins.as_ref().is_some_and(|origins| origins.is_joined)
    }

    fn counterexample(&self) -> Option<&Counterexample> {
        if let ReportedVerdict::NotLinearizable(found) = &self.report.verdict { Some(found) } else { None }
    }

    /// How the times must be widened, or `None` if they can be compared as they are written.
    fn needed_intervals(&self, options: &FileOptions) -> Option<Intervals> {
        let precisions = &self.observed.precisions;
        let rounding = options.reading.rounding.unwrap_or(Rounding::Down);
        (self.uses_times && precisions.differ() && rounding != Rounding::None)
            .then(|| Intervals { rounding, padded_step: precisions.padded_step() })
    }

    /// Whether an operation that was lost with a truncated last line could explain the violation.
    fn may_lack_cause(&self, options: &FileOptions) -> bool {
        let may_be_out_of_order = self.uses_times
            && (self.observed.has_whole_operations || self.observed.has_unsorted_times || self.is_joined());
        // If the lines are in the order of the events, the last one comes after all answers.
        if !may_be_out_of_order {
            return false;
        }
        let involved = self.counterexample().map(Counterexample::involved).unwrap_or_default();
        let end = involved.iter().map(|operation| operation.end.unwrap_or(operation.start)).max();
        // With this option, the times of a counterexample are only ranks.
        let end = if options.reading.orders_same_time { u64::MAX } else { end.unwrap_or(u64::MAX) };
        self.observed.lost.iter().any(|lost| lost.may_matter(end))
    }

    /// Whether a read of nil counts as one whose answer is not known.
    pub(super) fn is_nil_unknown(&self, options: &FileOptions) -> bool {
        let has_single_values =
            matches!(self.workload, Some(Workload::Standard(StandardModel::Register) | Workload::Counter));
        let is_from_jepsen = matches!(self.format, Format::Edn | Format::JepsenLog);
        options.reading.is_nil_unknown.unwrap_or(is_from_jepsen && has_single_values)
    }
}
