//! Connects code coverage to the hosts of a system file. It tells them to run the programs' marked copies, which report
//! each block of code that they reach, and asks a host to describe those blocks.

use super::Pool;
use seaworthy_wire::blocks::{DescribeCode, ProgramCode};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

pub(super) struct HostObserver {
    pool: Arc<Pool>,
    folder: Mutex<Option<PathBuf>>,
    dependencies: Vec<String>,
}

impl HostObserver {
    pub(super) fn new(pool: &Arc<Pool>, dependencies: Vec<String>) -> Self {
        Self { pool: Arc::clone(pool), folder: Mutex::default(), dependencies }
    }

    /// The folder of the marked copies, if they are in use.
    pub(super) fn folder(&self) -> Option<PathBuf> {
        self.folder.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Makes the sweep's later runs use the marked copies in `folder`, or the original programs if it is `None`.
    pub(super) fn use_copies_in(&self, folder: Option<&Path>) {
        *self.folder.lock().unwrap_or_else(PoisonError::into_inner) = folder.map(Path::to_owned);
    }

    /// Whether runs are using the marked copies. The system stops using them on its own if their breakpoints make a run fail.
    pub(super) fn uses_copies(&self) -> bool {
        self.folder().is_some()
    }

    /// The system file's `covered_dependencies`.
    pub(super) fn dependencies(&self) -> &[String] {
        &self.dependencies
    }

    /// Asks a host for the blocks of one program. The error says why the program cannot be described.
    pub(super) fn describe(&self, request: &DescribeCode) -> Result<ProgramCode, String> {
        let mut input = serde_json::to_value(request).map_err(|error| error.to_string())?;
        input["type"] = json!("describe_code");
        let output =
            self.pool.start_child().and_then(|mut child| child.exchange_outside_steps(&input.to_string()));
        let output = output.map_err(|violation| violation.detail)?;
        if let Some(error) = serde_json::from_str::<Value>(&output).unwrap_or_default()["error"].as_str() {
            return Err(error.to_owned());
        }
        let bytes = std::fs::read(&request.result).map_err(|error| error.to_string())?;
        serde_json::from_slice(&bytes).map_err(|error| error.to_string())
    }
}
