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
//! | `shrink-result.json` | added by the command `shrink`: its result, which `keep` then uses |
//!
//! The folder is created completely or not at all. Its contents are a function of (binary, scenario, seed).

mod replay_comparison;
mod difference_text;
mod json_lines_reader;
mod fuzz_input;
#[cfg_attr(not(feature = "system-cli"), allow(dead_code, reason = "only `replay` compares them"))]
mod inputs;
pub(crate) mod long_runs;
mod read;
mod record;
#[cfg_attr(target_family = "wasm", path = "platform_wasm.rs")]
mod platform;

pub(crate) use fuzz_input::FuzzInput;
#[cfg(feature = "system-cli")]
pub(crate) use inputs::hash as hash_of_input;
pub use json_lines_reader::JsonLines;
pub use read::find_artifact;
pub(crate) use read::{Artifact, read};
pub(crate) use read::{program_of, system_of};
pub use record::{HistoryKind, HistoryRecord, ResultRecord, TraceRecord};
pub(crate) use replay_comparison::compare;
pub use replay_comparison::{Comparison, Difference, ReplayOutcome, compare_traces};

use crate::base::program::{program, test_command};
use crate::base::property::Evidence;
use crate::base::property::Property;
pub use crate::base::safe_text::shell_quoted;
use crate::base::safe_text::{path_argument, portable_path};
use crate::engine::report::{
    Fingerprint, RunRecord, RunReport, RunReportExt, VERSION, WithEvidence, headline, run_identity,
};
use crate::engine::trace::{Recording, RecordingExt};
use crate::output::explanation::explain;
use crate::scenarios::{Diagnostics, Scenario};
use serde::Serialize;
use serde_json::Value;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

/// The default folder for saved runs.
pub const DEFAULT_OUT: &str = "seaworthy.out";

/// The folder in `SEAWORTHY_OUT`, or else the default.
pub(crate) fn out_of_environment() -> PathBuf {
    std::env::var_os("SEAWORTHY_OUT").map_or_else(|| DEFAULT_OUT.into(), PathBuf::from)
}

pub(crate) const SCENARIO: &str = "scenario.json";
pub(crate) const RESULT: &str = "result.json";

/// The runs of suspects have a subfolder, so that they are not taken for failures.
pub(crate) const SUSPECTS: &str = "suspects";
const HISTORY: &str = "history.jsonl";
const TRACE: &str = "trace.jsonl.zst";
const REPRO: &str = "repro.txt";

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

/// The function that runs a scenario with recording: [`crate::run::run_recorded`], or a stub in tests.
pub(crate) type Recorder<'a> = &'a dyn Fn(&Scenario, u64) -> (RunReport, Recording);

/// The result of repeating a failed run in order to record it.
#[derive(Debug)]
pub enum Capture {
    /// The repeated run matched the original.
    Same {
        /// Trace and history of the run.
        recording: Recording,
        /// The folder in which the run was saved, or why it could not be saved.
        artifact: Result<PathBuf, ArtifactError>,
    },
    /// The repeated run produced a different report.
    Differed {
        /// Report of the repetition.
        report: Box<RunReport>,
        /// Trace and history of the repetition.
        recording: Recording,
    },
}

/// Repeats a failing run with recording, and saves it below `out`.
pub(crate) fn capture(
    out: &Path,
    scenario: &Scenario,
    report: &RunReport,
    recorder: Recorder<'_>,
) -> Capture {
    let (again, recording) = recorder(scenario, report.seed);
    if !is_repetition(report, &again) {
        return Capture::Differed { report: Box::new(again), recording };
    }
    let artifact = write(out, scenario, report, &recording);
    Capture::Same { recording, artifact }
}

/// Whether the recording of the second run may stand for the first.
pub(crate) fn is_repetition(first: &RunReport, second: &RunReport) -> bool {
    // This violation says that the run cannot be repeated, and why.
    second == first || first.violated() == Some(Property::DeterministicApplication)
}

/// Saves a run in `out/<fingerprint>/`, and returns that path. Replaces the files of an earlier artifact of the same
/// run, and leaves all others.
pub(crate) fn write(
    out: &Path,
    scenario: &Scenario,
    report: &RunReport,
    recording: &Recording,
) -> Result<PathBuf, ArtifactError> {
    write_sparing(None, out, scenario, report, Some(recording))
}

/// As [`write()`], but the file `input`, from which the scenario was read, keeps its content. Without a
/// recording, the folder has no trace and no history, and replaces no other.
pub(crate) fn write_sparing(
    input: Option<&Path>,
    out: &Path,
    scenario: &Scenario,
    report: &RunReport,
    recording: Option<&Recording>,
) -> Result<PathBuf, ArtifactError> {
    let target = folder_for(input, out, scenario, report);
    if recording.is_none() && target.exists() {
        renew_result(out, &target).map_err(at(&target))?;
        return Ok(target);
    }
    // All that takes time or memory comes first, so that a process which ends meanwhile leaves no unfinished folder.
    let files = contents(&target, scenario, report, recording).map_err(at(&target))?;
    fs::create_dir_all(out).map_err(at(out))?;
    let staging = platform::temporary_folder(out).map_err(at(out))?;
    let fresh = staging.as_ref().join("new");
    fs::create_dir(&fresh).map_err(at(&fresh))?;
    for (name, content) in &files {
        to_file(&fresh.join(name), |file| file.write_all(content)).map_err(at(&target.join(name)))?;
    }
    if let Some(recording) = recording {
        to_file(&fresh.join(HISTORY), |file| long_runs::write_history(recording, file))
            .map_err(at(&target.join(HISTORY)))?;
    }
    // A folder cannot replace another one that is not empty.
    if fs::rename(&fresh, &target).is_err() {
        for name in recording.map(|_| HISTORY).into_iter().chain(files.into_iter().map(|(name, _)| name)) {
            fs::rename(fresh.join(name), target.join(name)).map_err(at(&target))?;
        }
    }
    Ok(target)
}

/// Writes the same result again, because its time says which failure is the last one.
fn renew_result(out: &Path, folder: &Path) -> io::Result<()> {
    let (staging, path) = (platform::temporary_folder(out)?, folder.join(RESULT));
    let (fresh, content) = (staging.as_ref().join(RESULT), fs::read(&path)?);
    to_file(&fresh, |file| file.write_all(&content))?;
    fs::rename(fresh, path)
}

/// Scenarios that differ in their expectations or injected bugs can give the same run. The later ones get `<fingerprint>-2`
/// and so on.
fn folder_for(input: Option<&Path>, out: &Path, scenario: &Scenario, report: &RunReport) -> PathBuf {
    let fingerprint = Fingerprint(report.fingerprint);
    let names =
        [fingerprint.to_string()].into_iter().chain((2..).map(|number| format!("{fingerprint}-{number}")));
    let holds_same_failure = |folder: &Path| {
        let json = |file| serde_json::from_slice::<Value>(&fs::read(folder.join(file)).ok()?).ok();
        let [result, saved] = [RESULT, SCENARIO].map(|file| json(file).unwrap_or_default());
        let injected = saved["injected"].as_array().map_or(&[][..], Vec::as_slice);
        result["fingerprint"].is_string()
            && result["missed"].as_str() == report.missed.as_deref()
            && injected == scenario.injected
    };
    let is_edited_input = |file: &Path| {
        input.is_some_and(|input| is_same_file(input, file))
            && fs::read(file).is_ok_and(|saved| saved != file_text(&scenario.to_json()))
    };
    names
        .map(|name| out.join(name))
        // The path ends up in JSON results, which are also read on other systems.
        .map(|folder| if cfg!(windows) { portable_path(folder).into() } else { folder })
        .find(|folder| {
            !folder.exists() || holds_same_failure(folder) && !is_edited_input(&folder.join(SCENARIO))
        })
        .expect("the names do not end")
}

/// How the name of a folder begins while this process writes it.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn unfinished_prefix(process: u32) -> String {
    format!(".unfinished-{process}-")
}

/// Whether the saved failure in this folder has its recording.
pub(crate) fn has_trace(folder: &Path) -> bool {
    folder.join(TRACE).exists()
}

/// Whether both paths lead to one file, also through links.
pub(crate) fn is_same_file(one: &Path, other: &Path) -> bool {
    #[cfg(unix)]
    let identity = |path: &Path| {
        use std::os::unix::fs::MetadataExt;
        path.metadata().ok().map(|file| (file.dev(), file.ino()))
    };
    #[cfg(not(unix))]
    let identity = |path: &Path| path.canonicalize().ok();
    identity(one).is_some_and(|one| Some(one) == identity(other))
}

/// The name and the content of each file except the history.
fn contents(
    target: &Path,
    scenario: &Scenario,
    report: &RunReport,
    recording: Option<&Recording>,
) -> io::Result<Vec<(&'static str, Vec<u8>)>> {
    let program = test_command(report.seed).unwrap_or_else(|| program().to_owned());
    let run = &report.record_with_evidence();
    let result = SavedResult { version: VERSION, program, run, evidence: &run.evidence };
    let mut files = Vec::new();
    if let Some(recording) = recording {
        let (trace, omitted) = (&recording.trace, &recording.internal().omitted);
        files.push((TRACE, compressed_lines(trace[omitted.carried_lines..].iter().map(TraceRecord::from))?));
    }
    if let Some(recording) = recording.filter(|recording| !recording.internal().inputs.is_empty()) {
        files.push((
            inputs::INPUTS,
            file_text(&serde_json::to_string_pretty(&inputs::Inputs::of(recording))?),
        ));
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
    run: &'a WithEvidence<RunRecord>,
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

/// Creates a file, and returns once it is durable.
fn to_file(path: &Path, fill: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    let mut file = BufWriter::new(File::create(path)?);
    fill(&mut file)?;
    file.into_inner().map_err(io::IntoInnerError::into_error)?.sync_all()
}

/// Turns an I/O error into an error that names the file.
fn at(path: &Path) -> impl FnOnce(io::Error) -> ArtifactError {
    let path = path.to_owned();
    |source| ArtifactError::Io { path, source }
}

/// The text of `repro.txt`.
fn repro(target: &Path, report: &RunReport, recording: Option<&Recording>) -> String {
    let (word, rest) = headline(report);
    let mut lines = vec![format!("{word} {rest}"), run_identity(report), String::new()];
    let unrecorded = || vec!["The run was not recorded. Replay it to see the steps.".to_owned()];
    lines.extend(recording.map_or_else(unrecorded, |recording| explain(report, recording)));
    lines.push(String::new());
    lines.extend(
        next_commands(target, report).into_iter().map(|(what, command)| format!("{what:8} {command}")),
    );
    lines.join("\n")
}

/// Returns labelled commands for investigating a saved failure. Inside a test, the only command reruns the test itself.
pub fn next_commands(artifact: &Path, report: &RunReport) -> Vec<(&'static str, String)> {
    if let Some(test) = test_command(report.seed) {
        return vec![("Replay:", test)];
    }
    let fails = report.violation.is_some() || report.missed.is_some();
    commands_for(program(), &path_argument(artifact), fails, &report.stated_or_old_evidence())
}

/// Like `next_commands`, for the run that `target` names, which is either a folder or a scenario with its seed.
pub(crate) fn commands_for(
    program: &str,
    target: &str,
    fails: bool,
    evidence: &Evidence,
) -> Vec<(&'static str, String)> {
    let shrink = fails.then(|| ("Shrink:", format!("{program} shrink {target}")));
    let harm = evidence.can_be_followed().then(|| ("Harm:", format!("{program} harm {target}")));
    let others = [
        ("View:", format!("{program} replay {target} --html run.html")),
        ("Keep:", format!("{program} keep {target}")),
    ];
    [("Replay:", format!("{program} replay {target}"))]
        .into_iter()
        .chain(shrink)
        .chain(harm)
        .chain(others)
        .collect()
}

#[cfg(test)]
mod tests;
