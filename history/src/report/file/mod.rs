//! Checks a file as `seaworthy check` does: within limits of memory, and with the conventions on which the verdict depends.

mod survey;
mod choice;
mod guesses;
pub(super) mod dependence;

use super::long_history::Reading;
use super::standard_model::{check_workload, usual_initial};
use super::unknown_initial::check_with_unknown_initial;
use super::{CheckOptions, Detail, Report, ReportedVerdict, StandardModel, Workload};
use crate::formats::{
    Doubt, Events, Format, Function, Observed, ReadError, ReadOptions, Role, ValueMeaning, means_no_value,
};
use crate::safe_text::shell_quoted;
use crate::{Budget, Value};
use choice::Choice;
use dependence::{Dependence, Trials};
use std::io::{self, Cursor, Read};
use std::rc::Rc;
use survey::{Survey, Surveyed};

/// The most operations that [`check_file`] keeps in memory, unless [`FileOptions::in_memory`] is set.
pub const KEPT_MAX: usize = 4_000_000;

/// The most bytes of a pipe that are kept, so that it can be read again.
const PIPE_MAX: u64 = 16 << 20;

/// A longer history is checked again with other guesses only if [`FileOptions::is_strict`]: that multiplies the time.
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
    /// Whether each register had some value before the recording. It replaces `initial`, and keeps all operations in memory.
    pub is_initial_unknown: bool,
    /// The conventions that the user has confirmed. No verdict rests on them as a guess.
    pub confirmed: Vec<Convention>,
    /// Whether a column that matches no field is an error, and guesses are also tried for a long history.
    pub is_strict: bool,
    /// The work that a search may do.
    pub budget: Budget,
    /// Whether all operations are kept in memory, however many they are.
    pub in_memory: bool,
    /// What checks a history of [`Function::Command`]s.
    pub commands: Option<CheckCommands>,
}

/// A convention that holds unless a field of [`ReadOptions`] is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Convention {
    /// The opposite of [`ReadOptions::are_digits_text`].
    DigitsAreNumbers,
    /// The opposite of [`ReadOptions::keeps_spaces`].
    SpacesAreTrimmed,
    /// The opposite of [`ReadOptions::orders_same_time`].
    SameTimeIsConcurrent,
    /// The opposite of [`ReadOptions::has_failed_cas_compared`].
    FailedCasComparedNothing,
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
    /// Each role in which a column or field was read, with its name.
    pub fields: Vec<(Role, String)>,
    /// The names of the other columns and fields.
    pub ignored_fields: Vec<String>,
    /// Whether the verdict depends on a guess about the file, or may do so. `dependences` or `warnings` name it.
    pub rests_on_guess: bool,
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
    /// No field has the name that the user gave for this role, and [`FileOptions::is_strict`] is set.
    #[error("{}", unmatched_column(*.0, .1))]
    UnmatchedColumn(Role, String),
    /// [`FileOptions::is_initial_unknown`] is set, and the file is no history of registers.
    #[error("--unknown-initial applies only to the model `register`")]
    InitialMustBeKnown,
}

/// Opens a file at its start.
type Open<'a> = dyn FnMut() -> io::Result<Box<dyn Read>> + 'a;

/// Checks a file. If that takes guesses, it is checked with the other ones, too. `open` is called for each reading, and
/// only once unless the file `can_be_opened_again`.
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
    if options.is_initial_unknown && pass.workload != Some(Workload::Standard(StandardModel::Register)) {
        return Err(FileError::InitialMustBeKnown);
    }
    let unmatched =
        Vec::from_iter(pass.observed.names.unmatched().filter(|_| 0 < pass.report.operations).cloned());
    // The same flags may serve for several files, of which only some have a field that is to be ignored.
    let unmatched = Vec::from_iter(unmatched.into_iter().filter(|(role, _)| *role != Role::Ignored));
    if let Some((role, name)) = unmatched.first().filter(|_| options.is_strict) {
        return Err(FileError::UnmatchedColumn(*role, name.clone()));
    }
    let written_words = pass.observed.words.written.clone();
    if can_be_opened_again && pass.observed.words.wrong_guesses().next().is_some() {
        options.reading.values.extend(written_words.iter().map(|word| (ValueMeaning::Text, word.clone())));
        pass = Pass::over(open, &options, Detail::Counterexample)?;
    }
    let are_times_open =
        options.reading.uses_times.is_none() || unmatched.iter().any(|(role, _)| *role == Role::Time);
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
    let is_read_again = can_be_opened_again && (options.is_strict || pass.report.operations <= RECHECKED_MAX);
    let (dependences, is_complete) =
        Trials::new(is_read_again.then_some(open), &pass, &options, are_times_open).run()?;
    let untried = "too many guesses to try them in all combinations; name the fields that do not matter with --column \
                   ignored=NAME";
    let guesses = signs_of_misreading(&pass, &options)
        .filter(|_| dependences.is_empty())
        .or((!is_complete).then(|| untried.to_owned()));
    let rests_on_guess = !dependences.is_empty() || guesses.is_some();
    let warnings = unmatched.iter().map(|(role, name)| unmatched_column(*role, name));
    let warnings = warnings.chain(guesses).chain(unchecked_fields(&pass)).collect();
    let is_constraining = pass.observed.has_constraining_answers
        || (pass.observed.has_nil_reads && !pass.is_nil_unknown(&options));
    let Pass { format, workload, report, observed: Observed { answered, has_latin_1, names, .. }, .. } = pass;
    Ok(FileReport {
        format,
        workload,
        report,
        answered,
        is_constraining,
        has_latin_1,
        fields: names.roles().map(|(role, name)| (role, name.to_owned())).collect(),
        ignored_fields: names.unused().map(str::to_owned).collect(),
        rests_on_guess,
        dependences,
        warnings,
    })
}

fn unmatched_column(role: Role, name: &str) -> String {
    format!("`{}` matches no field", Choice::Column(role, name.to_owned()))
}

/// The warning that the recorder may have caused the verdict in a way that no flag undoes.
fn signs_of_misreading(pass: &Pass, options: &FileOptions) -> Option<String> {
    if !pass.is_linearizable()? {
        return pass.survey.other_spelling(&pass.initial).filter(|_| !options.is_initial_unknown);
    }
    pass.observed.doubts.iter().find_map(|doubt| match doubt {
        Doubt::Units([(start, _), (end, _)]) if pass.uses_times => Some(format!(
            "the ends in {end:?} are hundreds of times as large as the starts in {start:?}; take both from one clock, or \
             name their units with --unit"
        )),
        _ => None,
    })
}

/// The warnings that a history has passed without answers that the model lacks.
fn unchecked_fields(pass: &Pass) -> impl Iterator<Item = String> {
    let doubts = pass.observed.doubts.iter().filter(|_| pass.is_linearizable() == Some(true));
    doubts.filter_map(|doubt| match doubt {
        Doubt::Unchecked { field, function } => Some(format!(
            "the field {field:?} of a {} is not checked; if it tells the value before it, record a `cas`",
            Function::NAMES[*function as usize][0]
        )),
        _ => None,
    })
}

/// Whether each read returns a value that one write has written.
fn reads_single_values(workload: Workload) -> bool {
    use StandardModel::{Hash, Queue, Register, Transactions};
    matches!(workload, Workload::Standard(Register | Hash | Queue | Transactions))
}

/// One reading of a file with its verdict.
struct Pass {
    format: Format,
    workload: Option<Workload>,
    report: Report,
    observed: Observed,
    survey: Survey,
    initial: Value,
    uses_times: bool,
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
        let mut survey = Survey::default();
        let (workload, report) = match options.commands.filter(|_| has_commands && options.workload.is_none())
        {
            Some(check) => (None, check(&mut events, options.budget, in_memory_max)?),
            None => {
                let workload = options.workload.unwrap_or_else(|| Workload::recognise(&events));
                let reading = Reading { budget: options.budget, in_memory_max, kept_max, detail };
                survey = Survey::new(RECHECKED_MAX, reads_single_values(workload));
                let events = &mut Surveyed(&mut events, &mut survey);
                let report = match workload {
                    Workload::Standard(StandardModel::Register) if options.is_initial_unknown => {
                        check_with_unknown_initial(events, reading)
                    }
                    _ => check_workload(events, workload, initial.clone(), reading),
                };
                (Some(workload), report?)
            }
        };
        let (format, observed, uses_times) = (events.format(), events.observed(), events.uses_times());
        Ok(Self { format, workload, report, observed, survey, initial, uses_times })
    }

    /// `None` if that is not decided.
    fn is_linearizable(&self) -> Option<bool> {
        match self.report.verdict {
            ReportedVerdict::Linearizable => Some(true),
            ReportedVerdict::NotLinearizable(_) => Some(false),
            ReportedVerdict::Undecided(_) | ReportedVerdict::NeedsWholeHistory => None,
        }
    }

    /// Whether a read of nil counts as one whose answer is not known.
    fn is_nil_unknown(&self, options: &FileOptions) -> bool {
        let has_single_values =
            matches!(self.workload, Some(Workload::Standard(StandardModel::Register) | Workload::Counter));
        let is_of_jepsen = matches!(self.format, Format::Edn | Format::JepsenLog);
        options.reading.is_nil_unknown.unwrap_or(is_of_jepsen && has_single_values)
    }
}
