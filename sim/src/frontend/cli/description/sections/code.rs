//! The report section on code coverage, which shows how much of a system file's programs the runs reached.

use crate::frontend::cli::description::{Block, Cell, Column, Section, Table, counted};
use seaworthy_engine::base::text::short_text::{first_items, grouped, listed};
use seaworthy_log_parsers::printable;
use seaworthy_search::sweep::Summary;
use seaworthy_server_search::process::features::{
    CodeReport, FunctionReport, ProgramReport, SweepFeatures, unmatched_text,
};
use seaworthy_wire::blocks::{LeftOut, Omission};
use std::collections::BTreeSet;

/// The maximum number of line numbers to list for a function.
const LINES_MAX: usize = 6;

/// The maximum length of a name, in characters.
const NAME_MAX: usize = 160;

/// The maximum length of the reason why a program was not observed, in characters.
const REASON_MAX: usize = 1_000;

/// The approximate maximum length of a list of names, in characters.
const NAMES_WIDTH: usize = 400;

pub(crate) fn of_sweep(summary: &Summary) -> Section {
    let Some(code) = SweepFeatures::of(summary).and_then(|features| features.code.as_ref()) else {
        return Section::default();
    };
    let report = code.report();
    let programs = report.programs.iter().map(|program| of_program(program, report.runs));
    let others =
        unobserved_program_remarks(&report).into_iter().map(|text| Block::text(text).label("code:").unsure());
    Section::new("code", "Code", programs.chain(others))
}

fn of_program(program: &ProgramReport<'_>, runs: u64) -> Block {
    let mut blocks = Vec::from_iter(remarks(program, runs).into_iter().map(Block::text));
    blocks.push(functions("never reached, largest first", &program.unreached).unsure());
    blocks.push(functions("reached only under faults", &program.under_faults));
    Block::group(shares(program), blocks).label(format!("code of {}:", name_of(program)))
}

fn functions(which: &str, functions: &[FunctionReport<'_>]) -> Block {
    let row = |function: &FunctionReport<'_>| {
        let part = if function.is_whole { "" } else { "a part of " };
        let name = format!("{part}{}", function.name);
        [counted(function.bytes, "byte"), name, place_of(function)].map(Cell::new).into()
    };
    let columns = [("size", Column::Figure), ("function", Column::Code), ("lines", Column::Code)];
    Block::table(Table::new(columns, functions.iter().map(row)))
        .label(format!("{which}:"))
        .folded_under(format!("Functions {which}: {}", grouped(functions.len() as u64)))
}

fn name_of(program: &ProgramReport<'_>) -> String {
    printable(&listed(program.names), NAME_MAX)
}

/// Says how much of a program was reached, as in `reached 12 of 20 functions and 80 of 150 blocks`.
fn shares(program: &ProgramReport<'_>) -> String {
    let all = [(program.functions, "function"), (program.lines, "line"), (program.blocks, "block")];
    let known = all.iter().filter(|(share, noun)| 0 < share.all || *noun == "block");
    let known =
        known.map(|(share, noun)| format!("{} of {}", grouped(share.reached), counted(share.all, noun)));
    format!("reached {}", listed(Vec::from_iter(known)))
}

/// Says whether more runs would reach more code, and what information the program's binary lacks.
fn remarks(program: &ProgramReport<'_>, runs: u64) -> Vec<String> {
    if program.blocks.all == 0 {
        return vec![
            "The binary does not say where its functions are, so Seaworthy uses only its logs.".into(),
        ];
    }
    let mut remarks = Vec::new();
    if 1 < runs {
        remarks.push(growth_remark(program.blocks_of_one_run, runs));
    }
    if program.lines.all == 0 {
        let names = match program.unnamed_blocks {
            0 => String::new(),
            count => {
                format!(" It is stripped, so function names are missing for {}.", counted(count, "block"))
            }
        };
        remarks.push(format!(
            "It has no debug information, so line numbers are missing, and a function may be listed even though an \
             inlined copy of it ran.{names} Build it with -g, or install its debug file."
        ));
    }
    remarks.extend(program.left_out.iter().map(left_out_remark));
    remarks
}

/// Estimates how much new code further runs would reach, from the number of blocks that only one run has reached.
fn growth_remark(rare_blocks: u64, runs: u64) -> String {
    if rare_blocks == 0 {
        return "More runs are unlikely to reach new code: no block was reached by only one run.".to_owned();
    }
    let rate = match rare_blocks / runs {
        0 => format!("about 1 new block in {}", counted(runs / rare_blocks, "run")),
        new => format!("about {} per run", counted(new, "new block")),
    };
    format!("More runs would still reach new code: {rate}.")
}

fn left_out_remark(LeftOut { reason, functions, examples }: &LeftOut) -> String {
    let (start, kind) = match reason {
        Omission::NotOwn => ("Not counted", "from dependencies or generated files"),
        Omission::NoDebugInformation => ("Not counted", "without debug information"),
        Omission::Cgo => ("Not counted", "in C, and the code behind it"),
        Omission::MixedWithData => ("Observed only on entry", "with data among the instructions"),
    };
    let names = listed(examples.iter().map(|name| printable(name, NAME_MAX)));
    let examples = match examples.len() as u64 {
        0 => String::new(),
        count if count == *functions => format!(" ({names})"),
        _ => format!(" (largest: {names})"),
    };
    format!("{start}: {} {kind}{examples}.", counted(*functions, "function"))
}

/// Sentences about the code that an lcov file lacks.
pub(crate) fn missing_from_lcov(report: &CodeReport<'_>) -> Vec<String> {
    let without_lines = report.programs.iter().filter(|program| program.lines.all == 0);
    let without_lines = without_lines
        .map(|program| format!("{} has no debug information. Build it with -g.", name_of(program)));
    without_lines.chain(unobserved_program_remarks(report)).collect()
}

/// Sentences about the programs whose code was not observed.
fn unobserved_program_remarks(report: &CodeReport<'_>) -> Vec<String> {
    let only_logs = |names: &str, why: &str| {
        format!("Only logs are used for {}: {}.", printable(names, NAME_MAX), printable(why, REASON_MAX))
    };
    let mut remarks = Vec::from_iter(report.unseen.iter().map(|(name, why)| only_logs(name, why)));
    if !report.interpreters.is_empty() {
        remarks.push(only_logs(&listed(report.interpreters), "coverage needs a native program"));
    }
    if remarks.is_empty() && report.programs.is_empty() {
        remarks.push("The nodes ran only system tools, such as the shell.".into());
    }
    let names = |all: &BTreeSet<String>| {
        first_items(&Vec::from_iter(all.iter().map(|name| printable(name, NAME_MAX))), NAMES_WIDTH, "")
    };
    if !report.unmatched_dependencies.is_empty() {
        remarks.push(format!("{}.", unmatched_text(&report.unmatched_dependencies)));
    }
    if !report.libraries.is_empty() {
        remarks.push(format!(
            "Shared libraries are not counted: {}. To include one, link it statically.",
            names(report.libraries)
        ));
    }
    if !report.tools.is_empty() {
        remarks.push(format!(
            "System tools are not counted: {}. To include one, move it out of /bin, /sbin, /usr/bin and /usr/sbin.",
            names(report.tools)
        ));
    }
    remarks
}

/// A function's source location, such as `log.c:12` or `log.c:14,15`. It is empty without debug information.
fn place_of(function: &FunctionReport<'_>) -> String {
    if function.file.is_empty() {
        return String::new();
    }
    let lines = Vec::from_iter(function.lines.iter().take(LINES_MAX).map(u32::to_string)).join(",");
    let more = if LINES_MAX < function.lines.len() { ",…" } else { "" };
    format!("{}:{lines}{more}", printable(function.file.rsplit('/').next().unwrap_or_default(), NAME_MAX))
}
