//! Decides when a sweep saves its progress, whether it may continue saved progress, and what happens to the progress that an earlier
//! sweep of the same command has left.

use super::file::{ProgressFile, SavedSweep, extent};
use super::setup::Setup;
use crate::frontend::cli::Error;
use crate::frontend::cli::commands::sweep::counted_runs::{PassedRun, StoredRuns};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::terminal::interrupt::is_interrupted;
use crate::frontend::cli::terminal::output::{UNSURE, note, stderr_line};
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Batch, Outcome, Shard, run_seed, shares_state, source_in, tested_programs};
use std::num::NonZeroU64;
use std::time::{Duration, Instant};

/// The time before the first save, and the shortest time between two.
const INTERVAL_MIN: Duration = Duration::from_secs(5);

/// The file grows with the runs, so after a save we wait at least this many times as long as the save took.
const PAUSE_IN_SAVE_TIMES: u32 = 50;

/// An environment variable for tests. It makes a sweep save after every N runs, instead of by the clock.
const RUNS_PER_SAVE: &str = "SEAWORTHY_RUNS_PER_SAVE";

/// We never delete progress that took at least this long. Keeping shorter progress too would leave a file behind for
/// each edit of the system.
const WORTH_KEEPING: Duration = Duration::from_secs(10 * 60);

/// Returns the runs that are counted so far, or why they cannot be stored.
type Snapshot<'a> = &'a dyn Fn() -> Result<StoredRuns, String>;

pub(crate) struct ProgressKeeper<'a> {
    file: ProgressFile,
    setup: Setup,
    simulator: &'a Simulator,
    batches: &'a [Batch],
    /// Whether `--resume` was given, in which case the progress is kept even after the sweep completes.
    keeps_result: bool,
    next_save: Instant,
    runs_per_save: Option<NonZeroU64>,
    has_locked_file: bool,
    content: Content,
    has_warned: bool,
    /// `None` until the last save.
    ending: Option<Ending>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    /// The sweep needs no further run.
    Complete,
    /// A signal or `--for` has stopped the sweep.
    Stopped,
}

/// What we know about the file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    /// Nothing that `--resume` could use, or we have not looked yet.
    Nothing,
    /// The file holds this many runs of an earlier sweep of the same system. We leave them until we overtake them.
    Ahead(u64),
    /// The file holds this many runs of this sweep.
    Own(u64),
}

impl<'a> ProgressKeeper<'a> {
    pub(crate) fn new(
        file: ProgressFile,
        setup: Setup,
        simulator: &'a Simulator,
        batches: &'a [Batch],
        keeps_result: bool,
    ) -> Self {
        Self {
            file,
            setup,
            simulator,
            batches,
            keeps_result,
            next_save: Instant::now() + INTERVAL_MIN,
            runs_per_save: std::env::var(RUNS_PER_SAVE).ok().and_then(|runs| runs.parse().ok()),
            has_locked_file: false,
            content: Content::Nothing,
            has_warned: false,
            ending: None,
        }
    }

    fn changes_since(&self, saved: &SavedSweep) -> Vec<String> {
        self.setup.changes_since(&saved.setup, saved.other_version.is_some(), self.simulator.system())
    }

    /// Returns the runs to continue from, unless the setup has changed since they were saved.
    pub(crate) fn accept(&mut self, saved: SavedSweep, shard: Option<Shard>) -> Result<StoredRuns, Error> {
        let system = self.simulator.system();
        for (files, program) in system.files.iter().zip(saved.setup.saved_programs(system)) {
            files.include(&program);
        }
        self.refuse_changes(&self.changes_since(&saved))?;
        let SavedSweep { other_version, setup, mut runs } = saved;
        self.content = Content::Own(runs.summary.runs());
        let Some(version) = other_version else {
            self.setup = setup;
            return Ok(runs);
        };
        runs.carry_over(&version, (&setup.batches, &self.setup.batches), shard);
        note(format_args!(
            "Seaworthy {version} saved this progress; its results are kept, and further runs use other seeds"
        ));
        if system.files.is_empty() {
            stderr_line!(
                "{UNSURE}warning:{UNSURE:#} the system is part of this program, so Seaworthy cannot tell whether it has \
                 changed since version {version} tested it. If it has, leave out --resume."
            );
        }
        Ok(runs)
    }

    /// Checks that one of the accepted runs still repeats. That may start a survey, so the observation must have begun.
    pub(crate) fn confirm(&self, runs: &StoredRuns) -> Result<(), Error> {
        let change = runs.first_passed.as_ref().and_then(|run| self.change_in(run));
        self.refuse_changes(change.as_slice())?;
        note(format_args!(
            "resuming after {}, {} failed",
            extent(runs.summary.runs(), runs.wall_time),
            runs.failed
        ));
        Ok(())
    }

    fn refuse_changes(&self, changes: &[String]) -> Result<(), Error> {
        if changes.is_empty() {
            return Ok(());
        }
        let list = changes.join("\n  ");
        Err(self.file.dead_end(&format!(
            "the system or its inputs have changed\n  {list}\nTo continue, undo these changes."
        )))
    }

    /// The error for accepted runs that name a scenario which this sweep doesn't have.
    pub(crate) fn misfit(&self) -> Error {
        self.file.dead_end("its runs do not belong to this sweep")
    }

    /// Repeats one earlier run, and describes the change if it differs. This catches what no hash does, such as a different
    /// environment, or a changed file that a command reads.
    fn change_in(&self, PassedRun { argument, seed, fingerprint }: &PassedRun) -> Option<String> {
        // A system file needs no repetition, because the hashes cover everything that its programs read. It could also
        // differ for no good reason, since a new log in a folder that they list would change the run.
        if self.simulator.system().is_file() {
            return None;
        }
        let source = source_in(self.batches, argument)?;
        // A system that shares state between runs may differ anyway, and its executable has already been compared.
        if shares_state(self.simulator) {
            return None;
        }
        let outcome = run_seed(source, *seed, None, &|scenario, seed| self.simulator.run(scenario, seed));
        let is_same = matches!(&outcome, Outcome::Finished(report) if report.fingerprint == fingerprint.0 && !report.fails());
        if is_same || is_interrupted() {
            return None;
        }
        Some(format!(
            "{argument} seed {seed} now gives another run. The cause may be a file that the system reads, its \
             environment, the processor, or another build of Seaworthy."
        ))
    }

    pub(crate) fn save_if_due(&mut self, runs: u64, snapshot: Snapshot<'_>) {
        let is_due = match self.runs_per_save {
            Some(runs_per_save) => runs % runs_per_save == 0,
            None => self.next_save <= Instant::now(),
        };
        if is_due && self.ending.is_none() {
            self.save(snapshot);
        }
    }

    /// Saves the final progress. Later calls do nothing. A long sweep is saved even if it is complete, because its report
    /// can take minutes.
    pub(crate) fn save_last(&mut self, ending: Ending, snapshot: Snapshot<'_>) {
        if self.ending.is_some() {
            return;
        }
        self.ending = Some(ending);
        // The lock is taken at the first save, which a short sweep never reaches.
        let is_long = self.has_locked_file;
        if ending == Ending::Stopped || self.keeps_result || is_long {
            self.save(snapshot);
        }
    }

    /// Marks a sweep as complete without any runs, because it is empty or was already complete when it was saved.
    pub(crate) fn note_nothing_left(&mut self, runs: u64) {
        self.ending = Some(Ending::Complete);
        if 0 < runs {
            note("this sweep is already complete, so here is its result again");
        }
    }

    /// Once the result is printed, removes progress that nobody needs.
    pub(crate) fn close(self) {
        // Keep a long sweep's progress, because the user may want to continue it with a higher `--max-failures`.
        let is_long = || self.file.header().is_some_and(|header| WORTH_KEEPING <= header.wall_time);
        let is_done = matches!((self.ending, self.content), (Some(Ending::Complete), Content::Own(_)));
        if is_done && !self.keeps_result && !is_interrupted() && !is_long() {
            // A leftover file only takes up space, so errors are ignored.
            let _ = self.file.remove();
        }
    }

    pub(crate) fn note_how_to_continue(&self) {
        let advice = "to continue, repeat the command with --resume";
        match (self.ending, self.content) {
            (Some(Ending::Stopped), Content::Own(runs)) => {
                note(format_args!("saved the progress after {}; {advice}", counted(runs, "run")));
            }
            (Some(Ending::Stopped), Content::Ahead(runs)) => {
                note(format_args!(
                    "kept the progress of an earlier sweep, which made {}; {advice}",
                    counted(runs, "run")
                ));
            }
            _ => {}
        }
    }

    /// Saves the progress. Only the first error is reported, but we keep trying, because a full disk may be freed again.
    fn save(&mut self, snapshot: Snapshot<'_>) {
        self.next_save = Instant::now() + INTERVAL_MIN;
        if let Err(why) = self.try_to_save(snapshot)
            && !self.has_warned
        {
            self.has_warned = true;
            stderr_line!(
                "{UNSURE}warning:{UNSURE:#} cannot save the progress for --resume in {}: {why}. The sweep goes on.",
                self.file.name()
            );
        }
    }

    fn try_to_save(&mut self, snapshot: Snapshot<'_>) -> Result<(), String> {
        let mut started = Instant::now();
        let runs = snapshot()?;
        let count = runs.summary.runs();
        if count == 0 {
            return Ok(());
        }
        if !self.has_locked_file {
            self.lock_file(&runs)?;
            // Only the first save takes the lock, so its time must not lengthen the pause.
            started = Instant::now();
        }
        let mut written = Ok(());
        let is_file_ahead = matches!(self.content, Content::Ahead(earlier) if count < earlier);
        if !is_file_ahead {
            self.setup.programs = tested_programs(self.simulator.system());
            let saved = SavedSweep { other_version: None, setup: self.setup.clone(), runs };
            written = self.file.write(&saved, self.ending == Some(Ending::Complete));
            if written.is_ok() {
                self.content = Content::Own(count);
            }
        }
        self.next_save = Instant::now() + INTERVAL_MIN.max(started.elapsed() * PAUSE_IN_SAVE_TIMES);
        written.map_err(|error| error.to_string())
    }

    fn lock_file(&mut self, own: &StoredRuns) -> Result<(), String> {
        self.file.lock().map_err(|error| error.to_string())?;
        if self.content == Content::Nothing {
            self.protect_earlier_progress(own)?;
        }
        self.has_locked_file = true;
        Ok(())
    }

    /// Handles a progress file from an earlier sweep, so that a user who forgets `--resume` doesn't lose hours of runs.
    fn protect_earlier_progress(&mut self, own: &StoredRuns) -> Result<(), String> {
        let can_continue = |saved: &SavedSweep| {
            let first_runs = saved.runs.first_passed.as_ref().zip(own.first_passed.as_ref());
            let starts_alike = first_runs.is_none_or(|(theirs, ours)| theirs == ours);
            // After an upgrade, the same system may begin with a different run.
            let has_upgrade = saved.other_version.is_some() || saved.runs.summary.has_earlier_versions();
            let may_start_differently = has_upgrade || self.simulator.system().is_file();
            (starts_alike || may_start_differently) && self.changes_since(saved).is_empty()
        };
        match (self.file.read(), self.file.header()) {
            (Ok(None), _) => {}
            (Ok(Some(saved)), _) if can_continue(&saved) => {
                self.content = Content::Ahead(saved.runs.summary.runs())
            }
            (_, Some(header)) if header.wall_time < WORTH_KEEPING => {
                note(format_args!(
                    "replacing earlier progress that this sweep cannot continue ({})",
                    header.extent()
                ));
            }
            _ => {
                let new_name = self.file.set_aside().map_err(|error| error.to_string())?;
                stderr_line!(
                    "{UNSURE}warning:{UNSURE:#} moved earlier progress that this sweep cannot continue from {} to {new_name}",
                    self.file.name()
                );
            }
        }
        Ok(())
    }
}
