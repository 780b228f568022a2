//! `seaworthy check`: judges histories that were recorded from any system.

use crate::checking::linearizability::Store;
use crate::frontend::cli::arguments::check::{CheckArguments, CheckFormat};
use crate::frontend::cli::formats::check_output;
use crate::frontend::cli::formats::check_output::CheckedHistory;
use crate::frontend::cli::formats::check_output::Tally;
use crate::frontend::cli::formats::json_output;
use crate::frontend::cli::inputs::input_files::{InputFile, find_histories};
use crate::frontend::cli::output_file::OutputKind;
use crate::frontend::cli::terminal::output;
use crate::frontend::cli::terminal::output::{note, stderr_line};
use crate::frontend::cli::{Error, Exit, Output};
use crate::output::viewer;
use crate::scenarios::Diagnostics;
use seaworthy_history::formats::{Events, ReadError};
use seaworthy_history::report::{FileError, ReportedVerdict, check_file, check_while_reading};

/// Checks each file. A mistake in one does not keep the others from being checked.
pub(crate) fn check(arguments: &CheckArguments, output: &mut Output) -> Result<Exit, Error> {
    let files = find_histories(&arguments.files)?;
    if arguments.html.is_some() && files.iter().filter(|file| may_be_history(arguments, file)).count() > 1 {
        return Err(Error::Input("--html shows a single history: name only one file".to_owned()));
    }
    let mut tally = Tally::default();
    for file in &files {
        match checked(arguments, file) {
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
                name_skipped(file);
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

/// Whether a file was named itself, or has events that no other file repeats.
fn may_be_history(arguments: &CheckArguments, file: &InputFile) -> bool {
    let is_known = |reader| {
        Events::with_options(reader, &arguments.options().reading)
            .is_ok_and(|events| events.find(|_| Some(())).is_some())
    };
    !file.is_beside_history && (!file.is_in_folder || file.open().is_ok_and(is_known))
}

/// Checks a file; `None` if it is in a folder and no history.
fn checked(arguments: &CheckArguments, file: &InputFile) -> Result<Option<CheckedHistory>, FileError> {
    if file.is_beside_history {
        return Ok(None);
    }
    let mut options = arguments.options();
    options.commands =
        Some(|events, budget, in_memory_max| check_while_reading(&Store, events, budget, in_memory_max));
    match check_file(&mut file.opener(), file.can_be_read_again(), &options) {
        Err(FileError::Read(ReadError::UnknownFormat)) if file.is_in_folder => Ok(None),
        result => {
            Ok(Some(CheckedHistory { file: file.name(), result: result?, is_strict: arguments.strict }))
        }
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

/// Names a skipped file, with a warning if it may be meant as a history. It is no error: a folder can also have other tables.
fn name_skipped(file: &InputFile) {
    let name = file.name();
    let lower_case = name.to_ascii_lowercase();
    let uncompressed = lower_case.trim_end_matches(".gz").trim_end_matches(".zst");
    if file.is_beside_history {
        note(format_args!("skipped {name}: another file has the history of this run"));
    } else if [".csv", ".tsv", ".edn", ".jsonl", ".ndjson"]
        .iter()
        .any(|extension| uncompressed.ends_with(extension))
    {
        stderr_line!(
            "{}warning:{:#} {name} is not a history in a known format and was skipped",
            output::UNSURE,
            output::UNSURE
        );
    } else {
        note(format_args!("skipped {name}: not a history in a known format"));
    }
}

/// Prints why a file could not be checked.
fn report_error(name: &str, error: FileError) {
    match error {
        FileError::Read(ReadError::Format(error)) => {
            let place = (error.line as usize, error.column as usize);
            let line = (error.excerpt.as_str(), error.marked.clone());
            let diagnostics = Diagnostics::in_line(name, "E0301", place, line, &error.message, &error.help);
            output::print_diagnostics(&diagnostics);
        }
        FileError::Read(ReadError::UnknownFormat) => stderr_line!(
            "{}error:{:#} {name} is not a history in a known format: `seaworthy check --help` shows them, and --column names other fields",
            output::BAD,
            output::BAD
        ),
        error => stderr_line!("{}error:{:#} {name}: {error}", output::BAD, output::BAD),
    }
}

/// Writes the HTML page of a violation, if `--html` is given.
fn write_page(arguments: &CheckArguments, history: &CheckedHistory) -> Result<(), Error> {
    let Some(path) = &arguments.html else { return Ok(()) };
    let ReportedVerdict::NotLinearizable(counterexample) = &history.result.report.verdict else {
        stderr_line!("there is no violation to show: {} was not written", path.display());
        return Ok(());
    };
    let page = viewer::counterexample_page(&history.file, counterexample);
    OutputKind::Page.write(path, &page)?;
    note(format_args!("wrote {}; open it in a browser", path.display()));
    Ok(())
}
