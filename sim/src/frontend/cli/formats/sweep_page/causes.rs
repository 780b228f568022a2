//! Renders the "Causes" section of a sweep's HTML page. Each cause has its runs, its commands and a link to its own page.

use super::SweepPage;
use super::markup::{
    LINE_MAX, NAME_MAX, Prose, REPORT_MAX, Text, command, first_within, labelled, left_out, list_within,
};
use crate::frontend::cli::description::{Problem, command_by_seed};
use crate::frontend::cli::formats::human_output::counted;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_search::sweep::Failure;
use std::ffi::OsStr;

/// The maximum number of causes that are shown, and that get a page.
pub(crate) const CAUSES_MAX: usize = 200;
const IDS_MAX: usize = 20;
/// The maximum size of the whole section.
const BYTES_MAX: usize = 2_500_000;
/// How much of that size the lists of runs may take.
const RUNS_BYTES_MAX: usize = 500_000;

/// The link to the page of a cause.
pub(crate) struct Link {
    address: String,
    has_timeline: bool,
}

impl Link {
    /// The link to `file` in a folder beside the page of the sweep.
    pub(crate) fn new(folder: &OsStr, file: &str, has_timeline: bool) -> Self {
        Self { address: format!("{}/{file}", percent_encoded(folder)), has_timeline }
    }
}

/// The URL that leads from the page of the cause at `position` back to its entry in the sweep's `file`.
pub(crate) fn address_of_cause(file: &OsStr, position: usize) -> String {
    format!("../{}#cause-{}", percent_encoded(file), position + 1)
}

fn percent_encoded(name: &OsStr) -> String {
    let encoded = |byte: &u8| match byte {
        _ if byte.is_ascii_alphanumeric() || b"-_.".contains(byte) => char::from(*byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    name.as_encoded_bytes().iter().map(encoded).collect()
}

/// Returns the section's HTML, and the number of causes in it. `runs_before` gives the number of runs before each failure.
pub(super) fn section(page: &SweepPage<'_>, links: &[Link], runs_before: Option<&[u64]>) -> (String, usize) {
    if page.causes.is_empty() {
        return (String::new(), 0);
    }
    let articles = (0..page.causes.len().min(CAUSES_MAX))
        .map(|cause| article(page, cause, links.get(cause), runs_before));
    let (articles, shown) = first_within(BYTES_MAX, articles);
    let others = left_out(page.causes.len() - shown);
    let title = if page.summary.known_causes.is_empty() { "Causes" } else { "New causes" };
    (format!("<section id=\"causes\"><h2>{title}</h2>\n{articles}{others}</section>\n"), shown)
}

/// The body of the page of a cause without a timeline.
pub(super) fn report(page: &SweepPage<'_>, position: usize, sweep: &str) -> String {
    let failure = &page.summary.failures[page.causes[position].failures[0]];
    let steps =
        page.summary.explanation_of(failure).map(|text| format!("<pre>{}</pre>\n", Text(text, usize::MAX)));
    let why = match failure.fingerprint {
        Some(_) => {
            "The run was not repeated here, so this page has no timeline. Use the View command to create one."
        }
        None => "The run has no reproducible verdict, so this page has no timeline.",
    };
    let [headline, commands] = headline_and_commands(page, position, usize::MAX);
    format!(
        "<p><a href=\"{sweep}\">Back to the sweep</a></p>\n<h1>{}</h1>\n{headline}\n<p>{}</p>\n{}{commands}<p class=\"faint\">{why}</p>\n",
        title(page, position),
        run_name(failure),
        steps.unwrap_or_default(),
    )
}

fn title(page: &SweepPage<'_>, position: usize) -> String {
    let cause = &page.causes[position];
    let runs = counted(cause.failures.len() as u64, "run");
    format!(
        "{}. <span class=\"name\">{}</span> <span class=\"count\">{runs}</span>",
        position + 1,
        Text(&cause.title(), NAME_MAX)
    )
}

fn article(
    page: &SweepPage<'_>,
    position: usize,
    link: Option<&Link>,
    runs_before: Option<&[u64]>,
) -> String {
    let summary = page.summary;
    let failures = &page.causes[position].failures;
    let shortest = &summary.failures[failures[0]];
    let order_in_sweep = |failure: usize| (runs_before.map(|counts| counts[failure]), failure);
    let first = failures.iter().copied().min_by_key(|failure| order_in_sweep(*failure));
    let first = first.expect("a cause has a failure");
    let place = match runs_before {
        Some(counts) => format!(", run {} of the sweep", grouped(counts[first] + 1)),
        None => String::new(),
    };
    let first = &summary.failures[first];
    let steps =
        summary.steps_of(shortest).map_or_else(String::new, |steps| format!(", {}", counted(steps, "step")));
    let link = link.map_or_else(String::new, |Link { address, has_timeline }| {
        format!(
            " <a class=\"page\" href=\"{address}\">Open its {}</a>",
            if *has_timeline { "timeline" } else { "report" }
        )
    });
    let report = summary.explanation_of(shortest).map_or_else(String::new, |text| {
        format!(
            "<details><summary>The steps that led to it</summary><pre>{}</pre></details>\n",
            Text(text, REPORT_MAX)
        )
    });
    let ids = String::from_iter(
        page.causes[position]
            .ids()
            .take(IDS_MAX)
            .map(|id| format!("<dt>Id</dt><dd class=\"id\">{}</dd>\n", Text(id, NAME_MAX))),
    );
    let relation = page.causes[position].relation();
    let relation = relation
        .map_or_else(String::new, |text| format!("<dt>Related</dt><dd>{}</dd>\n", Prose(&text, LINE_MAX)));
    let [headline, commands] = headline_and_commands(page, position, REPORT_MAX);
    format!(
        "<article id=\"cause-{}\"><h3><span>{}</span>{link}</h3>\n{headline}\n{report}<dl>\n{ids}{relation}\
         <dt>Shortest run</dt><dd>{}{steps}{commands}</dd>\n\
         <dt>First run</dt><dd class=\"first\">{}{place}<pre>{}</pre></dd>\n</dl>{}</article>\n",
        position + 1,
        title(page, position),
        run_name(shortest),
        run_name(first),
        command(&command_by_seed(page.program, first)),
        all_runs(page, failures),
    )
}

fn run_name(failure: &Failure) -> String {
    format!("{} seed {}", Text(&failure.argument, NAME_MAX), failure.seed)
}

/// The HTML for a cause's headline, cut after `max_length` characters, and for its commands.
fn headline_and_commands(page: &SweepPage<'_>, position: usize, max_length: usize) -> [String; 2] {
    let Problem { word, headline, commands, .. } =
        Problem::of_cause(&page.causes[position], page.summary, page.program);
    [format!("<p class=\"violation\">{word} {}</p>", Text(&headline, max_length)), labelled(&commands, None)]
}

/// Lists the command for each run of a cause, up to the cause's share of the page.
fn all_runs(page: &SweepPage<'_>, failures: &[usize]) -> String {
    if failures.len() < 2 {
        return String::new();
    }
    let item = |failure: &usize| {
        format!("<li>{}</li>\n", command(&command_by_seed(page.program, &page.summary.failures[*failure])))
    };
    let bytes = RUNS_BYTES_MAX / page.causes.len().min(CAUSES_MAX);
    let runs = list_within(bytes, "<ol class=\"runs\">", failures.iter().map(item), "</ol>");
    format!(
        "<details><summary>All {}, the shortest first</summary>{runs}</details>",
        counted(failures.len() as u64, "run")
    )
}
