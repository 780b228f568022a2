//! The sections about what the programs of a system file have shown.

use super::SweepPage;
use super::markup::{LINE_MAX, NAME_MAX, Prose, Text, command, list_within};
use crate::base::short_text::grouped;
use crate::frontend::cli::formats::code_output::{self, UNDER_FAULTS, UNREACHED};
use crate::frontend::cli::formats::log_lines_output::{OF_SAMPLE, TITLE, name_of, place_of};
use seaworthy_systems::process::features::{FunctionReport, LineUnderFaults, ProgramReport, SweepFeatures};

/// Of each list.
const BYTES_MAX: usize = 200_000;

/// Of all lists of functions together.
const CODE_BYTES_MAX: usize = 1_000_000;

pub(super) fn log_lines(page: &SweepPage<'_>) -> String {
    let Some(features) = SweepFeatures::of(page.summary) else { return String::new() };
    let row = |line: &LineUnderFaults<'_>| {
        format!(
            "<tr><td class=\"number\">{}</td><td class=\"number\">{}</td><td><span class=\"name\">{}</span><small>{}: {}</small>\
             <small>{}</small></td></tr>\n",
            name_of(line.severity),
            grouped(line.seen.runs),
            Text(line.template, LINE_MAX),
            Text(&place_of(line, page.summary), LINE_MAX),
            Text(&line.seen.first.line, LINE_MAX),
            command(&line.command(page.program)),
        )
    };
    let sample = if features.lines.is_sample() { format!("; {OF_SAMPLE}") } else { String::new() };
    let start = format!(
        "<section id=\"log-lines\"><h2>Lines {TITLE}</h2>\n<p class=\"faint\">These are notes, not violations{sample}.</p>\n\
         <table><thead><tr><th class=\"number\">Severity</th><th class=\"number\">Runs</th><th>Log pattern and \
         example run</th></tr></thead><tbody>"
    );
    list_within(
        BYTES_MAX,
        &start,
        features.lines.under_faults().iter().map(row),
        "</tbody></table></section>",
    )
}

pub(super) fn code(page: &SweepPage<'_>) -> String {
    let Some(code) = SweepFeatures::of(page.summary).and_then(|it| it.code.as_ref()) else {
        return String::new();
    };
    let report = code.report();
    let bytes = CODE_BYTES_MAX / (2 * report.programs.len()).max(1);
    let of_program = |program: &ProgramReport<'_>| {
        format!(
            "<h3><span class=\"name\">{}</span>: {}</h3>\n{}{}{}",
            Text(&code_output::name_of(program), NAME_MAX),
            code_output::shares(program),
            paragraphs(&code_output::remarks(program, report.runs)),
            functions(bytes, UNREACHED, &program.unreached),
            functions(bytes, UNDER_FAULTS, &program.under_faults),
        )
    };
    format!(
        "<section id=\"code\"><h2>Code</h2>\n{}{}</section>\n",
        String::from_iter(report.programs.iter().map(of_program)),
        paragraphs(&code_output::of_other_programs(&report))
    )
}

fn paragraphs(texts: &[String]) -> String {
    texts.iter().map(|text| format!("<p>{}</p>\n", Prose(text, LINE_MAX))).collect()
}

fn functions(bytes: usize, title: &str, functions: &[FunctionReport<'_>]) -> String {
    let row = |function: &FunctionReport<'_>| {
        format!(
            "<tr><td class=\"number\">{}</td><td>{}<code>{}</code></td><td>{}</td></tr>\n",
            grouped(function.bytes),
            if function.is_whole { "" } else { "a part of " },
            Text(function.name, NAME_MAX),
            Text(&code_output::place_of(function), NAME_MAX),
        )
    };
    let start = format!(
        "<details><summary>Functions {title}: {}</summary>\n\
         <table><thead><tr><th class=\"number\">Bytes</th><th>Function</th><th>Lines</th></tr></thead><tbody>",
        grouped(functions.len() as u64)
    );
    list_within(bytes, &start, functions.iter().map(row), "</tbody></table></details>")
}
