//! Lets a `cargo test` sweep run the Linux programs that a system file describes.

use super::assertions::print_now;
use super::{Runs, Sweep};
use crate::frontend::system::System;
use seaworthy_core::Raft;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_search::simulator::Simulator;
use seaworthy_server_search::process::system_file::{FILE_TIMEOUT, SystemFile};
use std::path::Path;

/// A [`Sweep`] of the programs in a system file. It requires the `seaworthy` executable, which must be on the `PATH` or
/// named by the `SEAWORTHY` environment variable.
#[must_use = "a sweep only runs when `assert_holds` is called"]
pub struct SystemFileSweep {
    runs: Runs,
    path: String,
    old_path: Option<String>,
}

impl Sweep<Raft> {
    /// Runs the Linux programs described by a system file, instead of a system written in Rust. See `docs/programs.md`
    /// for a guide.
    ///
    /// ```no_run
    /// seaworthy_sim::Sweep::generator("servers").seeds(0..20).system_file("redis.toml").assert_holds();
    /// ```
    ///
    /// # Panics
    /// Panics if you have added or disabled properties on this sweep. Declare those in the system file instead.
    #[track_caller]
    pub fn system_file(self, path: impl AsRef<Path>) -> SystemFileSweep {
        let System { specification, switches } = self.system;
        assert!(
            specification.properties().is_empty() && switches == Default::default(),
            "a system file declares its own `properties` and its own `unchecked` list"
        );
        SystemFileSweep {
            runs: self.runs,
            path: path.as_ref().to_string_lossy().into_owned(),
            old_path: None,
        }
    }
}

impl SystemFileSweep {
    /// Tests upgrades from an older version, which is described by the system file at `path`.
    pub fn upgrade_from(self, path: impl AsRef<Path>) -> Self {
        Self { old_path: Some(path.as_ref().to_string_lossy().into_owned()), ..self }
    }

    /// Runs every seed, and fails the test if any run fails.
    ///
    /// # Panics
    /// Panics in the same cases as [`Sweep::assert_holds`], or if the system file is invalid.
    #[track_caller]
    pub fn assert_holds(self) {
        let simulator = self.simulator();
        self.runs.assert_holds(&simulator);
    }

    /// Runs seeds until one violates `property`, and returns the violation.
    ///
    /// # Panics
    /// Panics in the same cases as [`Sweep::assert_violates`], or if the system file is invalid.
    #[track_caller]
    pub fn assert_violates(self, property: Property) -> FoundViolation {
        let simulator = self.simulator();
        self.runs.assert_violates(&simulator, property)
    }

    #[track_caller]
    fn simulator(&self) -> Simulator {
        match self.start() {
            Ok(simulator) => simulator,
            Err(error) => panic!("{}", safe_text(&error.to_string())),
        }
    }

    fn start(&self) -> Result<Simulator, Box<dyn std::error::Error>> {
        let timeout = match std::env::var("SEAWORTHY_SYSTEM_TIMEOUT") {
            Ok(text) => {
                text.parse::<Span>().map_err(|error| format!("SEAWORTHY_SYSTEM_TIMEOUT: {error}"))?.into()
            }
            Err(_) => FILE_TIMEOUT,
        };
        let start = |path: &String| {
            let started =
                SystemFile { path: path.clone(), timeout, traces_calls: false, packed: None }.start();
            started.inspect(|system| system.warnings.iter().for_each(|all| print_now(&all.to_string())))
        };
        let new = start(&self.path)?;
        Ok(match &self.old_path {
            Some(old) => new.upgrade_from(start(old)?)?.simulator(),
            None => new.simulator(),
        })
    }
}
