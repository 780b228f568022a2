//! Renders the "Would more runs help?" section of a sweep's page, with an SVG plot of new causes and failures over the runs.

use super::SweepPage;
use super::markup::{NAME_MAX, Text};
use crate::frontend::cli::description::{Description, counted};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::short_text::grouped;

/// Horizontal positions are fractions of this width, so that the plot fits any window without scaling its text. Heights
/// are in pixels.
const WIDTH: u64 = 1_000;
const CAUSES: Panel = Panel { bottom: 144, height: 112 };
const FAILURES: Panel = Panel { bottom: 260, height: 80 };

const BARS_MAX: u64 = 100;
/// The maximum number of causes that get numbered dots. With more, the numbers would overlap.
const NUMBERED_MAX: usize = 8;
/// The minimum number of runs for an estimate of what more runs would find.
const ESTIMATE_RUNS_MIN: u64 = 30;

/// The axis gets fewer intervals than this.
const INTERVALS_LIMIT: u64 = 8;

// Sizes and distances in pixels. The position of a text is that of its baseline.
const TITLE_ABOVE_PANEL: u64 = 14;
const BASELINE_BELOW_CENTRE: u64 = 4;
const TICK_LENGTH: u64 = 5;
const LABEL_BELOW_AXIS: u64 = 18;
const NUMBERED_DOT_RADIUS: u64 = 8;
const PLAIN_DOT_RADIUS: u64 = 3;
/// A single failure must be visible beside thousands.
const BAR_HEIGHT_MIN: u64 = 2;

// Parts of `WIDTH`.
const BAR_SLOT_MIN: u64 = 6;
const BAR_GAP: u64 = 1;

/// The first appearance of a cause.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Discovery {
    /// The number of the run, counting from 1.
    run: u64,
    /// The index of the cause.
    cause: usize,
}

struct Point {
    x: u64,
    y: u64,
}

/// One of the two charts, which share their horizontal axis.
struct Panel {
    bottom: u64,
    height: u64,
}

impl Panel {
    fn y(&self, value: u64, top: u64) -> u64 {
        self.bottom - scaled(value, top, self.height)
    }

    /// The title, and the lines at 0 and at `top`.
    fn frame(&self, title: &str, top: u64) -> String {
        let level = |value| {
            let y = self.y(value, top);
            format!(
                "<line class=\"grid\" x2=\"100%\" y1=\"{y}\" y2=\"{y}\"/><text class=\"end\" x=\"-10\" y=\"{}\">{}</text>\n",
                y + BASELINE_BELOW_CENTRE,
                grouped(value)
            )
        };
        let y = self.bottom - self.height - TITLE_ABOVE_PANEL;
        format!("<text class=\"title\" y=\"{y}\">{title}</text>\n{}{}", level(0), level(top.max(1)))
    }
}

/// Scales `value` so that `top` becomes `length`.
fn scaled(value: u64, top: u64, length: u64) -> u64 {
    (u128::from(value) * u128::from(length) / u128::from(top.max(1))) as u64
}

/// Converts a fraction of `WIDTH` to an SVG percentage.
fn percent(x: u64) -> String {
    format!("{}.{}%", x / 10, x % 10)
}

/// Renders the section. `runs_before` gives the number of runs before each failure, and the page shows the first `shown` causes.
pub(super) fn section(
    page: &SweepPage<'_>,
    description: &Description<'_>,
    runs_before: &[u64],
    shown: usize,
) -> String {
    let runs = page.summary.tally.runs;
    if runs == 0 {
        return String::new();
    }
    let first_run = |failures: &[usize]| failures.iter().map(|failure| runs_before[*failure] + 1).min();
    let first_runs = page.causes.iter().filter_map(|cause| first_run(&cause.failures));
    let mut discoveries = Vec::from_iter(first_runs.enumerate().map(|(cause, run)| Discovery { run, cause }));
    discoveries.sort_shared();
    let chart = match runs_before {
        [] => String::new(),
        _ => format!(
            "<svg height=\"300\" role=\"group\" aria-label=\"New causes and failures over the runs\">\n{}{}{}</svg>",
            axis(runs),
            bars(runs_before, runs),
            steps(page, &discoveries, shown),
        ),
    };
    let outlook = outlook(page, description.is_raft, discoveries.last().map(|discovery| discovery.run));
    format!("<section id=\"plot\"><h2>Would more runs help?</h2>\n<p>{outlook}</p>\n{chart}</section>\n")
}

/// Says what more runs would probably find. `last` is the run in which the last new cause appeared, counting from 1.
fn outlook(page: &SweepPage<'_>, is_raft: bool, last: Option<u64>) -> String {
    let tally = &page.summary.tally;
    let Some(last) = last else {
        return match tally.ok {
            ..ESTIMATE_RUNS_MIN => {
                "No run failed, but too few runs reached a verdict to conclude much.".to_owned()
            }
            // The rule of three: (1 - 3/n)^n is below 5 %.
            ok => format!(
                "No run failed. A failure that occurs once in {} such runs would have been found with 95% \
                 probability. A rarer one needs more runs or different scenarios.{}",
                grouped(ok / 3),
                if is_raft { "" } else { " So does one that depends on the startup that the runs share." }
            ),
        };
    };
    let rare = page.causes.iter().filter(|cause| cause.failures.len() == 1).count() as u64;
    let judgement = match rare {
        _ if tally.runs / 2 < last => {
            "That is in the second half, so more runs may well find others.".to_owned()
        }
        _ if tally.runs < ESTIMATE_RUNS_MIN => {
            "There are too few runs to say much about other causes.".to_owned()
        }
        0 => format!(
            "The {} after it found nothing new, so the same number again probably would not either.",
            counted(tally.runs - last, "run")
        ),
        _ => format!(
            "But {} appeared in only one run, so more runs may find others that are just as rare.",
            counted(rare, "cause")
        ),
    };
    const RUNS_PER_RARE_FAILURE: u64 = 10;
    let has_few_failures = RUNS_PER_RARE_FAILURE * tally.failed() < tally.runs;
    let is_complete = page.summary.planned <= tally.runs;
    let hidden = if has_few_failures && is_complete {
        ""
    } else {
        " A run stops at its first failure, and the sweep stops at <code>--max-failures</code>, so these causes may hide others until \
         they are fixed."
    };
    format!(
        "The last new cause appeared in run {} of {}. {judgement}{hidden}",
        grouped(last),
        grouped(tally.runs)
    )
}

fn axis(runs: u64) -> String {
    let powers_of_ten = (0..u64::MAX.ilog10()).map(|exponent| 10_u64.pow(exponent));
    let mut round_numbers = powers_of_ten.flat_map(|power| [power, 2 * power, 5 * power]);
    let step = round_numbers.find(|step| runs / step < INTERVALS_LIMIT).unwrap_or(runs);
    let tick = |run: u64| {
        let x = percent(scaled(run, runs, WIDTH));
        let y = FAILURES.bottom;
        format!(
            "<g class=\"tick\"><line class=\"grid\" x1=\"{x}\" x2=\"{x}\" y1=\"{y}\" y2=\"{}\"/><text x=\"{x}\" y=\"{}\">{}</text></g>\n",
            y + TICK_LENGTH,
            y + LABEL_BELOW_AXIS,
            grouped(run)
        )
    };
    let title = "<text x=\"50%\" y=\"296\">runs</text>\n".to_owned();
    (0..=runs / step).map(|count| tick(count * step)).chain([title]).collect()
}

/// Draws the histogram of failures.
fn bars(runs_before: &[u64], runs: u64) -> String {
    let runs_per_bar = runs.div_ceil(BARS_MAX);
    let mut counts = vec![0; runs.div_ceil(runs_per_bar) as usize];
    for run in runs_before {
        counts[(run / runs_per_bar) as usize] += 1;
    }
    let top = counts.iter().copied().max().unwrap_or(0);
    let bar = |(position, count): (u64, &u64)| {
        let start = position * runs_per_bar;
        let end = runs.min(start + runs_per_bar);
        let left = scaled(start, runs, WIDTH);
        let right = scaled(end, runs, WIDTH);
        let height = scaled(*count, top, FAILURES.height).max(BAR_HEIGHT_MIN);
        format!(
            "<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"{height}\"><title>runs {} to {}: {} failed</title></rect>\n",
            percent(left),
            FAILURES.bottom - height,
            percent((right - left).max(BAR_SLOT_MIN) - BAR_GAP),
            grouped(start + 1),
            grouped(end),
            grouped(*count),
        )
    };
    let title = if runs_per_bar == 1 {
        "Failed runs".to_owned()
    } else {
        format!("Failures per {}", counted(runs_per_bar, "run"))
    };
    FAILURES.frame(&title, top)
        + &String::from_iter((0..).zip(&counts).filter(|(_, count)| 0 < **count).map(bar))
}

/// Draws the step chart of causes. `discoveries` must be sorted by run.
fn steps(page: &SweepPage<'_>, discoveries: &[Discovery], shown: usize) -> String {
    let runs = page.summary.tally.runs;
    let top = discoveries.len() as u64;
    // Each run covers a segment of the axis, and its point is in the middle of that segment.
    let middle_of = |run: u64| scaled(2 * run - 1, 2 * runs, WIDTH);
    let points = Vec::from_iter(
        (1..)
            .zip(discoveries)
            .map(|(count, discovery)| Point { x: middle_of(discovery.run), y: CAUSES.y(count, top) }),
    );
    // Of the points in one column, the line only needs the highest.
    let corners = points.chunk_by(|one, next| one.x == next.x).filter_map(<[_]>::last);
    let line = String::from_iter(corners.map(|Point { x, y }| format!("H{x}V{y}")));
    let is_numbered = discoveries.len() <= NUMBERED_MAX;
    let with_article = points.iter().zip(discoveries).filter(|(_, discovery)| discovery.cause < shown);
    let dots =
        String::from_iter(with_article.map(|(point, discovery)| dot(page, point, *discovery, is_numbered)));
    format!(
        "{}<svg viewBox=\"0 0 {WIDTH} 300\" preserveAspectRatio=\"none\"><path class=\"steps\" d=\"M0 {}{line}H{WIDTH}\"/></svg>\n{}",
        CAUSES.frame("Causes found so far", top),
        CAUSES.bottom,
        dots,
    )
}

/// Draws the dot that marks a discovery, and links to its cause.
fn dot(page: &SweepPage<'_>, point: &Point, discovery: Discovery, is_numbered: bool) -> String {
    let x = percent(point.x);
    let y = point.y;
    let title = page.causes[discovery.cause].title();
    let name = Text(&title, NAME_MAX);
    let run = grouped(discovery.run);
    let number = discovery.cause + 1;
    let (radius, label) = if is_numbered {
        (NUMBERED_DOT_RADIUS, format!("<text x=\"{x}\" y=\"{}\">{number}</text>", y + BASELINE_BELOW_CENTRE))
    } else {
        (PLAIN_DOT_RADIUS, String::new())
    };
    format!(
        "<a href=\"#cause-{number}\"><title>{number}. {name}, first in run {run}</title>\
         <circle cx=\"{x}\" cy=\"{y}\" r=\"{radius}\"/>{label}</a>\n"
    )
}
