//! The content of a report, independent of its format: the verdict, the problems and the sections. It is computed once,
//! and the terminal, HTML, JUnit and GitHub formats only lay it out.

mod wording;
mod verdict;
mod problem;
mod table;
mod section;
pub(crate) mod sections;
#[cfg(feature = "cli")]
mod history;

#[cfg(feature = "cli")]
pub(crate) use history::{CheckedHistory, HistoryVerdict};
pub(crate) use problem::{Problem, command_by_seed};
pub(crate) use section::{Block, Content, Item, Medium, Notation, Section};
pub(crate) use table::{Cell, Column, Table};
pub(crate) use verdict::{Tone, VerdictLine};
pub(crate) use wording::{LINE_MAX, counted, rate, short_duration, short_number};

use crate::frontend::cli::terminal::output::is_raft;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::engine::report::Gap;
use seaworthy_search::sweep::Summary;

/// The result of `sweep` or `merge`, or of all runs of `run`.
pub(crate) struct Description<'a> {
    pub(crate) summary: &'a Summary,
    /// The program name that suggested commands begin with.
    pub(crate) program: &'a str,
    /// Whether the report uses Raft's terms, such as elections and roles.
    pub(crate) is_raft: bool,
    pub(crate) verdict: VerdictLine,
    /// Why the suspects leave the result undecided; `None` if there are none, or a run has failed anyway.
    pub(crate) doubt: Option<Gap>,
    /// The failures that runs only reach after a false assertion.
    pub(crate) hidden_failures: Vec<Problem>,
    /// The new suspects, with the most likely bug first.
    pub(crate) suspects: Vec<Problem>,
    pub(crate) known_suspects: Vec<Problem>,
    /// The first runs that exceeded a limit.
    pub(crate) undecided: Vec<Problem>,
    pub(crate) known_causes: Vec<Problem>,
}

impl<'a> Description<'a> {
    pub(crate) fn new(summary: &'a Summary) -> Self {
        Self::with_program(summary, program())
    }

    pub(crate) fn with_program(summary: &'a Summary, program: &'a str) -> Self {
        let of_suspect = |suspect| Problem::of_suspect(suspect, summary, program);
        let known_suspects = summary.suspects().iter();
        let known_causes = summary.known_causes.iter();
        Self {
            summary,
            program,
            // Old shards do not say what kind of system they have tested.
            is_raft: summary.checks.as_ref().map_or_else(is_raft, |checks| checks.is_raft),
            verdict: VerdictLine::of_sweep(summary),
            doubt: if summary.tally.failed() == 0 { summary.reached.suspects.doubt() } else { None },
            hidden_failures: summary
                .hidden_failures()
                .map(|(id, hidden)| Problem::of_hidden(id, hidden))
                .collect(),
            suspects: summary.new_suspects().map(of_suspect).collect(),
            known_suspects: known_suspects
                .filter_map(|suspect| Problem::of_known_suspect(suspect, summary, program))
                .collect(),
            undecided: summary.undecided.iter().map(|run| Problem::of_undecided(run, program)).collect(),
            known_causes: known_causes.map(|(id, cause)| Problem::of_known(id, cause, program)).collect(),
        }
    }

    pub(crate) fn has_failures(&self) -> bool {
        !self.summary.failures.is_empty() || !self.hidden_failures.is_empty()
    }
}
