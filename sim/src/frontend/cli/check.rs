//! `seaworthy check`: judges histories that were recorded from any system.

use super::check_arguments::{CheckArguments, CheckFormat};
use super::check_output::{self, CheckedHistory, HistoryVerdict};
use super::input_files::{InputFile, find_files};
use super::output::note;
use super::{Error, Exit, Output, json_output, output};
use crate::checking::linearizability::Store;
use crate::output::viewer;
use crate::scenario::Diagnostics;
use seaworthy_history::Budget;
use seaworthy_history::formats::{Data, Events, Function, ReadError};
use seaworthy_history::report::{
    CheckOptions, ReportedVerdict, StandardModel, check_events, check_while_reading,
};
use std::fs;

/// The number of files with each result.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tally {
    pub(super) ok: u64,
    pub(super) violations: u64,
    pub(super) undecided: u64,
    /// Files with a mistake, and those that cannot be read.
    pub(super) unreadable: u64,
    pub(super) empty: u64,
    /// Files in a folder that are no histories.
    pub(super) others: u64,
}

/// Checks each file. A mistake in one does not keep the others from being checked.
pub(super) fn check(arguments: &CheckArguments, output: &mut Output) -> Result<Exit, Error> {
    let files = find_files(&arguments.files)?;
    if arguments.html.is_some() && files.len() != 1 {
        return Err(Error::Input("--html shows a single history: name only one file".to_owned()));
    }
    let mut tally = Tally::default();
    for file in &files {
        match check_file(arguments, file) {
            Ok(Some(history)) => {
                tally.count(history.verdict());
                match arguments.format {
                    CheckFormat::Human => check_output::human(output, &history)?,
                    CheckFormat::Json => json_output::history(output, &history)?,
                }
                write_page(arguments, &history)?;
            }
            Ok(None) => {
                tally.others += 1;
                warn_if_named_like_history(&file.name());
            }
            Err(error) => {
                tally.unreadable += 1;
                report_error(&file.name(), error);
            }
        }
        output.flush()?;
    }
    if arguments.format == CheckFormat::Human && 1 < files.len() {
        check_output::summary(output, &tally)?;
    }
    output.flush()?;
    Ok(Exit::from(&tally))
}

/// Checks a file; `None` if it is in a folder and no history.
fn check_file(arguments: &CheckArguments, file: &InputFile) -> Result<Option<CheckedHistory>, ReadError> {
    let history = read_and_check(arguments, file, arguments.in_memory)?;
    let verdict = history.as_ref().map(|history| &history.report.verdict);
    if matches!(verdict, Some(ReportedVerdict::NeedsWholeHistory)) && file.can_be_read_again() {
        note(format_args!(
            "{} cannot be checked while it is read: reading all of it into memory",
            file.name()
        ));
        return read_and_check(arguments, file, true);
    }
    Ok(history)
}

fn read_and_check(
    arguments: &CheckArguments,
    file: &InputFile,
    in_memory: bool,
) -> Result<Option<CheckedHistory>, ReadError> {
    let mut events = match Events::new(file.open()?, arguments.input.map(Into::into)) {
        Err(ReadError::UnknownFormat) if file.is_in_folder => return Ok(None),
        events => events?,
    };
    let budget = Budget { steps: arguments.steps.get() };
    let in_memory_max = if in_memory { usize::MAX } else { CheckOptions::default().in_memory_max };
    let is_own = events.find(|event| Some(event.function == Function::Command)) == Some(true);
    let (model, report) = if is_own && arguments.model.is_none() {
        ("store", check_while_reading(&Store, &mut events, budget, in_memory_max)?)
    } else {
        let model = arguments.model.map_or_else(|| StandardModel::recognise(&events), Into::into);
        let initial = arguments.initial.as_deref().and_then(|value| Data::of_word(value).to_value());
        (model.name(), check_events(&mut events, model, CheckOptions { initial, budget, in_memory_max })?)
    };
    Ok(Some(CheckedHistory { file: file.name(), format: events.format().name(), model, report }))
}

impl Tally {
    fn count(&mut self, verdict: HistoryVerdict) {
        *match verdict {
            HistoryVerdict::Ok => &mut self.ok,
            HistoryVerdict::Violation => &mut self.violations,
            HistoryVerdict::Undecided => &mut self.undecided,
            HistoryVerdict::Empty => &mut self.empty,
        } += 1;
    }
}

impl From<&Tally> for Exit {
    fn from(tally: &Tally) -> Self {
        Self::most_severe([
            (tally.unreadable > 0, Self::BadInput),
            (tally.violations > 0, Self::Failed),
            (tally.undecided > 0, Self::Undecided),
            (tally.ok == 0, Self::NothingRan),
        ])
    }
}

/// Names a skipped file that may be meant as a history. It is no error: a folder can also have other tables.
fn warn_if_named_like_history(name: &str) {
    let lower_case = name.to_ascii_lowercase();
    let uncompressed = lower_case.trim_end_matches(".gz").trim_end_matches(".zst");
    if [".csv", ".edn", ".jsonl"].iter().any(|extension| uncompressed.ends_with(extension)) {
        anstream::eprintln!(
            "{}warning:{:#} {name} is not a history in a known format and was skipped",
            output::UNSURE,
            output::UNSURE
        );
    }
}

/// Prints why a file could not be checked.
fn report_error(name: &str, error: ReadError) {
    match error {
        ReadError::Format(error) => {
            let place = (error.line as usize, error.column as usize);
            let line = (error.excerpt.as_str(), error.marked.clone());
            let diagnostics = Diagnostics::in_line(name, "E0301", place, line, &error.message, &error.help);
            anstream::eprint!("{}", diagnostics.render(output::stderr_is_styled()));
        }
        ReadError::UnknownFormat => anstream::eprintln!(
            "{}error:{:#} {name} is not a history in a known format: `seaworthy check --help` shows them",
            output::BAD,
            output::BAD
        ),
        error => anstream::eprintln!("{}error:{:#} {name}: {error}", output::BAD, output::BAD),
    }
}

/// Writes the HTML page of a violation, if `--html` is given.
fn write_page(arguments: &CheckArguments, history: &CheckedHistory) -> Result<(), Error> {
    let Some(path) = &arguments.html else { return Ok(()) };
    let ReportedVerdict::NotLinearizable(counterexample) = &history.report.verdict else {
        anstream::eprintln!("there is no violation to show: {} was not written", path.display());
        return Ok(());
    };
    let page = viewer::counterexample_page(&history.file, counterexample);
    fs::write(path, page)
        .map_err(|error| Error::Input(format!("cannot write {}: {error}", path.display())))?;
    note(format_args!("wrote {}; open it in a browser", path.display()));
    Ok(())
}
