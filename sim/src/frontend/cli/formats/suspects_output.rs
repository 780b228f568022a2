//! Prints the "Suspects" section of the text output. A suspect is probably a bug, but a correct system might do the same.

use super::text::style_of;
use crate::frontend::cli::description::sections::problems::{MEANING_OF_SUSPECTS, SUSPECTS};
use crate::frontend::cli::description::{Description, counted};
use crate::frontend::cli::terminal::output::{Output, UNSURE, is_quiet};
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_search::output::explanation::Explanation;
use seaworthy_search::sweep::{Summary, SuspectText};
use std::io;

/// Prints the suspects of a single run, below its figures.
pub(crate) fn print_run(output: &mut Output, report: &RunReport) -> io::Result<()> {
    let suspects = &report.reached.suspects.ranked;
    if !suspects.is_empty() {
        print_title(output)?;
    }
    for suspect in suspects {
        output.line(format_args!("  - {}", suspect.headline))?;
        output.line(format_args!("    Suspect: {}", suspect.id))?;
        if let Some(reason) = &suspect.known {
            output.line(format_args!("    Known:   {reason}"))?;
        }
        if let Some(advice) = suspect.replacement() {
            output.line(format_args!("    {advice}"))?;
        }
    }
    Ok(())
}

/// Prints what has happened in each suspect of a single run, and the commands for its saved run.
pub(crate) fn print_saved(output: &mut Output, summary: &Summary) -> io::Result<()> {
    for suspect in summary.new_suspects().filter(|suspect| suspect.artifact.is_some()) {
        output.line("")?;
        output.line(format_args!("Suspect: {}", suspect.id))?;
        let notes = match summary.brief_of(suspect) {
            Some(brief) if !is_quiet() => brief.lead.clone(),
            _ => Vec::new(),
        };
        let lead = Explanation { notes, ..Explanation::default() };
        lead.text_lines().iter().try_for_each(|line| output.line(line))?;
        for (label, command) in (SuspectText { suspect, program: program(), runs: 1 }).commands() {
            output.line(format_args!("{label:8} {command}"))?;
        }
    }
    Ok(())
}

/// Prints the new suspects below the verdict of a sweep. The last line repeats the verdict, because scripts look for it there.
pub(crate) fn print_sweep(output: &mut Output, description: &Description<'_>) -> io::Result<()> {
    let Description { suspects, verdict, doubt, .. } = description;
    if suspects.is_empty() {
        return Ok(());
    }
    output.line("")?;
    print_title(output)?;
    for (rank, suspect) in (1..).zip(suspects) {
        output.line(format_args!("{rank:3}. {} ({})", suspect.headline, suspect.frequency))?;
        suspect.labelled_lines().try_for_each(|line| output.line(format_args!("     {line}")))?;
    }
    let rest = match doubt {
        Some(doubt) => doubt.to_string(),
        None => format!("see the causes above; also {}", counted(suspects.len() as u64, "suspect")),
    };
    let style = style_of(verdict.tone);
    output.line(format_args!("\n{style}{}{style:#}: {rest}", verdict.word))
}

fn print_title(output: &mut Output) -> io::Result<()> {
    output.line(format_args!("{UNSURE}{SUSPECTS}{UNSURE:#} ({MEANING_OF_SUSPECTS}):"))
}
