//! Shows a recorded run as one self-contained HTML page: a timeline with a lane per node and client, and the trace.
//!
//! The page is a function of the run and its [`Origin`], and loads nothing from elsewhere. The texts of a scenario are not trusted: they
//! are embedded as escaped JSON, and the page shows them as text, never as markup.
//!
//! The playground uses the same scripts: it has the elements of `page.html`, and calls `showRun` as often as it likes. They
//! need no inline script, inline style or `eval`. It leaves out `start.js` and the folder `panels`, since it shows no server and no
//! recorded history, and its download is limited.

mod page_data;
mod line_kinds;
mod counterexample;
mod cycle;
mod logs;
mod packets;
mod remarks;
mod states;
mod why;

pub use counterexample::BrokenHistory;

use page_data::PageData;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;

/// Roughly how many bytes the trace lines of one page may take.
const LINE_BYTES_MAX: usize = 8 << 20;
/// Roughly how many bytes one line takes in addition to its text.
const BYTES_PER_LINE: usize = 60;

const PAGE: &str = include_str!("page.html");
const STYLE: &str = concat!(include_str!("style.css"), include_str!("panels/style.css"));
const SCRIPT: &str = concat!(
    include_str!("model.js"),
    include_str!("draw.js"),
    include_str!("nodes.js"),
    include_str!("messages.js"),
    include_str!("operations.js"),
    include_str!("logs.js"),
    include_str!("states.js"),
    include_str!("legend.js"),
    include_str!("list.js"),
    include_str!("navigation.js"),
    include_str!("interaction.js"),
    include_str!("panels/sequence_rows.js"),
    include_str!("panels/sequence.js"),
    include_str!("panels/conflict.js"),
    include_str!("panels/cycle.js"),
    include_str!("panels/plots.js"),
    include_str!("panels/output.js"),
    include_str!("panels/origin.js"),
    include_str!("start.js")
);

/// How the reader of a page gets back to its run.
#[derive(Debug, Default, serde::Serialize)]
pub struct Origin {
    /// Each of these shell commands repeats the run. The preferred one comes first.
    pub commands: Vec<String>,
    /// The relative address of the page of the sweep that found the run.
    pub sweep: Option<String>,
}

/// Renders the page for a run of `scenario`. The timeline needs a trace that was recorded in this process, so one that
/// was read from a file is shown only as text. For a long run, the page shows only the end.
pub fn page(scenario: &Scenario, report: &RunReport, recording: &Recording, origin: Origin) -> String {
    let shortened = shortened_to_fit(recording);
    let data = PageData::new(scenario, report, shortened.as_ref().unwrap_or(recording));
    drop(shortened);
    page_of(data, origin)
}

/// A copy of the recording with only as much of its end as fits on a page, or `None` if it needs no shortening.
fn shortened_to_fit(recording: &Recording) -> Option<Recording> {
    let mut bytes = 0;
    let last_excess_line = recording.trace.iter().rposition(|line| {
        bytes += BYTES_PER_LINE + line.text.len();
        LINE_BYTES_MAX < bytes
    })?;
    if last_excess_line <= recording.omitted.carried_lines {
        return None;
    }
    let mut shortened = recording.clone();
    shortened.omit_before(recording.start_of_step(last_excess_line), None);
    Some(shortened)
}

/// The data behind [`page`], which the script's `showRun` takes as JSON.
pub fn data(scenario: &Scenario, report: &RunReport, recording: &Recording) -> impl serde::Serialize + use<> {
    PageData::new(scenario, report, recording)
}

/// Renders the page for a counterexample from a recorded history.
pub fn history_page(history: &BrokenHistory<'_>) -> String {
    page_of(PageData::of_history(history), Origin::default())
}

/// Embeds the data in the HTML template. The data takes megabytes, so each form of it is freed as soon as the next one
/// exists.
fn page_of(run: PageData, origin: Origin) -> String {
    #[derive(serde::Serialize)]
    struct WithOrigin {
        #[serde(flatten)]
        run: PageData,
        origin: Origin,
    }
    let data = WithOrigin { run, origin };
    let mut json = serde_json::to_string(&data).expect("the keys of the data are strings");
    drop(data);
    json = escaped(&json);
    // The data is inserted last, so that a placeholder in it is not replaced.
    PAGE.replacen("{style}", STYLE, 1).replacen("{script}", SCRIPT, 1).replacen("{data}", &json, 1)
}

/// Escapes `<` in JSON, so that no text can end the element that contains it, or start a comment.
fn escaped(json: &str) -> String {
    json.replace('<', r"\u003c")
}

#[cfg(test)]
mod tests;
