//! Checks a file as `seaworthy check` does. It limits the memory, and reports the conventions that the
//! verdict depends on.

mod evidence;
mod extent;
mod survey;
mod pass;
mod choice;
mod guesses;
mod quotations;
pub(super) mod dependence;
pub(super) mod several_files;

use super::by_rules::Findings;
use super::{Detail, Report, ReportedVerdict, Rules, ShownOperation, StandardModel, Workload};
use crate::formats::{
    Doubt, Events, Format, Function, Observed, Origins, Place, Quotation, ReadError, ReadOptions, Role, Zone,
};
use choice::Choice;
use dependence::{Dependence, Trials};
use extent::Extent;
use pass::{FinalPass, Pass};
use seaworthy_history::safe_text::shell_quoted;
use seaworthy_history::workloads::Rule;
use seaworthy_history::{Budget, CycleStep, Value};
use std::collections::BTreeMap;
use std::io::{self, Cursor, Read};
use std::rc::Rc;

/// The maximum number of operations that [`check_file`] keeps in memory, unless [`FileOptions::in_memory`] is
/// set.
pub const KEPT_MAX: usize = 4_000_000;

/// The maximum number of bytes to keep from a pipe, so that it can be read again.
const PIPE_MAX: u64 = 16 << 20;

/// A function that checks the commands of a store whose model isn't in this crate. Its last argument is
/// [`in_memory_max`](super::CheckOptions::in_memory_max).
pub type CheckCommands = fn(&mut Events<Box<dyn Read>>, Budget, usize) -> Result<Report, ReadError>;

/// How [`check_file`] reads and checks a file.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FileOptions {
    /// The conventions of the file.
    pub reading: ReadOptions,
    /// The model to check against, which is detected by default.
    pub workload: Option<Workload>,
    /// See [`CheckOptions::initial`](super::CheckOptions::initial). It is also the number with which counters start.
    pub initial: Option<Value>,
    /// Whether the registers already held unknown values when the recording began. This overrides `initial`, and keeps
    /// all operations in memory.
    pub is_initial_unknown: bool,
    /// The conventions that the user has confirmed, which therefore don't count as guesses.
    pub confirmed: Vec<Convention>,
    /// The work that a search may do.
    pub budget: Budget,
    /// Whether all operations are kept in memory, however many they are.
    pub in_memory: bool,
    /// The checker for a history of [`Function::Command`]s.
    pub commands: Option<CheckCommands>,
    /// Judges the file by these rules, with all operations in memory. They replace `workload`, the initial values and
    /// `commands`.
    pub rules: Option<Rules>,
    /// Whether to reread a file that has a violation, in order to fill in [`FileReport::quotations`].
    pub quotes_operations: bool,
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
    /// The file's format.
    pub format: Format,
    /// The model that was used. `None` if the file was checked by [`FileOptions::commands`] or by `rules`.
    pub workload: Option<Workload>,
    /// See [`FileOptions::rules`]. With them, "linearizable" in the verdict means that no rule is broken.
    pub rules: Option<Rules>,
    /// The rule that the counterexample breaks.
    pub rule: Option<Rule>,
    /// The verdict. It says nothing about the system if no operation was answered.
    pub report: Report,
    /// The number of operations that ended with `ok`.
    pub answered: usize,
    /// Whether any answer could have been wrong. If not, every system would pass, as happens when all reads time out.
    pub is_constraining: bool,
    /// Why the history's pass says nothing about the system, or about one of its workloads.
    pub why_unchecked: Option<String>,
    /// Each role in which a column or field was read, with its name.
    pub fields: Vec<(Role, String)>,
    /// The names of the other columns and fields.
    pub ignored_fields: Vec<String>,
    /// Whether the verdict depends, or may depend, on a guess about the file. The guess is described in `dependences`
    /// or `warnings`.
    pub rests_on_guess: bool,
    /// The conventions on which the verdict depends, or may depend.
    pub dependences: Vec<Dependence>,
    /// Signs that the file follows a convention that no option covers, each phrased as a clause.
    pub warnings: Vec<String>,
    /// Where each of the counterexample's operations was recorded. Only set for joined files and for `rules`.
    pub places: Vec<Place>,
    /// The start and end records of each of the counterexample's operations, where they could be found. This is empty
    /// unless [`FileOptions::quotes_operations`] is set, the file has at most [`KEPT_MAX`] operations, and it can be
    /// read again.
    pub quotations: Vec<Vec<Quotation>>,
    /// The counterexample's cycle of transactions, as positions in its operations. Empty if it isn't a cycle.
    pub cycle: Vec<CycleStep>,
    /// The truncated final events of joined files. This takes the place of [`Report::cut_off`].
    pub cut_offs: Vec<Place>,
    extent: Extent,
}

/// Why a file has no verdict.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FileError {
    /// The file can't be read, or contains an invalid event.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The file has this many operations, and checking it would need more than [`KEPT_MAX`] of them in memory.
    #[error(
        "its {0} operations would all have to be in memory, and the limit is 4 million; check a shorter history, or \
         lift the limit with --in-memory"
    )]
    TooLong(usize),
    /// The file contains a violation, unless the named column holds the keys.
    #[error(
        "the history is linearizable only if {0:?} is the key; say so with --column key={name}, or that there is no \
         key with --column key=",
        name = shell_quoted(.0)
    )]
    KeyUnclear(String),
    /// No field has the name that the user gave for this role.
    #[error("{}", unmatched_column(*.0, .1))]
    UnmatchedColumn(Role, String),
    /// [`FileOptions::is_initial_unknown`] is set, but the file isn't a history of registers.
    #[error("--unknown-initial applies only to the model `register`")]
    InitialMustBeKnown,
    /// The named file, one of several being joined, can't be read or contains an invalid event.
    #[error("{0}: {1}")]
    InFile(String, ReadError),
    /// The files can't be joined into one history, for the given reason.
    #[error("the files cannot be joined: {0}")]
    CannotJoin(String),
}

impl FileError {
    fn in_file(name: &str, error: ReadError) -> Self {
        Self::InFile(name.to_owned(), error)
    }
}

/// Opens a file at its start.
type OpenFile<'a> = dyn FnMut() -> io::Result<Box<dyn Read>> + 'a;

/// Starts to read a history from its start.
type Open<'a> = dyn FnMut(&ReadOptions) -> Result<Events<Box<dyn Read>>, FileError> + 'a;

/// Checks a history file. If interpreting the file requires guesses, it is also checked with the alternatives. `open`
/// is called for each pass, or only once unless `can_be_opened_again` is true.
///
/// # Errors
/// Fails if the file is unreadable, invalid, too long or ambiguous.
pub fn check_file(
    open: &mut dyn FnMut() -> io::Result<Box<dyn Read>>,
    can_be_opened_again: bool,
    options: &FileOptions,
) -> Result<FileReport, FileError> {
    let (mut open, can_be_opened_again) = reopenable(open, can_be_opened_again).map_err(ReadError::Io)?;
    let mut open = |reading: &ReadOptions| Ok(Events::with_options(open().map_err(ReadError::Io)?, reading)?);
    judge(&mut open, can_be_opened_again, options)
}

/// Buffers the start of a pipe. Returns a function that opens the file, and whether it can be called more
/// than once.
fn reopenable<'a>(
    open: &'a mut OpenFile<'_>,
    can_be_opened_again: bool,
) -> io::Result<(Box<OpenFile<'a>>, bool)> {
    if can_be_opened_again {
        return Ok((Box::new(open), true));
    }
    let mut pipe = open()?;
    let mut start = Vec::new();
    let length = pipe.by_ref().take(PIPE_MAX).read_to_end(&mut start)?;
    let start: Rc<[u8]> = start.into();
    let is_whole = (length as u64) < PIPE_MAX;
    let mut unread = (!is_whole).then_some(pipe);
    let open = move || -> io::Result<Box<dyn Read>> {
        let rest = unread.take().unwrap_or_else(|| Box::new(io::empty()));
        Ok(Box::new(Cursor::new(start.clone()).chain(rest)))
    };
    Ok((Box::new(open), is_whole))
}

/// Finds the verdict and the guesses that it depends on, and builds the report. `given` has the user's own options.
fn judge(
    open: &mut Open<'_>,
    can_be_opened_again: bool,
    given: &FileOptions,
) -> Result<FileReport, FileError> {
    let final_pass = FinalPass::new(open, can_be_opened_again, given, Detail::Counterexample)?;
    let (dependences, is_complete) =
        Trials::new(can_be_opened_again.then_some(&mut *open), &final_pass, given).run()?;
    let FinalPass { mut pass, options, unmatched, depends_on_last_line, .. } = final_pass;
    let findings = pass.findings.take();
    let mut guess_warnings = Vec::new();
    if dependences.is_empty() {
        guess_warnings.extend(signs_of_misreading(&pass, &options));
    }
    let has_untried_guesses = guess_warnings.is_empty() && !is_complete;
    guess_warnings.extend(guesses_left_open(has_untried_guesses, depends_on_last_line));
    guess_warnings.extend(mixed_zones(&pass));
    let rests_on_guess = !dependences.is_empty() || !guess_warnings.is_empty();
    // With rules, `findings` says for each workload whether it was tested.
    let is_constraining = findings.is_some()
        || pass.observed.has_constraining_answers
        || (pass.observed.has_nil_reads && !pass.is_nil_unknown(&options));
    let why_unchecked = why_unchecked(&pass, findings.as_ref(), is_constraining);
    let weakness = match pass.is_linearizable() {
        Some(true) if why_unchecked.is_none() && pass.workload.is_some() => pass.survey.evidence.weakness(),
        Some(false) if !rests_on_guess && !options.is_initial_unknown => {
            pass.survey.other_spelling(&pass.initial)
        }
        _ => None,
    };
    let mut warnings: Vec<String> =
        unmatched.iter().map(|(role, name)| unmatched_column(*role, name)).collect();
    warnings.extend(guess_warnings);
    warnings.extend(unchecked_fields(&pass));
    warnings.extend(weakness);
    warnings.extend(pass.origins.iter().flat_map(Origins::warnings));
    if let Some(findings) = &findings {
        warnings.extend(unchecked_revisions(&pass));
        warnings.extend_from_slice(&findings.warnings);
    }
    let extent = pass.survey.extent(pass.times);
    let Pass {
        format, workload, mut report, origins, cycle, observed: Observed { answered, names, .. }, ..
    } = pass;
    let indices = origins.as_ref().map(|origins| take_indices(&mut report, origins));
    let places = match (&origins, &indices) {
        (Some(origins), Some(indices)) => indices.iter().map(|index| origins.place(*index)).collect(),
        _ => Vec::new(),
    };
    let quotations = match &report.verdict {
        ReportedVerdict::NotLinearizable(found)
            if given.quotes_operations && can_be_opened_again && report.operations <= KEPT_MAX =>
        {
            quotations::quotations(open, &options.reading, &found.operations, indices)?
        }
        _ => Vec::new(),
    };
    Ok(FileReport {
        format,
        workload,
        rules: options.rules,
        rule: findings.as_ref().and_then(|findings| findings.rule),
        report,
        answered: findings.map_or(answered, |findings| findings.answered),
        is_constraining,
        why_unchecked,
        fields: names.roles().map(|(role, name)| (role, name.to_owned())).collect(),
        ignored_fields: names.unused().map(str::to_owned).collect(),
        rests_on_guess,
        dependences,
        warnings,
        places,
        quotations,
        cycle,
        cut_offs: origins.map(|origins| origins.cut_offs).unwrap_or_default(),
        extent,
    })
}

/// The warnings about what no trial could decide.
fn guesses_left_open(has_untried_guesses: bool, depends_on_last_line: bool) -> Vec<String> {
    let mut guesses = Vec::new();
    if has_untried_guesses {
        let untried = "too many guesses to try them in all combinations; name the fields that do not matter with --column \
                       ignored=NAME";
        guesses.push(untried.to_owned());
    }
    if depends_on_last_line {
        let cut_off = "the last line may be cut off, and its missing part could explain the violation; complete the line and \
                       end it with a line break, or remove it";
        guesses.push(cut_off.to_owned());
    }
    guesses
}

/// See [`FileReport::why_unchecked`].
fn why_unchecked(pass: &Pass, findings: Option<&Findings>, is_constraining: bool) -> Option<String> {
    if pass.is_linearizable() != Some(true) {
        return None;
    }
    if !is_constraining {
        return Some("no read was answered, so any system would pass; record some reads".to_owned());
    }
    if let Some(of_rules) = findings.and_then(|findings| findings.why_unchecked.clone()) {
        return Some(of_rules);
    }
    if pass.workload.is_some() { pass.survey.evidence.why_unchecked().map(str::to_owned) } else { None }
}

/// Finds the indices of a counterexample's operations. Up to here, each process name includes the operation's
/// place, which identifies it. This replaces those names with the plain names of the clients.
fn take_indices(report: &mut Report, origins: &Origins) -> Vec<usize> {
    let ReportedVerdict::NotLinearizable(found) = &mut report.verdict else { return Vec::new() };
    let mut indices = BTreeMap::from_iter(found.operations.iter().map(|shown| (shown.process.clone(), 0)));
    for operation in 0..origins.operations() {
        indices.entry(origins.describe(operation)).and_modify(|index| *index = operation);
    }
    let take = |shown: &mut ShownOperation| {
        let index = indices[&shown.process];
        shown.process = origins.client(index);
        index
    };
    found.operations.iter_mut().map(take).collect()
}

fn unmatched_column(role: Role, name: &str) -> String {
    format!("`{}` matches no field", Choice::Column(role, name.to_owned()))
}

/// Warns that the recorder may have caused the verdict, in a way that none of the flags that we tried can
/// undo.
fn signs_of_misreading(pass: &Pass, options: &FileOptions) -> Option<String> {
    let is_linearizable = pass.is_linearizable()?;
    let is_layout_open = !pass.observed.is_from_jepsen && options.rules.is_none();
    let is_register = pass.workload == Some(Workload::Standard(StandardModel::Register));
    if is_layout_open
        && is_register
        && !is_linearizable
        && let Some(warning) = pass.survey.wrapped_answers()
    {
        return Some(warning);
    }
    for doubt in &pass.observed.doubts {
        if !pass.observed.is_from_jepsen
            && let Doubt::NoTime(field) = doubt
        {
            return Some(format!(
                "the field {field:?} contains values that are not times, so events are ordered by line; correct it, or pass \
                 `--order lines`"
            ));
        }
    }
    pass.observed.doubts.iter().find_map(|doubt| match doubt {
        Doubt::Units([(start, _), (end, _)]) if is_linearizable && pass.uses_times => Some(format!(
            "the ends in {end:?} are hundreds of times as large as the starts in {start:?}; take both from one clock, or \
             name their units with --unit"
        )),
        _ => None,
    })
}

/// Warns that the dates cannot be compared, because their time zones differ.
fn mixed_zones(pass: &Pass) -> Option<String> {
    if !pass.uses_times {
        return None;
    }
    let describe = |zone: &Zone| match zone {
        Zone::Known => "have a known time zone".to_owned(),
        Zone::Named(name) if name.is_empty() => "have no time zone".to_owned(),
        Zone::Named(name) => format!("only name their time zone as {name:?}"),
    };
    let mut zones = pass.observed.zones.iter().map(describe);
    Some(format!(
        "some times {}, and others {}, so they may be hours apart; write an offset such as Z or +01:00 after every date",
        zones.next()?,
        zones.next()?
    ))
}

/// Warns that a file that is read with a model has revisions, which the rules ignore.
fn unchecked_revisions(pass: &Pass) -> Option<String> {
    if pass.workload.is_some()
        && let Some(name) = pass.observed.names.name_of(Role::Position)
    {
        return Some(format!("no rule checks the revisions in {name:?}"));
    }
    None
}

/// Warns that a history passed without checking some fields, because the model has no place for them.
fn unchecked_fields(pass: &Pass) -> impl Iterator<Item = String> {
    let passes = pass.is_linearizable() == Some(true);
    pass.observed.doubts.iter().filter_map(move |doubt| match doubt {
        Doubt::Unchecked { field, function } if passes => Some(format!(
            "the field {field:?} of the operation `{}` is not checked",
            Function::NAMES[*function as usize][0]
        )),
        _ => None,
    })
}
