//! The programs that a sweep of a system file has tested.

use super::{Batch, Summary, TestedFile, catch_panic};
use crate::engine::world::Options;
use crate::output::artifact::hash_of_input;
use crate::simulator::RunRequest;
use crate::simulator::Simulator;
use std::fs;
use std::path::Path;

/// By then, the nodes and their clients have usually started.
const STEPS: u64 = 3_000;

impl Summary {
    pub(crate) fn note_tested_files(&mut self, simulator: &Simulator, batches: &[Batch]) {
        if let Some(checks) = &mut self.checks {
            checks.files.extend(
                files_read_at_start(simulator, batches).iter().filter_map(|path| TestedFile::at(path)),
            );
        }
    }
}

/// The real files and folders that a system file's programs read. Only a recorded run reports them, so this repeats the beginning of one.
pub(crate) fn files_read_at_start(simulator: &Simulator, batches: &[Batch]) -> Vec<String> {
    if !simulator.system().declaration.has_machine() {
        return Vec::new();
    }
    let firsts = batches
        .iter()
        .filter(|batch| !batch.seeds.is_empty())
        .map(|batch| (batch.source.scenario(batch.seeds.at(0)), batch.seeds.at(0)));
    let with_most =
        firsts.min_by_key(|(scenario, _)| (!scenario.has_old_version(), scenario.workload.is_none()));
    let Some((scenario, seed)) = with_most else { return Vec::new() };
    let options = Options { max_steps: STEPS, ..Options::default() };
    let request = || RunRequest::new(&scenario, seed).with_options(options).recorded_in_any_process();
    let recorded = catch_panic(|| simulator.execute(request()));
    recorded.iter().flat_map(|(_, recording)| &recording.inputs).cloned().collect()
}

impl TestedFile {
    /// A file that a run has read; `None` unless it is executable or below the current folder.
    fn at(path: &str) -> Option<Self> {
        let path = Path::new(path);
        let metadata = path.metadata().ok().filter(fs::Metadata::is_file)?;
        #[cfg(unix)]
        let is_executable = std::os::unix::fs::MetadataExt::mode(&metadata) & 0o111 != 0;
        #[cfg(not(unix))]
        let is_executable = false;
        let shown = match path.strip_prefix(fs::canonicalize(".").ok()?) {
            Ok(relative) => format!("./{}", relative.display()),
            Err(_) => is_executable.then(|| path.display().to_string())?,
        };
        Some(Self { path: shown, bytes: metadata.len(), hash: hash_of_input(path).ok()? })
    }
}
