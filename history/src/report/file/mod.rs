//! Checks a file as `seaworthy check` does: within limits of memory, and with the conventions on which the verdict depends.

pub(super) mod dependence;
mod unwritten;

use super::long_history::Reading;
use super::standard_model::{answer_of_read, check_workload, usual_initial};
use super::{CheckOptions, Detail, Report, ReportedVerdict, StandardModel, Workload};
use crate::formats::{
    Data, Doubt, Event, EventKind, Events, Format, Function, Observed, Process, ReadError, ReadOptions, Role,
    ValueMeaning, means_no_value,
};
use crate::safe_text::shell_quoted;
use crate::{Budget, Value};
use dependence::{Dependence, OtherReading, other_readings};
use rustc_hash::FxHashSet;
use std::io::{self, Cursor, Read};
use std::rc::Rc;
use unwritten::Unwritten;

/// The most operations that [`check_file`] keeps in memory, unless [`FileOptions::in_memory`] is set.
pub const KEPT_MAX: usize = 4_000_000;

/// The most bytes of a pipe that are kept, so that it can be read again.
const PIPE_MAX: u64 = 16 << 20;

/// A longer history is not checked again by other conventions: that would multiply the time.
const RECHECKED_MAX: usize = 200_000;

/// Checks the commands of a store whose model this crate does not have. The number is [`CheckOptions::in_memory_max`].
pub type CheckCommands = fn(&mut Events<Box<dyn Read>>, Budget, usize) -> Result<Report, ReadError>;

/// How [`check_file`] reads and checks a file.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FileOptions {
    /// The conventions of the file.
    pub reading: ReadOptions,
    /// The model. Usually it is recognised.
    pub workload: Option<Workload>,
    /// See [`CheckOptions::initial`]. It is also the number with which counters start.
    pub initial: Option<Value>,
    /// The work that a search may do.
    pub budget: Budget,
    /// Whether all operations are kept in memory, however many they are.
    pub in_memory: bool,
    /// What checks a history of [`Function::Command`]s.
    pub commands: Option<CheckCommands>,
}

/// The result for a file.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FileReport {
    /// Its format.
    pub format: Format,
    /// `None` if it was checked by [`FileOptions::commands`].
    pub workload: Option<Workload>,
    /// The verdict. It says nothing about the system if no operation was answered.
    pub report: Report,
    /// The number of operations that ended with `ok`.
    pub answered: usize,
    /// Whether some answer could have been wrong. Otherwise every system passes, as when all reads time out.
    pub is_constraining: bool,
    /// Whether bytes that are not UTF-8 were read as Latin-1.
    pub has_latin_1: bool,
    /// The conventions on which the verdict depends, or may depend.
    pub dependences: Vec<Dependence>,
    /// Signs that the file is meant in a way for which there is no option, each as a clause.
    pub warnings: Vec<String>,
}

/// Why a file has no verdict.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FileError {
    /// It cannot be read, or an event is wrong.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// It has this many operations, and more than [`KEPT_MAX`] would have to be in memory.
    #[error(
        "its {0} operations would all have to be in memory, and the limit is 4 million; check a shorter history, or \
         lift the limit with --in-memory"
    )]
    TooLong(usize),
    /// It has a violation, unless the column with this name has the keys.
    #[error(
        "the history is linearizable only if {0:?} is the key; say so with --column key={name}, or that there is no \
         key with --column key=",
        name = shell_quoted(.0)
    )]
    KeyUnclear(String),
}

/// Opens a file at its start.
type Open<'a> = dyn FnMut() -> io::Result<Box<dyn Read>> + 'a;

/// Checks a file. If it makes use of a convention that `options` leave open, it is checked by the other one, too. `open` is
/// called only once unless the file `can_be_opened_again`.
///
/// # Errors
/// If the file cannot be read, is wrong, too long or ambiguous.
pub fn check_file(
    open: &mut dyn FnMut() -> io::Result<Box<dyn Read>>,
    can_be_opened_again: bool,
    options: &FileOptions,
) -> Result<FileReport, FileError> {
    if can_be_opened_again {
        return judge(open, true, options);
    }
    let (mut pipe, mut start) = (open().map_err(ReadError::Io)?, Vec::new());
    let length = pipe.by_ref().take(PIPE_MAX).read_to_end(&mut start).map_err(ReadError::Io)?;
    let (start, mut pipe): (Rc<[u8]>, _) = (start.into(), Some(pipe));
    let is_whole = (length as u64) < PIPE_MAX;
    let mut open = || -> io::Result<Box<dyn Read>> {
        let rest = pipe.take().filter(|_| !is_whole).unwrap_or_else(|| Box::new(io::empty()));
        Ok(Box::new(Cursor::new(start.clone()).chain(rest)))
    };
    judge(&mut open, is_whole, options)
}

fn judge(
    open: &mut Open<'_>,
    can_be_opened_again: bool,
    options: &FileOptions,
) -> Result<FileReport, FileError> {
    let mut options = options.clone();
    options.reading.guesses_nil = true;
    if let Some(Value::Text(initial)) = &options.initial
        && means_no_value(initial)
    {
        options.reading.values.push((ValueMeaning::Text, String::from(&**initial)));
    }
    let mut pass = Pass::over(open, &options, Detail::Counterexample)?;
    let written_words = pass.observed.words.written.clone();
    if can_be_opened_again && pass.observed.words.wrong_guesses().next().is_some() {
        options.reading.values.extend(written_words.iter().map(|word| (ValueMeaning::Text, word.clone())));
        pass = Pass::over(open, &options, Detail::Counterexample)?;
    }
    let are_times_open = options.reading.uses_times.is_none();
    let needs_times = pass.observed.has_unsorted_times && !pass.observed.is_of_jepsen;
    if can_be_opened_again && are_times_open && needs_times && !pass.uses_times {
        // The times go back only after the first events. If they cannot order the events, the lines do.
        let reading = ReadOptions { uses_times: Some(true), ..options.reading.clone() };
        let by_time = FileOptions { reading, ..options.clone() };
        if let Ok(again) = Pass::over(open, &by_time, Detail::Counterexample) {
            (pass, options) = (again, by_time);
        }
    }
    if matches!(pass.report.verdict, ReportedVerdict::NeedsWholeHistory) {
        if KEPT_MAX < pass.report.operations {
            return Err(FileError::TooLong(pass.report.operations));
        }
        if can_be_opened_again {
            options.in_memory = true;
            pass = Pass::over(open, &options, Detail::Counterexample)?;
        }
    }
    pass.observed.words.written = written_words;
    if can_be_opened_again && pass.is_linearizable() == Some(false) && pass.report.operations <= RECHECKED_MAX
    {
        pass.unwritten = Unwritten::of(open, &pass, &options).unwrap_or_default();
    }
    let dependences =
        dependences(open, can_be_opened_again, &pass, other_readings(&pass, &options, are_times_open))?;
    let warnings = warnings(&pass, &dependences);
    let is_constraining = pass.observed.has_constraining_answers
        || (pass.observed.has_nil_reads && !pass.is_nil_unknown(&options));
    let Pass { format, workload, report, observed, .. } = pass;
    let (answered, has_latin_1) = (observed.answered, observed.has_latin_1);
    Ok(FileReport { format, workload, report, answered, is_constraining, has_latin_1, dependences, warnings })
}

/// See [`FileReport::warnings`].
fn warnings(pass: &Pass, dependences: &[Dependence]) -> Vec<String> {
    let doubts = pass.observed.doubts.iter().filter(|_| pass.is_linearizable() == Some(true));
    let warnings = doubts.filter_map(|doubt| match doubt {
        Doubt::Units([(start, _), (end, _)]) if pass.uses_times && !suggests(dependences, "--unit") => {
            Some(format!(
                "the ends in {end:?} are hundreds of times as large as the starts in {start:?}; take both \
             from one clock, or name their units with --unit"
            ))
        }
        Doubt::Unchecked { field, function } => Some(format!(
            "the field {field:?} of a {} is not checked; if it tells the value before it, \
             record a `cas`",
            Function::NAMES[*function as usize][0]
        )),
        _ => None,
    });
    warnings.chain(pass.unwritten.warning.clone().filter(|_| dependences.is_empty())).collect()
}

fn suggests(dependences: &[Dependence], flag: &str) -> bool {
    dependences.iter().any(|dependence| dependence.flag.starts_with(flag))
}

/// The conventions on which the verdict of a pass depends: those of the other readings that have another one.
fn dependences(
    open: &mut Open<'_>,
    can_be_opened_again: bool,
    pass: &Pass,
    readings: Vec<OtherReading>,
) -> Result<Vec<Dependence>, FileError> {
    let mut dependences: Vec<Dependence> = Vec::new();
    for OtherReading { mut dependence, options, key, is_plausible } in readings {
        // Another initial value explains the same reads.
        let is_explained = dependence.flag.starts_with("--value nil") && suggests(&dependences, "--initial");
        if is_explained || dependences.iter().any(|known| known.convention == dependence.convention) {
            continue;
        }
        if can_be_opened_again && pass.report.operations <= RECHECKED_MAX {
            // After an error it is clear that the file is not meant so, unless only a word has to be explained.
            let Ok(other) = Pass::over(open, &options, Detail::Verdict) else {
                dependences.extend(is_plausible.then_some(dependence));
                continue;
            };
            if other.observed.answered == 0 {
                continue;
            }
            // A column with another value for each operation is more likely its number than its key.
            let is_unlikely = key.is_some() && !other.repeats_a_key;
            if other.is_linearizable() == pass.is_linearizable() || (is_unlikely && !dependence.would_pass) {
                continue;
            }
            dependence.is_certain = other.is_linearizable().is_some();
            if let Some(column) = key.filter(|_| other.is_linearizable() == Some(true) && !is_unlikely) {
                return Err(FileError::KeyUnclear(column));
            }
        }
        dependences.push(dependence);
    }
    Ok(dependences)
}

/// One reading of a file with its verdict.
pub(super) struct Pass {
    pub(super) format: Format,
    pub(super) workload: Option<Workload>,
    report: Report,
    pub(super) observed: Observed,
    pub(super) initial: Value,
    pub(super) uses_times: bool,
    /// The first value that a read returned, other than nil.
    pub(super) first_read: Option<Value>,
    pub(super) has_appends: bool,
    /// Whether two operations have the same key in a column or field.
    repeats_a_key: bool,
    /// Whether a read returned the empty text.
    pub(super) reads_empty_text: bool,
    /// Whether a client started an operation at the time at which another one of it ended.
    pub(super) has_same_time: bool,
    /// Empty unless there is a violation.
    unwritten: Unwritten,
}

impl Pass {
    fn over(open: &mut Open<'_>, options: &FileOptions, detail: Detail) -> Result<Self, ReadError> {
        let mut events = Events::with_options(open()?, &options.reading)?;
        let (in_memory_max, kept_max) = match options.in_memory {
            true => (usize::MAX, usize::MAX),
            false => (CheckOptions::default().in_memory_max, KEPT_MAX),
        };
        let has_commands = events.find(|event| Some(event.function == Function::Command)) == Some(true);
        let initial = options.initial.clone().unwrap_or_else(|| usual_initial(&events));
        let first_read = events.find(|event| answer_of_read(event, true).and_then(Data::to_value));
        let has_appends = events.find(|event| (event.function == Function::Append).then_some(())).is_some();
        let mut keys = FxHashSet::default();
        let is_repeated = |event: &Event<'_>| match &event.key {
            Some(key) => {
                (event.kind == EventKind::Invoke && !keys.insert(key.to_any_value())).then_some(true)
            }
            None => (event.kind == EventKind::Invoke).then_some(false),
        };
        let repeats_a_key = events.find(is_repeated) == Some(true);
        let (mut reads_empty_text, mut has_same_time, mut ends) = (false, false, FxHashSet::default());
        events.find(|event| {
            reads_empty_text |=
                matches!(answer_of_read(event, true), Some(Data::Text(text)) if text.is_empty());
            let client = match &event.process {
                Process::Number(number) => Value::Integer(*number as i64),
                Process::Name(name) => Value::from(&**name),
            };
            match event.kind {
                EventKind::Invoke => has_same_time |= ends.contains(&(client, event.time?)),
                _ => _ = ends.insert((client, event.time?)),
            }
            None::<()>
        });
        let (workload, report) = match options.commands.filter(|_| has_commands && options.workload.is_none())
        {
            Some(check) => (None, check(&mut events, options.budget, in_memory_max)?),
            None => {
                let workload = options.workload.unwrap_or_else(|| Workload::recognise(&events));
                let reading = Reading { budget: options.budget, in_memory_max, kept_max, detail };
                (Some(workload), check_workload(&mut events, workload, initial.clone(), reading)?)
            }
        };
        let (format, observed, uses_times) = (events.format(), events.observed(), events.uses_times());
        Ok(Self {
            format,
            workload,
            report,
            observed,
            initial,
            uses_times,
            first_read,
            has_appends,
            repeats_a_key,
            reads_empty_text,
            has_same_time,
            unwritten: Unwritten::default(),
        })
    }

    /// `None` if that is not decided.
    pub(super) fn is_linearizable(&self) -> Option<bool> {
        match self.report.verdict {
            ReportedVerdict::Linearizable => Some(true),
            ReportedVerdict::NotLinearizable(_) => Some(false),
            ReportedVerdict::Undecided(_) | ReportedVerdict::NeedsWholeHistory => None,
        }
    }

    /// Whether a read of nil counts as one whose answer is not known.
    pub(super) fn is_nil_unknown(&self, options: &FileOptions) -> bool {
        let has_single_values =
            matches!(self.workload, Some(Workload::Standard(StandardModel::Register) | Workload::Counter));
        let is_of_jepsen = matches!(self.format, Format::Edn | Format::JepsenLog);
        options.reading.is_nil_unknown.unwrap_or(is_of_jepsen && has_single_values)
    }

    /// Whether no column has this role, and the user has not said so.
    pub(super) fn lacks(&self, role: Role, options: &FileOptions) -> bool {
        let is_there =
            if role == Role::Key { self.observed.has_keys } else { self.observed.last_time.is_some() };
        !is_there && options.reading.columns.iter().all(|(chosen, _)| *chosen != role)
    }
}
