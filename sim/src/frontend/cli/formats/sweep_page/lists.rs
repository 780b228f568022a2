//! The sections that list what a sweep has tried and reached: programs, faults and marks.

use super::SweepPage;
use super::markup::{LINE_MAX, NAME_MAX, Text, counts, list_within};
use crate::base::short_text::grouped;
use crate::scenarios::UsedImage;
use crate::search::sweep::{CountedAs, Summary, TestedFile, fault_name_for};
use std::collections::{BTreeMap, BTreeSet};

/// Of each list.
const BYTES_MAX: usize = 120_000;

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
    let [_, checked] =
        summary.reached.sdk.as_ref().map(|sdk| zeros_and_others(&sdk.assertions)).unwrap_or_default();
    format!(
        "<section id=\"marks\"><h2>Marks</h2>\n{remark}{}{}{}</section>\n",
        counts("marks-missed", "Never reached", "unsure", &missed),
        counts("marks-reached", "Reached, and how often", "", &reached),
        counts("assertions-checked", "Assertions checked, and in how many runs", "", &checked),
    )
}

fn zeros_and_others(counts: &BTreeMap<String, u64>) -> [Vec<(&str, u64)>; 2] {
    let all = counts.iter().map(|(name, count)| (name.as_str(), *count));
    let (zeros, others) = all.partition(|(_, count)| *count == 0);
    [zeros, others]
}
