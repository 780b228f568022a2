//! The "Suspects" section for people.

use super::human_output::{counted, verdict_of};
use crate::base::program::program;
use crate::engine::report::RunReport;
use crate::frontend::cli::terminal::output::{Output, UNSURE};
use crate::search::sweep::{Summary, SuspectText};
use std::io;

pub(super) const TITLE: &str = "Suspects";
pub(super) const MEANING: &str = "probably bugs, but a correct system might do this too";

/// The new suspects of a sweep, the most likely bug first.
pub(super) fn texts(summary: &Summary) -> impl Iterator<Item = SuspectText<'_>> {
    summary.new_suspects().map(|suspect| SuspectText {
        suspect,
        program: program(),
        runs: summary.tally.runs,
    })
}

/// Prints the suspects of a single run, below its figures.
pub(crate) fn print_run(output: &mut Output, report: &RunReport) -> io::Result<()> {
    let suspects = &report.reached.suspects.ranked;
    if !suspects.is_empty() {
        print_title(output)?;
    }
    for suspect in suspects {
        output.line(format_args!("  - {}", suspect.headline))?;
        output.line(format_args!("    Suspect: {}", suspect.id))?;
        suspect.known.iter().try_for_each(|reason| output.line(format_args!("    Known:   {reason}")))?;
    }
    Ok(())
}

/// A line for each suspect that `--known` lists.
pub(crate) fn known(summary: &Summary) -> impl Iterator<Item = String> {
    summary.suspects().iter().filter_map(|suspect| {
        let reason = suspect.known.as_ref()?;
        let runs = counted(suspect.runs, "run");
        Some(format!("{UNSURE}known suspect {}, {runs}: {reason}{UNSURE:#}", suspect.id))
    })
}

/// Prints the new suspects below the verdict of a sweep. The last line repeats the verdict, because scripts look for it there.
pub(crate) fn print_sweep(output: &mut Output, summary: &Summary) -> io::Result<()> {
    let count = summary.new_suspects().count();
    if count == 0 {
        return Ok(());
    }
    output.line("")?;
    print_title(output)?;
    for (rank, text) in (1..).zip(texts(summary)) {
        output.line(format_args!("{rank:3}. {} ({})", text.suspect.headline, text.frequency()))?;
        for (label, command) in text.commands() {
            output.line(format_args!("     {label:8} {command}"))?;
        }
        output.line(format_args!("     Suspect: {}", text.suspect.id))?;
    }
    let (style, word, _) = verdict_of(summary);
    let rest = match summary.reached.suspects.doubt() {
        Some(doubt) if summary.tally.failed() == 0 => doubt.to_string(),
        _ => format!("see the causes above; also {}", counted(count as u64, "suspect")),
    };
    output.line(format_args!("\n{style}{word}{style:#}: {rest}"))
}

fn print_title(output: &mut Output) -> io::Result<()> {
    output.line(format_args!("{UNSURE}{TITLE}{UNSURE:#} ({MEANING}):"))
}
