//! Manages the [marked copies](seaworthy_wire::blocks) of the programs during a sweep. A marked copy has a breakpoint
//! in each basic block, by which a run reports the code that it reaches.

use super::collecting;
use super::copy_folder::CopyFolder;
use super::reached_code::ReachedCode;
use crate::process::code_observer;
use crate::process::code_observer::HostObserver;
use crate::scenarios::fault_free::FaultFreeScenarios;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_server_run::features::RunFeatures;
use seaworthy_server_run::recording::ServerRecording;
use seaworthy_wire::blocks::{
    Block, DescribeCode, ProgramCode, ProgramId, ProgramKind, dependencies_file, marked_copy,
};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};

const CHANGED_RUN: &str = "breakpoints changed a run; if the program reads its own code, write `code_coverage = false` in the system file";

pub struct MarkedPrograms<'a> {
    observer: &'a HostObserver,
    folder: CopyFolder,
    /// The blocks whose breakpoints were removed. The flag says whether that was in the copy for starts after a fault.
    unmarked: BTreeSet<(ProgramId, bool, u32)>,
    /// Where the trial run found its programs. The paths in resumed counts may be out of date, as they always are for a pack.
    real_paths: BTreeMap<ProgramId, String>,
}

impl<'a> MarkedPrograms<'a> {
    /// Makes all later runs of a sweep report their blocks. Call it before any survey. The error says why they cannot.
    pub fn begin(simulator: &'a Simulator) -> Result<Self, String> {
        let observer = code_observer(simulator).ok_or("the system file has `code_coverage = false`")?;
        let folder =
            CopyFolder::create().map_err(|error| format!("cannot make a temporary folder: {error}"))?;
        let dependencies = serde_json::json!(observer.dependencies()).to_string();
        // If the disk is full, the hosts cannot make their copies either, and report that for each program.
        let _ = fs::write(dependencies_file(folder.path()), dependencies);
        let scenario = trial_scenario(simulator);
        let trial = || {
            let run = || simulator.execute(collecting(RunRequest::new(&scenario, 0).for_sweep(false)));
            catch_panic(run).ok().filter(|(report, _)| !report.is_interrupted())
        };
        let plain = trial();
        observer.use_copies_in(Some(folder.path()));
        let mut marked = Self { observer, folder, unmarked: BTreeSet::new(), real_paths: BTreeMap::new() };
        if let Some((report, recording)) = trial() {
            if plain.is_some_and(|(plain, _)| plain.fingerprint != report.fingerprint) {
                return Err(CHANGED_RUN.into());
            }
            for (_, kind) in &ServerRecording::of(&recording).features.programs {
                if let ProgramKind::Native(id, path) = kind {
                    marked.real_paths.insert(*id, path.clone());
                }
            }
        }
        marked.check()?;
        Ok(marked)
    }

    /// Fails if the system has noticed the breakpoints in some run, after which the runs have gone on without them.
    pub fn check(&self) -> Result<(), String> {
        if self.observer.uses_copies() { Ok(()) } else { Err(CHANGED_RUN.into()) }
    }

    /// Goes on without breakpoints, because the system noticed them before the sweep was resumed.
    pub fn give_up(&self) {
        self.observer.use_copies_in(None);
    }

    /// Removes the breakpoints that have become unnecessary now that `code` has counted this run.
    pub fn after_run(&mut self, code: &ReachedCode, features: &RunFeatures) {
        for (id, blocks) in &features.blocks {
            for is_after_fault in [false, true] {
                let needless = blocks.keys().filter(|Block(offset, _)| {
                    !code.programs[id].blocks[offset].needs_breakpoint(is_after_fault)
                        && self.unmarked.insert((*id, is_after_fault, *offset))
                });
                let path = marked_copy(self.folder.path(), *id, is_after_fault);
                // A breakpoint that stays only costs time.
                let _ = File::options().write(true).open(path).and_then(|file| restore(file, needless));
            }
        }
    }

    fn code_of(&self, program: ProgramId, real_path: &str) -> Result<ProgramCode, String> {
        let path = self.real_paths.get(&program).map_or(real_path, String::as_str).into();
        let result = self.folder.path().join("description");
        let folder = self.folder.path().to_owned();
        self.observer.describe(&DescribeCode { path, program, result, folder })
    }

    /// Fills in the functions and source lines of each program that a server ran.
    pub fn describe(&self, code: &mut ReachedCode) {
        let mut errors = Vec::new();
        for (id, program) in code.programs.iter_mut().filter(|(_, program)| !program.names.is_empty()) {
            match self.code_of(*id, &program.real_path) {
                Ok(described) => program.code = described,
                Err(why) => errors
                    .extend(std::mem::take(&mut program.names).into_iter().map(|name| (name, why.clone()))),
            }
        }
        errors.into_iter().for_each(|(name, why)| code.add_error(name, why));
    }
}

impl Drop for MarkedPrograms<'_> {
    fn drop(&mut self) {
        self.observer.use_copies_in(None);
    }
}

/// The run that shows whether the programs notice breakpoints. It includes a restart, because a program may check itself only when it
/// recovers, and the surveys of a sweep restart it too.
fn trial_scenario(simulator: &Simulator) -> Scenario {
    let mut scenario = simulator.system().fault_free_scenario(1);
    let all = || vec![Target::All];
    let is_supported = |end: &Action| end.fault_kind().is_some_and(|kind| simulator.system().supports(kind));
    if let Some(end) = [Action::Kill(all()), Action::Crash(all())].into_iter().find(is_supported) {
        let at = scenario.duration;
        let restart = TimelineEvent { at: Span(at.0 + at.0 / 8), action: Action::Restart(all()) };
        scenario.timeline.extend([TimelineEvent { at, action: end }, restart]);
        scenario.duration = Span(2 * at.0);
    }
    scenario
}

/// Writes the original byte back over the breakpoint of each block.
fn restore<'b>(mut copy: File, mut blocks: impl Iterator<Item = &'b Block>) -> io::Result<()> {
    blocks.try_for_each(|Block(offset, byte)| {
        copy.seek(SeekFrom::Start((*offset).into()))?;
        copy.write_all(&[*byte])
    })
}
