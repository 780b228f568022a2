//! The HTML page of a single run, and the commands with which its reader repeats the run.

use crate::frontend::cli::Error;
use crate::frontend::cli::output_file::{OutputFile, OutputKind, is_stream};
use crate::frontend::cli::terminal::output::note;
use seaworthy_engine::base::text::safe_text::{path_argument, shell_quoted};
use seaworthy_engine::engine::report::{Fingerprint, RunReport};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::output::link::Link;
use seaworthy_search::output::viewer::{self, Origin};
use seaworthy_search::sweep::Source;
use std::path::Path;
use std::sync::OnceLock;

static PROGRAM: OnceLock<String> = OnceLock::new();

/// Remembers how the user started this program, including the options that select the system.
pub(crate) fn set_program_of_pages(command: String) {
    PROGRAM.get_or_init(|| command);
}

/// The program name for the commands on a page. The terminal abbreviates our own program's path to `seaworthy`, but a
/// page keeps the path, because the program may not be installed.
pub(super) fn program_of_pages() -> &'static str {
    PROGRAM.get().map_or("seaworthy", String::as_str)
}

/// A recorded run, and the arguments by which `replay` can find it.
pub(super) struct RunPage<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) report: &'a RunReport,
    pub(super) recording: &'a Recording,
    /// A saved failure, a pack or the input of a fuzzer.
    pub(super) saved: Option<&'a Path>,
    /// The argument that selects the scenario.
    pub(super) argument: Option<&'a str>,
}

impl<'a> RunPage<'a> {
    /// The page of a run that is not saved, and that no argument selects.
    pub(super) fn new(scenario: &'a Scenario, report: &'a RunReport, recording: &'a Recording) -> Self {
        Self { scenario, report, recording, saved: None, argument: None }
    }

    /// Writes the page, if `--html` is given.
    pub(super) fn write(&self, path: Option<&Path>) -> Result<(), Error> {
        self.write_for(program_of_pages(), path)
    }

    /// Like `write`, for a run that needs other options than the current command.
    pub(super) fn write_for(&self, program: &str, path: Option<&Path>) -> Result<(), Error> {
        let Some(path) = path else { return Ok(()) };
        OutputKind::Page.write(path, &self.text(program, None))?;
        note(format_args!("wrote {}; open it in a browser", path.display()));
        Ok(())
    }

    /// Renders the page as HTML. `sweep` is the relative URL of the sweep's page, if one links to this page.
    pub(super) fn text(&self, program: &str, sweep: Option<String>) -> String {
        let commands = self.targets().iter().map(|target| format!("{program} replay {target}")).collect();
        viewer::page(self.scenario, self.report, self.recording, Origin { commands, sweep })
    }

    /// The arguments with which `replay` can repeat the run. They include the seed, for a reader who received the page
    /// without the saved failure. If no argument selects the scenario, a link that contains the scenario is used.
    fn targets(&self) -> Vec<String> {
        let RunReport { seed, fingerprint, .. } = *self.report;
        let by_seed = self.argument.map(|argument| format!("{} --seed {seed}", path_argument(argument)));
        let mut targets = Vec::from_iter(self.saved.map(path_argument).into_iter().chain(by_seed));
        if self.argument.is_none() {
            let scenario = self.scenario.to_short_json();
            let fingerprint = Some(Fingerprint(fingerprint));
            targets.push(shell_quoted(&Link { scenario, seed, fingerprint }.fragment()));
        }
        targets
    }
}

/// The argument that can select `source` again later. Returns `None` if it came from a pipe or a link, or was built in code.
pub(super) fn lasting_argument(source: &Source) -> Option<&str> {
    let is_lasting = matches!(source, Source::Generated(_))
        || source.file().is_some_and(|file| !is_stream(Path::new(file)));
    is_lasting.then(|| source.argument())
}
