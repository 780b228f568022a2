//! Saves failing runs, with everything that is needed to repeat them, in `OUT/<fingerprint>/`.
//!
//! | file | content |
//! |---|---|
//! | `scenario.json` | the scenario, with all defaults written out |
//! | `result.json` | seed, version, verdict, violation, fingerprint and counts |
//! | `history.jsonl` | the operations of the clients, one event per line |
//! | `trace.jsonl.zst` | the trace, one record per line; of a long run, its end |
//! | `repro.txt` | for people: the explanation of the failure, and commands to examine it |
//! | `inputs.json` | of Linux programs: the real files that they have read or looked at, the processor, and the places of stalls |
//! | `.checksums.json` | the checksums of the files above, so that saving the run again never replaces one that the user has edited |
//! | `shrink-result.json` | added by the command `shrink`: its result, which `keep` then uses |
//!
//! The folder is created completely or not at all. Its contents are a function of (binary, scenario, seed).

mod replay_comparison;
mod difference_text;
mod json_lines_reader;
mod fuzz_input;
pub mod long_runs;
mod checksums;
mod read;
mod record;
#[cfg_attr(target_family = "wasm", path = "platform_wasm.rs")]
mod platform;

pub use fuzz_input::FuzzInput;
pub use json_lines_reader::JsonLines;
pub use read::Artifact;
pub use read::find_artifact;
pub use read::read;
pub use read::{program_of, system_of};
pub(crate) use record::{HistoryKind, ResultRecord};
pub use record::{HistoryRecord, TraceRecord};
pub use replay_comparison::{Difference, ReplayOutcome, compare_traces};

use super::explanation::Explainer;
use crate::files::{self, Readers, write_draft};
use crate::output::explanation::explain;
use crate::scenarios::Diagnostics;
use seaworthy_engine::base::property::{Evidence, Property};
use seaworthy_engine::base::text::program::{program, test_command};
use seaworthy_engine::base::text::safe_text::{path_argument, portable_path};
use seaworthy_engine::engine::report::{Fingerprint, RunRecord, RunReport, VERSION, headline, run_identity};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use serde::Serialize;
use serde_json::Value;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// The default folder for saved runs.
pub const DEFAULT_OUT: &str = "seaworthy.out";

/// The variable `SEAWORTHY_OUT` names the folder for saved failures, also in `cargo test`.
pub fn out_of_environment() -> PathBuf {
    std::env::var_os("SEAWORTHY_OUT").map_or_else(|| DEFAULT_OUT.into(), PathBuf::from)
}

pub const SCENARIO: &str = "scenario.json";
pub const RESULT: &str = "result.json";

/// The subfolder for runs with a suspect. It keeps them from being mistaken for failures.
pub const SUSPECTS: &str = "suspects";
const HISTORY: &str = "history.jsonl";
pub const TRACE: &str = "trace.jsonl.zst";
const REPRO: &str = "repro.txt";
pub const INPUTS: &str = "inputs.json";

/// Why a run could not be saved or read.
#[derive(Debug, thiserror::Error)]
pub enum ArtifactError {
    /// The file system returned an error.
    #[error("{}: {source}", .path.display())]
    Io {
        /// Path of the file or folder.
        path: PathBuf,
        /// The error.
        source: io::Error,
    },
    /// A file does not have the right format.
    #[error("{}, line {line}: {reason}", .path.display())]
    Malformed {
        /// Path of the file.
        path: PathBuf,
        /// Number of the line, from 1.
        line: u64,
        /// What is wrong with the line.
        reason: String,
    },
    /// A file exceeds its size limit.
    #[error("{} is too big: more than {limit} bytes", .path.display())]
    TooBig {
        /// Path of the file.
        path: PathBuf,
        /// The limit, in bytes.
        limit: u64,
    },
    /// The run needs a system or a property that this program does not contain.
    #[error("{} {what}, which this program does not contain. It was made by: {program}", .path.display())]
    OtherProgram {
        /// Path of the artifact.
        path: PathBuf,
        /// What is missing, phrased like `is a run of raft-rs 0.7`.
        what: String,
        /// The command for the program or test that saved the run.
        program: String,
    },
    /// The saved scenario is not valid.
    #[error(transparent)]
    Scenario(#[from] Diagnostics),
}

/// Whether the second run repeats the first, so that its recording can be used in place of the first run's.
pub(crate) fn is_repetition(first: &RunReport, second: &RunReport) -> bool {
    // This violation says that the run cannot be repeated, and why.
    second == first || first.violated() == Some(Property::DeterministicApplication)
}

/// Saves a run in `out/<fingerprint>/`, and returns that path. Replaces the files of an earlier artifact of the same
/// run unless the user has edited one, and leaves all others.
pub fn write(
    out: &Path,
    scenario: &Scenario,
    report: &RunReport,
    recording: &Recording,
) -> Result<PathBuf, ArtifactError> {
    write_or_renew(out, scenario, report, Some(recording))
}

/// Like [`write()`], but the recording is optional. Without one, the folder gets no trace or history, and an existing
/// folder is only marked as recent.
pub(crate) fn write_or_renew(
    out: &Path,
    scenario: &Scenario,
    report: &RunReport,
    recording: Option<&Recording>,
) -> Result<PathBuf, ArtifactError> {
    let target = folder_for(out, scenario, report);
    if recording.is_none() && target.exists() {
        renew_result(&target).map_err(at(&target))?;
        return Ok(target);
    }
    // Everything that takes time or memory comes first, so that a process killed meanwhile leaves no unfinished
    // folder.
    let files = contents(&target, scenario, report, recording).map_err(at(&target))?;
    fs::create_dir_all(out).map_err(at(out))?;
    let staging = files::temporary_folder(out).map_err(at(out))?;
    let fresh = staging.as_ref().join("new");
    fs::create_dir(&fresh).map_err(at(&fresh))?;
    for (name, content) in &files {
        write_draft(&fresh.join(name), |file| file.write_all(content)).map_err(at(&target.join(name)))?;
    }
    let mut names = Vec::new();
    if let Some(recording) = recording {
        names.push(HISTORY);
        write_draft(&fresh.join(HISTORY), |file| long_runs::write_history(recording, file))
            .map_err(at(&target.join(HISTORY)))?;
    }
    names.extend(files.iter().map(|(name, _)| *name));
    checksums::write(&fresh, &names)
        .and_then(|()| Readers::of_inputs().restrict(&fresh))
        .map_err(at(&target))?;
    // A rename cannot replace a folder that is not empty. In that case, the files move one by one.
    if fs::rename(&fresh, &target).is_err() {
        // Only a recorded run reveals which files its servers read, so an earlier save may not have known of a private one.
        Readers::of_inputs().restrict(&target).map_err(at(&target))?;
        for name in names.into_iter().chain([checksums::CHECKSUMS]) {
            fs::rename(fresh.join(name), target.join(name)).map_err(at(&target))?;
        }
    }
    Ok(target)
}

/// Rewrites `result.json` unchanged, because its modification time identifies the most recent failure.
fn renew_result(folder: &Path) -> io::Result<()> {
    let path = folder.join(RESULT);
    files::replace(&path, &fs::read(&path)?)
}

/// Chooses the folder for a run. Scenarios can have the same fingerprint if they differ only in their expectations, injected
/// bugs or suspects. The later ones get `<fingerprint>-2` and so on, as does a run whose earlier folder was edited.
fn folder_for(out: &Path, scenario: &Scenario, report: &RunReport) -> PathBuf {
    let first = out.join(Fingerprint(report.fingerprint).to_string());
    let written = [SCENARIO, RESULT, REPRO, HISTORY, TRACE, INPUTS];
    let may_be_replaced = |folder: &Path| {
        holds_same_failure(folder, scenario, report) && checksums::are_unedited(folder, &written)
    };
    files::numbered(&first)
        // The path ends up in JSON results, which are also read on other systems.
        .map(|folder| if cfg!(windows) { portable_path(folder).into() } else { folder })
        .find(|folder| !folder.exists() || may_be_replaced(folder))
        .expect("the names do not end")
}

/// Whether the run in `folder` agrees with this one in what the fingerprint leaves out.
fn holds_same_failure(folder: &Path, scenario: &Scenario, report: &RunReport) -> bool {
    let read_json = |file| serde_json::from_slice::<Value>(&fs::read(folder.join(file)).ok()?).ok();
    let saved_result = read_json(RESULT).unwrap_or_default();
    let saved_scenario = read_json(SCENARIO).unwrap_or_default();
    let saved_list = |key: &str| saved_scenario[key].as_array().map_or(&[][..], Vec::as_slice);
    let is_saved_run = saved_result["fingerprint"].is_string();
    is_saved_run
        && saved_result["missed"].as_str() == report.missed.as_ref().map(|missed| &*missed.text)
        && saved_list("injected") == scenario.injected
        && saved_list("fail_on_suspects") == scenario.fail_on_suspects
}

/// Whether the saved failure in this folder has its recording.
pub fn has_trace(folder: &Path) -> bool {
    folder.join(TRACE).exists()
}

/// The name and the content of each file except the history.
fn contents(
    target: &Path,
    scenario: &Scenario,
    report: &RunReport,
    recording: Option<&Recording>,
) -> io::Result<Vec<(&'static str, Vec<u8>)>> {
    let program = test_command(report.seed).unwrap_or_else(|| program().to_owned());
    let run = &RunRecord::new(report, None);
    let result = SavedResult { version: VERSION, program, run, evidence: run.evidence() };
    let mut files = Vec::new();
    if let Some(recording) = recording {
        let trace = &recording.trace;
        let omitted = &recording.omitted;
        files.push((TRACE, compressed_lines(trace[omitted.carried_lines..].iter().map(TraceRecord::from))?));
        if let Some(json) = (Explainer::of(recording).inputs)(recording) {
            files.push((INPUTS, file_text(&json?)));
        }
    }
    files.extend([
        (REPRO, file_text(&repro(target, report, recording))),
        (SCENARIO, file_text(&scenario.to_json())),
        (RESULT, file_text(&serde_json::to_string_pretty(&result)?)),
    ]);
    Ok(files)
}

/// The content of `result.json`. It is a [`ResultRecord`] with its evidence.
#[derive(Serialize)]
struct SavedResult<'a> {
    version: &'static str,
    program: String,
    #[serde(flatten)]
    run: &'a RunRecord,
    evidence: &'a Evidence,
}

fn file_text(text: &str) -> Vec<u8> {
    format!("{}\n", text.trim_end()).into_bytes()
}

fn compressed_lines(records: impl Iterator<Item = impl Serialize>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    platform::compress(&mut bytes, |plain| write_lines(plain, records))?;
    Ok(bytes)
}

fn write_lines(file: &mut dyn Write, records: impl Iterator<Item = impl Serialize>) -> io::Result<()> {
    let mut line = Vec::new();
    for record in records {
        line.clear();
        serde_json::to_writer(&mut line, &record)?;
        line.push(b'\n');
        file.write_all(&line)?;
    }
    Ok(())
}

/// Turns an I/O error into an error that names the file.
pub fn at(path: &Path) -> impl FnOnce(io::Error) -> ArtifactError {
    let path = path.to_owned();
    |source| ArtifactError::Io { path, source }
}

/// The text of `repro.txt`.
fn repro(target: &Path, report: &RunReport, recording: Option<&Recording>) -> String {
    let (word, rest) = headline(report);
    let mut lines = vec![format!("{word} {rest}"), run_identity(report), String::new()];
    match recording {
        Some(recording) => lines.extend(explain(report, recording)),
        None => lines.push("The run was not recorded. Replay it to see the steps.".to_owned()),
    }
    lines.push(String::new());
    lines.extend(
        next_commands(target, report).into_iter().map(|(what, command)| format!("{what:8} {command}")),
    );
    lines.join("\n")
}

/// Returns labelled commands for investigating a saved failure. Inside a test, the only command reruns the test itself.
pub(crate) fn next_commands(artifact: &Path, report: &RunReport) -> Vec<(&'static str, String)> {
    if let Some(test) = test_command(report.seed) {
        return vec![("Replay:", test)];
    }
    let fails = report.violation.is_some() || report.missed.is_some();
    commands_for(program(), &path_argument(artifact), fails, report.evidence())
}

/// Like `next_commands`, for the run that `target` names, which is either a folder or a scenario with its seed.
pub fn commands_for(
    program: &str,
    target: &str,
    fails: bool,
    evidence: &Evidence,
) -> Vec<(&'static str, String)> {
    let mut commands = vec![("Replay:", format!("{program} replay {target}"))];
    if fails {
        commands.push(("Shrink:", format!("{program} shrink {target}")));
    }
    if evidence.can_be_followed() {
        commands.push(("Harm:", format!("{program} harm {target}")));
    }
    commands.push(("View:", format!("{program} replay {target} --html run.html")));
    commands.push(("Keep:", format!("{program} keep {target}")));
    commands
}

#[cfg(test)]
mod tests;
