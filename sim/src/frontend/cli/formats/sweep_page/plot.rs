//! The plot of new causes and of failures over the runs, and what it says about further runs.

use super::SweepPage;
use super::markup::{NAME_MAX, Text};
use crate::frontend::cli::description::{Description, counted};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::short_text::grouped;

/// Heights are pixels, but horizontal positions are parts of this width, so that the plot fits any window without scaling its text.
const WIDTH: u64 = 1_000;
const CAUSES: Panel = Panel { bottom: 144, height: 112 };
const FAILURES: Panel = Panel { bottom: 260, height: 80 };

const BARS_MAX: u64 = 100;
/// With more causes, their numbers would overlap.
const NUMBERED_MAX: usize = 8;
/// Fewer runs say too little for an estimate.
const ESTIMATE_RUNS_MIN: u64 = 30;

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
                y + 4,
                grouped(value)
            )
        };
        let y = self.bottom - self.height - 14;
        format!("<text class=\"title\" y=\"{y}\">{title}</text>\n{}{}", level(0), level(top.max(1)))
    }
}

/// `value` on a scale on which `top` has this `length`.
fn scaled(value: u64, top: u64, length: u64) -> u64 {
    (u128::from(value) * u128::from(length) / u128::from(top.max(1))) as u64
}

/// A part of `WIDTH` as a length of SVG.
fn percent(x: u64) -> String {
    format!("{}.{}%", x / 10, x % 10)
}

/// `numbers` has the number of runs before each failure. The first `shown` causes are on the page.
pub(super) fn section(
    page: &SweepPage<'_>,
    description: &Description<'_>,
    numbers: &[u64],
    shown: usize,
) -> String {
    let runs = page.summary.tally.runs;
    if runs == 0 {
        return String::new();
    }
    let first_run = |failures: &[usize]| failures.iter().map(|failure| numbers[*failure] + 1).min();
    let mut firsts =
        Vec::from_iter(page.causes.iter().filter_map(|cause| first_run(&cause.failures)).zip(0..));
    firsts.sort_shared();
    let chart = match numbers {
        [] => String::new(),
        _ => format!(
            "<svg height=\"300\" role=\"group\" aria-label=\"New causes and failures over the runs\">\n{}{}{}</svg>",
            axis(runs),
            bars(numbers, runs),
            steps(page, &firsts, shown),
        ),
    };
    let outlook = outlook(page, description.is_raft, firsts.last().map(|(run, _)| *run));
    format!("<section id=\"plot\"><h2>Would more runs help?</h2>\n<p>{outlook}</p>\n{chart}</section>\n")
}

/// `last` is the run, counted from 1, in which the last new cause came.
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
    let hidden = match 10 * tally.failed() < tally.runs && page.summary.planned <= tally.runs {
        true => "",
        false => {
            " A run stops at its first failure, and the sweep stops at <code>--max-failures</code>, so these causes may hide others until \
                  they are fixed."
        }
    };
    format!(
        "The last new cause appeared in run {} of {}. {judgement}{hidden}",
        grouped(last),
        grouped(tally.runs)
    )
}

fn axis(runs: u64) -> String {
    let mut round = (0..19).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
    let step = round.find(|step| runs / step < 8).unwrap_or(runs);
    let tick = |run: u64| {
        let x = percent(scaled(run, runs, WIDTH));
        let y = FAILURES.bottom;
        format!(
            "<g class=\"tick\"><line class=\"grid\" x1=\"{x}\" x2=\"{x}\" y1=\"{y}\" y2=\"{}\"/><text x=\"{x}\" y=\"{}\">{}</text></g>\n",
            y + 5,
            y + 18,
            grouped(run)
        )
    };
    let title = "<text x=\"50%\" y=\"296\">runs</text>\n".to_owned();
    (0..=runs / step).map(|count| tick(count * step)).chain([title]).collect()
}

fn bars(numbers: &[u64], runs: u64) -> String {
    let size = runs.div_ceil(BARS_MAX);
    let mut counts = vec![0; runs.div_ceil(size) as usize];
    numbers.iter().for_each(|number| counts[(number / size) as usize] += 1);
    let top = counts.iter().copied().max().unwrap_or(0);
    let bar = |(position, count): (u64, &u64)| {
        let (start, end) = (position * size, runs.min((position + 1) * size));
        let [left, right] = [start, end].map(|run| scaled(run, runs, WIDTH));
        // A single failure must be visible beside thousands.
        let height = scaled(*count, top, FAILURES.height).max(2);
        format!(
            "<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"{height}\"><title>runs {} to {}: {} failed</title></rect>\n",
            percent(left),
            FAILURES.bottom - height,
            percent((right - left).max(6) - 1),
            grouped(start + 1),
            grouped(end),
            grouped(*count),
        )
    };
    let title =
        if size == 1 { "Failed runs".to_owned() } else { format!("Failures per {}", counted(size, "run")) };
    FAILURES.frame(&title, top)
        + &String::from_iter((0..).zip(&counts).filter(|(_, count)| 0 < **count).map(bar))
}

/// `firsts` has the first run of each cause and its position, in the order of the runs.
fn steps(page: &SweepPage<'_>, firsts: &[(u64, usize)], shown: usize) -> String {
    let (runs, top) = (page.summary.tally.runs, firsts.len() as u64);
    // A run takes a part of the axis, and this is its middle.
    let point = |(count, (run, _)): (u64, &(u64, usize))| {
        (scaled(2 * run - 1, 2 * runs, WIDTH), CAUSES.y(count, top))
    };
    let points = Vec::from_iter((1..).zip(firsts).map(point));
    let columns = points.chunk_by(|one, next| one.0 == next.0).filter_map(<[_]>::last);
    let line = String::from_iter(columns.map(|(x, y)| format!("H{x}V{y}")));
    let dot = |((x, y), (run, position)): (&(u64, u64), &(u64, usize))| {
        let x = percent(*x);
        let title = page.causes[*position].title();
        let (name, run, number) = (Text(&title, NAME_MAX), grouped(*run), position + 1);
        let (radius, label) = match firsts.len() <= NUMBERED_MAX {
            true => (8, format!("<text x=\"{x}\" y=\"{}\">{number}</text>", y + 4)),
            false => (3, String::new()),
        };
        format!(
            "<a href=\"#cause-{number}\"><title>{number}. {name}, first in run {run}</title>\
             <circle cx=\"{x}\" cy=\"{y}\" r=\"{radius}\"/>{label}</a>\n"
        )
    };
    format!(
        "{}<svg viewBox=\"0 0 {WIDTH} 300\" preserveAspectRatio=\"none\"><path class=\"steps\" d=\"M0 {}{line}H{WIDTH}\"/></svg>\n{}",
        CAUSES.frame("Causes found so far", top),
        CAUSES.bottom,
        String::from_iter(points.iter().zip(firsts).filter(|(_, (_, position))| *position < shown).map(dot)),
    )
}
