//! The causes of the failures, each with its runs, its commands and a link to its page.

use super::SweepPage;
use super::markup::{LINE_MAX, NAME_MAX, Prose, REPORT_MAX, Text, command, first_within, left_out};
use crate::base::safe_text::path_argument;
use crate::base::short_text::grouped;
use crate::frontend::cli::formats::human_output::counted;
use crate::output::artifact::commands_for;
use crate::search::sweep::{Failure, FailureCause};
use std::ffi::OsStr;

/// The most causes that are shown, and that get a page.
pub(crate) const CAUSES_MAX: usize = 200;
const IDS_MAX: usize = 20;
const BYTES_MAX: usize = 2_500_000;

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

/// The address that leads from the page of the cause at `position` back to its place in the sweep's `file`.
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

/// The section, and the number of causes in it. `numbers` has the number of runs before each failure.
pub(super) fn section(page: &SweepPage<'_>, links: &[Link], numbers: Option<&[u64]>) -> (String, usize) {
    if page.causes.is_empty() {
        return (String::new(), 0);
    }
    let articles =
        (0..page.causes.len().min(CAUSES_MAX)).map(|cause| article(page, cause, links.get(cause), numbers));
    let (articles, shown) = first_within(BYTES_MAX, articles);
    let others = left_out(page.causes.len() - shown);
    let title = if page.summary.known_causes.is_empty() { "Causes" } else { "New causes" };
    (format!("<section id=\"causes\"><h2>{title}</h2>\n{articles}{others}</section>\n"), shown)
}

/// The body of the page of a cause without a timeline.
pub(super) fn report(page: &SweepPage<'_>, position: usize, sweep: &str) -> String {
    let failure = &page.summary.failures[page.causes[position].failures[0]];
    let steps =
        page.summary.explanation_of(failure).map(|text| format!("<pre>{}</pre>\n", Prose(text, usize::MAX)));
    let why = match failure.fingerprint {
        Some(_) => {
            "The run was not repeated here, so this page has no timeline. Use the View command to create one."
        }
        None => "The run has no reproducible verdict, so this page has no timeline.",
    };
    format!(
        "<p><a href=\"{sweep}\">Back to the sweep</a></p>\n<h1>{}</h1>\n<p class=\"violation\">{}</p>\n<p>{}</p>\n{}{}<p class=\"faint\">{why}</p>\n",
        title(page, position),
        Prose(&failure.headline(), usize::MAX),
        run_name(failure),
        steps.unwrap_or_default(),
        commands(page.program, failure),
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

fn article(page: &SweepPage<'_>, position: usize, link: Option<&Link>, numbers: Option<&[u64]>) -> String {
    let (summary, failures) = (page.summary, &page.causes[position].failures);
    let smallest = &summary.failures[failures[0]];
    let first = failures.iter().min_by_key(|failure| (numbers.map(|numbers| numbers[**failure]), **failure));
    let first = *first.expect("a cause has a failure");
    let place = numbers
        .map_or_else(String::new, |numbers| format!(", run {} of the sweep", grouped(numbers[first] + 1)));
    let first = &summary.failures[first];
    let steps =
        summary.steps_of(smallest).map_or_else(String::new, |steps| format!(", {}", counted(steps, "step")));
    let link = link.map_or_else(String::new, |Link { address, has_timeline }| {
        format!(
            " <a class=\"page\" href=\"{address}\">Open its {}</a>",
            if *has_timeline { "timeline" } else { "report" }
        )
    });
    let report = summary.explanation_of(smallest).map_or_else(String::new, |text| {
        format!(
            "<details><summary>The steps that led to it</summary><pre>{}</pre></details>\n",
            Prose(text, REPORT_MAX)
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
    format!(
        "<article id=\"cause-{}\"><h3><span>{}</span>{link}</h3>\n<p class=\"violation\">{}</p>\n{report}<dl>\n{ids}{relation}\
         <dt>Shortest run</dt><dd>{}{steps}{}</dd>\n\
         <dt>First run</dt><dd class=\"first\">{}{place}<pre>{}</pre></dd>\n</dl></article>\n",
        position + 1,
        title(page, position),
        Prose(&smallest.headline(), REPORT_MAX),
        run_name(smallest),
        commands(page.program, smallest),
        run_name(first),
        command(&command_by_seed(page.program, first)),
    )
}

fn run_name(failure: &Failure) -> String {
    format!("{} seed {}", Text(&failure.argument, NAME_MAX), failure.seed)
}

fn seed_target(failure: &Failure) -> String {
    format!("{} --seed {}", path_argument(&failure.argument), failure.seed)
}

/// The command that repeats a run without its saved folder, if that is possible.
fn command_by_seed(program: &str, failure: &Failure) -> String {
    match failure.cause {
        FailureCause::NotDeterministic(_) => {
            format!("{program} run {} --verify-determinism", seed_target(failure))
        }
        _ if let Some(folder) = failure.artifact.as_ref().filter(|_| failure.is_of_standard_input()) => {
            format!("{program} replay {}", path_argument(folder))
        }
        _ => format!("{program} replay {}", seed_target(failure)),
    }
}

fn commands(program: &str, failure: &Failure) -> String {
    let target = failure.artifact.as_ref().map_or_else(|| seed_target(failure), path_argument);
    let commands = match failure.cause {
        FailureCause::Violation(_) | FailureCause::Expectation(_) => {
            commands_for(program, &target, true, failure.evidence())
        }
        FailureCause::NotDeterministic(_) | FailureCause::Panic { .. } => {
            vec![("Replay:", command_by_seed(program, failure))]
        }
    };
    let line = |(label, text): &(&str, String)| format!("<dt>{label}</dt><dd>{}</dd>\n", command(text));
    format!("<dl class=\"commands\">{}</dl>", String::from_iter(commands.iter().map(line)))
}
