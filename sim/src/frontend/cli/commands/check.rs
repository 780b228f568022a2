//! `seaworthy check`: judges histories that were recorded from any system.

use crate::frontend::cli::arguments::check::{CheckArguments, CheckFormat};
use crate::frontend::cli::description::CheckedHistory;
use crate::frontend::cli::formats::check_output::Tally;
use crate::frontend::cli::formats::{check_output, json_output};
use crate::frontend::cli::inputs::input_files::{InputFile, find_histories};
use crate::frontend::cli::inputs::store_commands::StoreCommands;
use crate::frontend::cli::output_file::{OutputFile, OutputKind};
use crate::frontend::cli::terminal::output;
use crate::frontend::cli::terminal::output::{note, stderr_line};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::checking::linearizability::Store;
use seaworthy_history_files::formats::{Events, ReadError};
use seaworthy_history_files::report::{
    FileError, FileOptions, FileReport, NamedFile, ReportedVerdict, check_file, check_joined,
    check_with_interpreter, notice_shared_runs,
};
use seaworthy_log_parsers::printable;
use seaworthy_search::output::viewer;
use seaworthy_search::scenarios::Diagnostics;
use std::collections::BTreeSet;
use std::io::Read;

/// A joined history is named after its files. If there are more than this many, only the first and last are shown.
const NAMES_MAX: usize = 3;

/// Checks each file, or all of them as one history.
pub(crate) fn check(arguments: &CheckArguments, output: &mut Output) -> Result<Exit, Error> {
    let mut options = arguments.options().map_err(Error::Input)?;
    options.quotes_operations = arguments.html.is_some();
    let options = &options;
    let files = find_histories(&arguments.files)?;
    let tally = if arguments.join {
        check_together(arguments, options, &files, output)?
    } else {
        check_each(arguments, options, &files, output)?
    };
    output.flush()?;
    Ok(Exit::from(&tally))
}

/// Checks each file as a separate history. An error in one file doesn't stop the others from being checked.
fn check_each(
    arguments: &CheckArguments,
    options: &FileOptions,
    files: &[InputFile],
    output: &mut Output,
) -> Result<Tally, Error> {
    if arguments.html.is_some() && files.iter().filter(|file| may_be_history(options, file)).count() > 1 {
        return Err(Error::Input(
            "--html shows a single history: specify only one file, or add --join".to_owned(),
        ));
    }
    let mut tally = Tally::default();
    // No verdict is final until we know whether another file belongs to the same run, so all files are checked before
    // any is reported. With `--separate`, each is reported as soon as it is checked.
    let group_size = if arguments.separate { 1 } else { usize::MAX };
    for group in files.chunks(group_size) {
        let mut results = Vec::from_iter(group.iter().map(|file| check_if_history(options, file)));
        let histories = results.iter_mut().filter_map(|result| result.as_mut().ok()?.as_mut());
        notice_shared_runs(&mut Vec::from_iter(
            histories.map(|history| (&*history.file, &mut history.result)),
        ));
        for (file, result) in group.iter().zip(results) {
            match result.transpose() {
                Some(result) => report(arguments, &file.name(), result, &mut tally, output)?,
                None => skip(arguments, file, &mut tally, output)?,
            }
        }
    }
    if arguments.format == CheckFormat::Human && 1 < files.len() {
        check_output::summary(output, &tally, options.rules.is_some())?;
    }
    Ok(tally)
}

/// Checks all files as the parts of a single history, for `--join`.
fn check_together(
    arguments: &CheckArguments,
    options: &FileOptions,
    files: &[InputFile],
    output: &mut Output,
) -> Result<Tally, Error> {
    if arguments.orders_by_lines() {
        return Err(Error::Input(
            "events from several files can only be ordered by time: leave out `--order lines`".into(),
        ));
    }
    let mut tally = Tally::default();
    let mut parts = Vec::new();
    let mut paths = BTreeSet::new();
    for file in files {
        // Use a file only once, even if it is named twice, or its operations would be repeated.
        if !paths.insert(file.canonical_path()) {
            continue;
        }
        if file.is_beside_history || is_unrelated_file_in_folder(options, file) {
            skip(arguments, file, &mut tally, output)?;
            continue;
        }
        let mut part = NamedFile::new(file.name(), || file.open());
        part.can_be_opened_again = file.can_be_read_again();
        parts.push(part);
    }
    let names = Vec::from_iter(arguments.files.iter().map(|name| printable(name, usize::MAX)));
    let name = match &names[..] {
        [first, .., last] if NAMES_MAX < names.len() => format!("{first} + … + {last}"),
        _ => names.join(" + "),
    };
    let result = check_joined(&mut parts, options).map(|result| CheckedHistory {
        file: name.clone(),
        parts: parts.into_iter().map(|part| part.name).collect(),
        result,
    });
    report(arguments, &name, result, &mut tally, output)?;
    Ok(tally)
}

/// Whether a file was found in a folder, and its beginning shows that it is not a history.
fn is_unrelated_file_in_folder(options: &FileOptions, file: &InputFile) -> bool {
    if !file.is_in_folder || !file.can_be_read_again() {
        return false;
    }
    let Ok(reader) = file.open() else { return false };
    Events::with_options(reader, &options.reading).is_err_and(|error| is_not_history(options, file, &error))
}

/// Counts and prints the result for the history with this name.
fn report(
    arguments: &CheckArguments,
    name: &str,
    result: Result<CheckedHistory, FileError>,
    tally: &mut Tally,
    output: &mut Output,
) -> Result<(), Error> {
    match result {
        Ok(history) => {
            tally.count(&history);
            match arguments.format {
                CheckFormat::Human => check_output::human(output, &history)?,
                CheckFormat::Json => json_output::history(output, &history)?,
            }
            write_page(arguments, &history)?;
        }
        Err(error) => {
            tally.unreadable += 1;
            report_error(name, error);
        }
    }
    Ok(output.flush()?)
}

/// Whether a file may be a history. That holds if the user named it directly, or if it was found in a folder and
/// contains events that no other file repeats.
fn may_be_history(options: &FileOptions, file: &InputFile) -> bool {
    if file.is_beside_history {
        return false;
    }
    if !file.is_in_folder {
        return true;
    }
    let Ok(reader) = file.open() else { return false };
    let Ok(events) = Events::with_options(reader, &options.reading) else { return false };
    // Without rules of the user's own, the file must contain at least one event.
    options.rules.is_some() || events.find(|_| Some(())).is_some()
}

/// Whether `error` means that a file is not a history at all. A folder may contain pictures and archives, which we skip,
/// but skipping a history in the wrong encoding could hide a violation. Its ASCII characters tell the two apart.
fn is_not_history(options: &FileOptions, file: &InputFile, error: &ReadError) -> bool {
    const SAMPLE_BYTES: u64 = 1 << 16;
    match error {
        ReadError::UnknownFormat => true,
        ReadError::Encoding(_) if file.can_be_read_again() => {
            let mut start = Vec::new();
            let is_read =
                file.open().and_then(|file| file.take(SAMPLE_BYTES).read_to_end(&mut start)).is_ok();
            start.retain(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace());
            let events = Events::with_options(&start[..], &options.reading);
            is_read && (start.trim_ascii().is_empty() || matches!(events, Err(ReadError::UnknownFormat)))
        }
        _ => false,
    }
}

/// Checks a file. Returns `None` for a file that was found in a folder and is not a history.
fn check_if_history(options: &FileOptions, file: &InputFile) -> Result<Option<CheckedHistory>, FileError> {
    if file.is_beside_history {
        return Ok(None);
    }
    let mut options = options.clone();
    options.commands = Some(|events, budget, in_memory_max| {
        check_with_interpreter(&Store, &StoreCommands, events, budget, in_memory_max)
    });
    match check_file(&mut file.opener(), file.can_be_read_again(), &options) {
        Err(FileError::Read(error)) if file.is_in_folder && is_not_history(&options, file, &error) => {
            Ok(None)
        }
        result => Ok(Some(CheckedHistory { file: file.name(), parts: Vec::new(), result: result? })),
    }
}

impl From<&Tally> for Exit {
    fn from(tally: &Tally) -> Self {
        if 0 < tally.unreadable { Self::BadInput } else { tally.conclusion().into() }
    }
}

/// Counts and reports a file from a folder that is not being checked.
fn skip(
    arguments: &CheckArguments,
    file: &InputFile,
    tally: &mut Tally,
    output: &mut Output,
) -> Result<(), Error> {
    let name = file.name();
    if file.is_beside_history {
        tally.others += 1;
        note(format_args!("skipped {name}: another file contains this run's history"));
    } else if file.is_named_like_history() {
        tally.skipped_histories += 1;
        match arguments.format {
            CheckFormat::Human => check_output::skipped_history(output, &name)?,
            CheckFormat::Json => check_output::skipped_history_as_json(output, &name)?,
        }
    } else {
        tally.others += 1;
        note(format_args!("skipped {name}: not a history in a known format"));
    }
    Ok(())
}

/// Prints why a file could not be checked.
fn report_error(name: &str, error: FileError) {
    match error {
        FileError::InFile(name, error) => report_error(&name, error.into()),
        FileError::CannotJoin(_) => stderr_line!("{}error:{:#} {error}", output::BAD, output::BAD),
        FileError::Read(ReadError::Format(error)) => {
            let place = (error.line as usize, error.column as usize);
            let line = (error.excerpt.as_str(), error.marked.clone());
            let diagnostics = Diagnostics::in_line(name, "E0301", place, line, &error.message, &error.help);
            output::print_diagnostics(&diagnostics);
        }
        FileError::Read(ReadError::UnknownFormat) => stderr_line!(
            "{}error:{:#} {name} is not a history in a known format: see `seaworthy check --help` for the formats, or \
             use --column if its fields have other names",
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
    let FileReport { cycle, quotations, .. } = &history.result;
    let warnings = String::from_iter(history.warnings().iter().map(|text| format!("\nwarning: {text}")));
    let page = viewer::history_page(&viewer::BrokenHistory {
        name: &history.file,
        conclusion: history.verdict().conclusion(),
        headline: &format!("{}\n{}{warnings}", history.verdict_line(), counterexample.reason),
        counterexample,
        cycle,
        quotations,
    });
    OutputKind::Page.write(path, &page)?;
    note(format_args!("wrote {}; open it in a browser", path.display()));
    Ok(())
}
