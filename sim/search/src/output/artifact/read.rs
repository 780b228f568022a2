//! Reads saved runs. An edited or damaged file leads to an error, never to a panic.

use super::{
    ArtifactError, HISTORY, HistoryRecord, JsonLines, RESULT, ResultRecord, SCENARIO, TRACE, TraceRecord, at,
};
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::property::Evidence;
use seaworthy_engine::engine::report::{VERSION, check_schema_version};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_log_parsers::printable;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

/// Size limit of `result.json`, in bytes.
const RESULT_MAX: u64 = 1 << 20;

/// A saved run.
#[derive(Clone, Debug)]
pub struct Artifact {
    /// The folder that the run was saved in.
    pub dir: PathBuf,
    /// The run's scenario.
    pub scenario: Scenario,
    /// The run's seed, verdict and counts.
    pub result: ResultRecord,
}

/// Finds the folder of a saved run, given either that folder or the scenario file inside it.
pub fn find_artifact(path: &Path) -> Option<PathBuf> {
    let dir = if path.is_dir() {
        path
    } else if path.file_name()? == SCENARIO {
        path.parent()?
    } else {
        return None;
    };
    let dir = if dir.as_os_str().is_empty() { Path::new(".") } else { dir };
    (path.is_dir() || dir.join(RESULT).is_file()).then(|| dir.to_owned())
}

/// Reads the scenario and the result of the artifact in `dir`. `Artifact::trace` and `Artifact::history` read the
/// rest.
pub fn read(dir: &Path, system: &SystemDescription) -> Result<Artifact, ArtifactError> {
    let path = dir.join(RESULT);
    let bytes = read_bounded(&path)?;
    let malformed = |error: serde_json::Error| ArtifactError::Malformed {
        path: path.clone(),
        line: error.line() as u64,
        reason: error.to_string(),
    };
    let Schema { schema_version } = serde_json::from_slice(&bytes).map_err(malformed)?;
    if let Err(reason) = check_schema_version(schema_version) {
        return Err(ArtifactError::Malformed { path, line: 1, reason });
    }
    let mut result: ResultRecord = serde_json::from_slice(&bytes).map_err(malformed)?;
    check_program(dir, &result, system)?;
    let StoredEvidence { evidence } = serde_json::from_slice(&bytes).map_err(malformed)?;
    result.run.restore_evidence(evidence);
    let path = dir.join(SCENARIO);
    if !system.declaration.design.upgrades && has_old_nodes(&path) {
        return Err(other_program(dir, &result, "needs an old version of the system".into()));
    }
    let (scenario, _) = system.load(&path)?;
    Ok(Artifact { dir: dir.to_owned(), scenario, result })
}

/// The name of the system whose run is saved in `dir`; `None` if its result is damaged.
pub fn system_of(dir: &Path) -> Option<String> {
    text_in_result(dir, "system")
}

/// The program name that starts the commands for repeating the run in `dir`. Returns `None` if a test made the run, or
/// if its result is damaged.
pub fn program_of(dir: &Path) -> Option<String> {
    let program = text_in_result(dir, "program").filter(|program| !program.is_empty())?;
    Some(printable(&program, usize::MAX))
}

fn text_in_result(dir: &Path, key: &str) -> Option<String> {
    let result: serde_json::Value = serde_json::from_slice(&read_bounded(&dir.join(RESULT)).ok()?).ok()?;
    result[key].as_str().map(str::to_owned)
}

/// Refuses a run that this program cannot repeat, or cannot judge.
fn check_program(dir: &Path, result: &ResultRecord, system: &SystemDescription) -> Result<(), ArtifactError> {
    if result.run.system != system.name {
        return Err(other_program(dir, result, format!("is a run of {}", result.run.system.escape_debug())));
    }
    let Some(property) = result.run.violation.as_ref().map(|found| found.property) else { return Ok(()) };
    let is_unknown_custom_property = property.custom_name().is_some() && system.when(property).is_none();
    if is_unknown_custom_property {
        return Err(other_program(dir, result, format!("violates the property {property}")));
    }
    Ok(())
}

/// Whether the saved scenario starts some nodes on an old version of the system.
fn has_old_nodes(scenario: &Path) -> bool {
    let json = read_bounded(scenario)
        .ok()
        .and_then(|bytes| serde_json::from_slice::<serde_json::Value>(&bytes).ok());
    json.is_some_and(|json| json["old_nodes"].is_array())
}

fn other_program(dir: &Path, result: &ResultRecord, what: String) -> ArtifactError {
    let program = match result.program.as_str() {
        "" => format!("a test, with SEAWORTHY_SEED={}", result.run.seed),
        program => printable(program, usize::MAX),
    };
    ArtifactError::OtherProgram { path: dir.to_owned(), what, program }
}

/// The field that is read first, since it determines the meaning of all others.
#[derive(serde::Deserialize)]
struct Schema {
    schema_version: u64,
}

/// The evidence in `result.json`. Releases up to 0.1.4 did not save any.
#[derive(serde::Deserialize)]
struct StoredEvidence {
    evidence: Option<Evidence>,
}

/// Reads a whole file, unless it is larger than [`RESULT_MAX`].
fn read_bounded(path: &Path) -> Result<Vec<u8>, ArtifactError> {
    let mut bytes = Vec::new();
    let file = File::open(path).map_err(at(path))?;
    file.take(RESULT_MAX + 1).read_to_end(&mut bytes).map_err(at(path))?;
    if bytes.len() as u64 > RESULT_MAX {
        return Err(ArtifactError::TooBig { path: path.to_owned(), limit: RESULT_MAX });
    }
    Ok(bytes)
}

impl Artifact {
    /// The structured facts behind the saved failure.
    pub fn evidence(&self) -> &Evidence {
        self.result.run.evidence()
    }

    /// Whether another version of the simulator saved it, in which the same seed may produce a different run.
    pub fn is_of_another_version(&self) -> bool {
        self.result.version != VERSION
    }

    /// A warning if another version made the run, so that a comparison may be misleading.
    pub fn warning(&self) -> Option<String> {
        let version = printable(&self.result.version, usize::MAX);
        self.is_of_another_version().then(|| {
            format!(
                "this run was saved by seaworthy {version}; in seaworthy {VERSION} the same seed may produce a different run"
            )
        })
    }

    /// The records of the trace, as a stream; `None` if the file was deleted.
    pub fn trace(&self) -> Result<Option<JsonLines<TraceRecord>>, ArtifactError> {
        let path = self.dir.join(TRACE);
        if path.exists() { JsonLines::compressed(&path).map(Some) } else { Ok(None) }
    }

    /// The records of the history, as a stream.
    pub fn history(&self) -> Result<JsonLines<HistoryRecord>, ArtifactError> {
        JsonLines::plain(&self.dir.join(HISTORY))
    }
}
