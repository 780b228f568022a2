//! Shows a command's progress on stderr: as a bar on a terminal, and otherwise as a line every ten seconds.

use crate::frontend::cli::description::rate;
use crate::frontend::cli::terminal::output::{end_dots, is_quiet, note, note_dot};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use seaworthy_engine::base::text::short_text::grouped;
use std::fmt::Write;
use std::io::{IsTerminal, stderr};
use std::time::{Duration, Instant};

/// Time between two lines, if stderr is not a terminal.
pub(crate) const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// Time between two dots. Some CI services end a job that prints nothing for ten minutes.
const DOT_INTERVAL: Duration = Duration::from_secs(5 * 60);

const TEMPLATE: &str = "{bar:30} {human_pos}/{human_len} {prefix}  {rate}  ETA {eta}  {msg}";

const TEMPLATE_WITHOUT_TOTAL: &str = "{spinner} {human_pos} {prefix} in {elapsed}  {rate}  {msg}";

/// The progress of a number of runs, or of other units.
pub(crate) struct Progress {
    /// What is counted, in the plural.
    units: &'static str,
    bar: ProgressBar,
    /// When the last line or dot was logged. `None` if no lines are logged, for example because there is a bar.
    last_logged: Option<Instant>,
    /// Whether only the first line is logged, with a dot in place of each later one.
    has_one_line: bool,
    started: Instant,
    /// The number of finished units.
    done: u64,
    /// The part of `done` that was finished before `started`.
    done_earlier: u64,
    /// The value of `done` in the last line that was logged.
    logged: u64,
    total: Option<u64>,
}

impl Progress {
    /// `total` is `None` if the work ends at a time limit instead.
    pub(crate) fn new(total: Option<u64>, units: &'static str) -> Self {
        let watched = is_watched();
        let target = if watched { ProgressDrawTarget::stderr() } else { ProgressDrawTarget::hidden() };
        // If the rate cannot be written, no rate is shown.
        let write_rate = |state: &ProgressState, out: &mut dyn Write| {
            let _ = write!(out, "{}/s", rate(state.per_sec(), grouped));
        };
        let template = if total.is_some() { TEMPLATE } else { TEMPLATE_WITHOUT_TOTAL };
        let style = ProgressStyle::with_template(template).expect("the template is well formed");
        let style = style.with_key("rate", write_rate);
        let bar = ProgressBar::with_draw_target(total, target).with_style(style).with_prefix(units);
        let started = Instant::now();
        Self {
            units,
            bar,
            last_logged: (!watched).then_some(started),
            has_one_line: false,
            started,
            done: 0,
            done_earlier: 0,
            logged: 0,
            total,
        }
    }

    /// Continues after `done` units from an earlier process.
    pub(crate) fn after(self, done: u64) -> Self {
        self.bar.set_position(done);
        self.bar.reset_eta();
        Self { done, done_earlier: done, ..self }
    }

    /// Disables the progress lines that are logged when there is no terminal.
    pub(crate) fn without_lines(self) -> Self {
        Self { last_logged: None, ..self }
    }

    /// Logs only one line, and then a dot now and then, so that the progress does not push the result off the screen.
    pub(crate) fn with_one_line(self) -> Self {
        Self { has_one_line: true, ..self }
    }

    /// Counts one more unit. `failed` is the number of failures so far.
    pub(crate) fn advance(&mut self, failed: u64) {
        self.done += 1;
        self.bar.inc(1);
        if failed > 0 {
            self.bar.set_message(format!("{failed} failed"));
        }
        let is_dot = self.has_one_line && 0 < self.logged;
        let interval = if is_dot { DOT_INTERVAL } else { LOG_INTERVAL };
        if self.last_logged.is_none_or(|last| last.elapsed() < interval) {
            return;
        }
        self.last_logged = Some(Instant::now());
        if is_dot {
            return note_dot();
        }
        self.logged = self.done;
        let done = grouped(self.done);
        let total = self.total.map_or_else(String::new, |total| format!("/{}", grouped(total)));
        let seconds = self.started.elapsed().as_secs();
        note(format_args!("{done}{total} {} in {seconds}s, {failed} failed", self.units));
    }

    /// The units that this process has done, and the time that they have taken.
    pub(crate) fn pace(&self) -> (u64, Duration) {
        (self.done - self.done_earlier, self.started.elapsed())
    }

    /// The highest count that a logged line has shown. The bar doesn't count, because it disappears.
    pub(crate) fn logged(&self) -> u64 {
        self.logged
    }

    /// Prints a line above the bar.
    pub(crate) fn print(&self, line: &str) {
        self.bar.suspend(|| note(line));
    }

    /// Prints a line only where there is no bar.
    pub(crate) fn log(&self, line: &str) {
        if self.last_logged.is_some() {
            note(line);
        }
    }

    /// Removes the bar, and returns the time since the start.
    pub(crate) fn finish(self) -> Duration {
        self.bar.finish_and_clear();
        end_dots();
        self.started.elapsed()
    }
}

/// The progress of work of unknown length: a line that is updated, or a line every ten seconds.
pub(crate) struct Spinner {
    bar: ProgressBar,
    last_logged: Option<Instant>,
}

impl Spinner {
    pub(crate) fn new() -> Self {
        let watched = is_watched();
        let target = if watched { ProgressDrawTarget::stderr() } else { ProgressDrawTarget::hidden() };
        let style = ProgressStyle::with_template("{spinner} {elapsed} {wide_msg}")
            .expect("the template is well formed");
        let bar = ProgressBar::with_draw_target(None, target).with_style(style);
        Self { bar, last_logged: (!watched).then(Instant::now) }
    }

    /// Shows a new state of the work.
    pub(crate) fn update(&mut self, line: &str) {
        self.bar.set_message(line.to_owned());
        self.tick();
    }

    /// Shows that the work is still in progress.
    pub(crate) fn tick(&mut self) {
        self.bar.tick();
        if let Some(last) = self.last_logged
            && last.elapsed() >= LOG_INTERVAL
        {
            self.last_logged = Some(Instant::now());
            note(format_args!("{} ({}s)", self.bar.message(), self.bar.elapsed().as_secs()));
        }
    }

    /// Removes the line.
    pub(crate) fn finish(self) {
        self.bar.finish_and_clear();
    }
}

/// Whether stderr is a terminal that a person watches.
///
/// The variable `CI` hides the progress bar.
fn is_watched() -> bool {
    !is_quiet() && stderr().is_terminal() && std::env::var_os("CI").is_none()
}
