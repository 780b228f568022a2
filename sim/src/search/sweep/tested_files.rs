//! The programs that a sweep of a system file has tested.

use super::{Batch, Summary, TestedFile, catch_panic};
use crate::engine::trace::RecordingExt;
use crate::engine::world::Options;
use crate::output::artifact::hash_of_input;
use crate::simulator::RunRequest;
use crate::simulator::Simulator;
use std::fs;
use std::path::Path;

/// By then, the nodes and their clients have usually started.
const STEPS: u64 = 3_000;

impl Summary {
    /// Only a recorded run says which files it reads, so this repeats the beginning of one.
    pub(crate) fn note_tested_files(&mut self, simulator: &Simulator, batches: &[Batch]) {
        let Some(checks) = self.checks.as_mut().filter(|_| simulator.system().declaration.has_machine())
        else {
            return;
        };
        let firsts = batches
            .iter()
            .filter(|batch| !batch.seeds.is_empty())
            .map(|batch| (batch.source.scenario(batch.seeds.at(0)), batch.seeds.at(0)));
        let with_most =
            firsts.min_by_key(|(scenario, _)| (!scenario.has_old_version(), scenario.workload.is_none()));
        let Some((scenario, seed)) = with_most else { return };
        let options = Options { max_steps: STEPS, ..Options::default() };
        if let Ok((_, recording)) = catch_panic(|| {
            simulator
                .execute(RunRequest::new(&scenario, seed).with_options(options).recorded_in_any_process())
        }) {
            checks.files.extend(recording.internal().inputs.iter().filter_map(|path| TestedFile::at(path)));
        }
    }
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
