//! The sections that list what a sweep has tried and reached: undecided runs, faults, marks and scenarios.

use super::SweepPage;
use super::markup::{LINE_MAX, NAME_MAX, Text, list_within};
use crate::base::safe_text::path_argument;
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::grouped;
use crate::frontend::cli::formats::human_output::counted;
use crate::scenarios::UsedImage;
use crate::search::sweep::{
    CountedAs, KnownCause, ScenarioFigures, Summary, TestedFile, UndecidedRun, fault_name_for,
    injected_faults,
};
use std::collections::{BTreeMap, BTreeSet};

/// Of each list.
const BYTES_MAX: usize = 120_000;

pub(super) fn undecided(page: &SweepPage<'_>) -> String {
    let summary = page.summary;
    let item = |run: &UndecidedRun| {
        let command = format!("{} replay {} --seed {}", page.program, path_argument(&run.argument), run.seed);
        format!("<li>{}<pre>{}</pre></li>\n", Text(run.reason(), LINE_MAX), Text(&command, LINE_MAX))
    };
    let start = format!(
        "<section id=\"undecided\"><h2>Undecided runs</h2>\n<p>{} reached a limit{}. The first ones:</p><ul>",
        counted(summary.tally.cutoffs, "run"),
        summary.early_stop().map_or_else(String::new, |text| format!("; {text}")),
    );
    list_within(BYTES_MAX, &start, summary.undecided.iter().map(item), "</ul></section>")
}

pub(super) fn known_causes(page: &SweepPage<'_>) -> String {
    let row = |(id, cause): (&String, &KnownCause)| {
        let runs = cause.absence(id).map_or_else(|| grouped(cause.runs), str::to_owned);
        let forms = cause.lines_of_forms(id);
        let forms =
            String::from_iter(forms.iter().map(|line| format!("<small>{}</small>", Text(line, LINE_MAX))));
        let command = cause.shortest.as_ref().map(|run| {
            format!("{} replay {} --seed {}", page.program, path_argument(&run.argument), run.seed)
        });
        format!(
            "<tr><th><span class=\"id\">{}</span><small>{}</small></th><td class=\"number\">{runs}</td>\
             <td>{}<small><code>{}</code></small>{forms}</td></tr>\n",
            Text(id, NAME_MAX),
            Text(&Vec::from_iter(cause.places.iter().cloned()).join(", "), NAME_MAX),
            Text(&cause.reason, LINE_MAX),
            Text(&command.unwrap_or_default(), LINE_MAX),
        )
    };
    let start = "<section id=\"known\"><h2>Known causes</h2>\n\
                 <table><thead><tr><th>Id</th><th class=\"number\">Runs</th><th>Reason and shortest run</th></tr></thead><tbody>";
    list_within(BYTES_MAX, start, page.summary.known_causes.iter().map(row), "</tbody></table></section>")
}

pub(super) fn programs(page: &SweepPage<'_>) -> String {
    let Some(checks) = &page.summary.checks else { return String::new() };
    let row = |file: &TestedFile| {
        format!(
            "<tr><th><span class=\"name\">{}</span></th><td class=\"number\">{}</td><td class=\"id\">{}</td></tr>\n",
            Text(&file.path, LINE_MAX),
            grouped(file.bytes),
            Text(&file.hash, NAME_MAX)
        )
    };
    let (libraries, others): (Vec<_>, Vec<_>) =
        checks.files.iter().partition(|file| file.path.ends_with(".so") || file.path.contains(".so."));
    let start =
        "<table><thead><tr><th>File</th><th class=\"number\">Bytes</th><th>XXH3</th></tr></thead><tbody>";
    format!(
        "<section id=\"programs\"><h2>Tested programs</h2>\n<p>{}, run by <span class=\"name\">{}</span></p>\n{}{}{}</section>\n",
        Text(page.system, LINE_MAX),
        Text(&checks.program, LINE_MAX),
        images(&checks.images),
        list_within(BYTES_MAX, start, others.into_iter().map(row), "</tbody></table>"),
        list_within(
            BYTES_MAX,
            &format!("<details><summary>Libraries</summary>{start}"),
            libraries.into_iter().map(row),
            "</tbody></table></details>"
        ),
    )
}

fn images(images: &BTreeSet<UsedImage>) -> String {
    let row = |UsedImage { role, name, id }: &UsedImage| {
        format!(
            "<tr><th><span class=\"name\">{}</span></th><td>{}</td><td class=\"id\">{}</td></tr>\n",
            Text(name, NAME_MAX),
            Text(role, NAME_MAX),
            Text(id, NAME_MAX)
        )
    };
    let start = "<table id=\"images\"><thead><tr><th>Image</th><th>Service</th><th>SHA-256 of its configuration</th></tr></thead><tbody>";
    list_within(BYTES_MAX, start, images.iter().map(row), "</tbody></table>")
}

pub(super) fn faults(page: &SweepPage<'_>) -> String {
    let Summary { tally, reached, .. } = page.summary;
    let named = |(name, count): (&'static str, u64)| (fault_name_for(name, page.is_raft()), count);
    let [silent, fired] = zeros_and_others(&reached.fault_points_fired);
    let [tried, effects, repairs, settings] =
        [CountedAs::Fault, CountedAs::Effect, CountedAs::Repair, CountedAs::Setting]
            .map(|sort| Vec::from_iter(sort.among(&tally.faults).map(named)));
    let lists = [
        counts(
            "faults-untested",
            "Never happened, and how many runs enabled each",
            "unsure",
            &Vec::from_iter(tally.never_fired.clone().into_iter().map(named)),
        ),
        counts("faults-tried", "Injected, and how often", "", &tried),
        counts("faults-effects", "Their effects", "faint", &effects),
        counts("faults-repairs", "Repairs", "faint", &repairs),
        counts("faults-of-calls", "Host settings, and how often each took effect", "faint", &settings),
        counts("points-silent", "Fault points that never fired", "unsure", &silent),
        counts("points-fired", "Fault points that fired, and how often", "", &fired),
    ];
    let none = if tried.is_empty() { "<p class=\"unsure\">No faults occurred.</p>\n" } else { "" };
    format!("<section id=\"faults\"><h2>Faults</h2>\n{none}{}</section>\n", lists.concat())
}

pub(super) fn marks(summary: &Summary) -> String {
    let [missed, reached] = zeros_and_others(&summary.reached.marks);
    let remark = match (missed.is_empty(), reached.is_empty()) {
        (true, true) => {
            "<p class=\"faint\">The system declares no marks. Marks count how often rare code paths are reached.</p>\n"
        }
        _ => "",
    };
    format!(
        "<section id=\"marks\"><h2>Marks</h2>\n{remark}{}{}</section>\n",
        counts("marks-missed", "Never reached", "unsure", &missed),
        counts("marks-reached", "Reached, and how often", "", &reached),
    )
}

pub(super) fn scenarios(summary: &Summary) -> String {
    let mut all = Vec::from_iter(&summary.scenarios);
    all.sort_shared_by_key(|figures| (figures.tally.failed() == 0, figures.tally.cutoffs == 0));
    let row = |ScenarioFigures { scenario, argument, tally, .. }: &ScenarioFigures| {
        let cell = |count| format!("<td class=\"number\">{}</td>", grouped(count));
        let cells = [
            tally.runs,
            tally.failed() + tally.known(),
            tally.cutoffs,
            tally.operations.ok,
            injected_faults(&tally.faults),
        ]
        .map(cell);
        let file = if scenario == argument {
            String::new()
        } else {
            format!("<small>{}</small>", Text(argument, NAME_MAX))
        };
        format!(
            "<tr><th><span class=\"name\">{}</span>{file}</th>{}</tr>\n",
            Text(scenario, NAME_MAX),
            cells.concat()
        )
    };
    let headings = ["Runs", "Failed", "Undecided", "Answers", "Faults"]
        .map(|text| format!("<th class=\"number\">{text}</th>"));
    let start = format!("<table><thead><tr><th>Name</th>{}</tr></thead><tbody>", headings.concat());
    let skipped = match summary.skipped_scenarios.values().copied().fold(0, u64::saturating_add) {
        0 => String::new(),
        count => format!("; skipped {} for other designs", counted(count, "bundled scenario")),
    };
    format!(
        "<section id=\"scenarios\"><h2>Scenarios and generators</h2>\n<details><summary>{} of {} were run{skipped}</summary>\n{}\
         </details></section>\n",
        grouped(all.iter().filter(|figures| 0 < figures.tally.runs).count() as u64),
        grouped(all.len() as u64),
        list_within(BYTES_MAX, &start, all.into_iter().map(row), "</tbody></table>"),
    )
}

fn zeros_and_others(counts: &BTreeMap<String, u64>) -> [Vec<(&str, u64)>; 2] {
    let all = counts.iter().map(|(name, count)| (name.as_str(), *count));
    let (zeros, others) = all.partition(|(_, count)| *count == 0);
    [zeros, others]
}

/// Names in columns, each with its count unless that is 0. Empty if there are none.
fn counts(id: &str, title: &str, class: &str, counts: &[(&str, u64)]) -> String {
    let item = |(name, count): &(&str, u64)| {
        let count = if *count == 0 {
            String::new()
        } else {
            format!(" <span class=\"number\">{}</span>", grouped(*count))
        };
        format!("<li><span class=\"name\">{}</span>{count}</li>\n", Text(name, NAME_MAX))
    };
    let start = format!("<h3 class=\"{class}\">{title}</h3>\n<ul id=\"{id}\" class=\"counts\">");
    list_within(BYTES_MAX, &start, counts.iter().map(item), "</ul>")
}
