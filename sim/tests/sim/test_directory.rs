//! A temporary folder in which a test runs the program.

use crate::program::{self, CommandResult};
use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// A temporary folder with two scenarios: `calm.json` holds, `failing.json` misses its expectation.
pub(crate) struct TestDirectory {
    pub(crate) dir: tempfile::TempDir,
}

impl TestDirectory {
    pub(crate) fn new() -> Self {
        let directory = Self { dir: tempfile::tempdir().unwrap() };
        directory.scenario("calm", r#"{"elections_at_least": 1}"#);
        directory.scenario("failing", r#"{"elections_at_least": 1000000}"#);
        directory
    }

    /// Writes a scenario with a short run of three nodes and two clients, and this expectation at its end.
    pub(crate) fn scenario(&self, name: &str, expectation: &str) {
        let text = format!(
            r#"{{
                "name": "{name}",
                "claim": "Three nodes elect a leader, and the expectation holds at the end.",
                "duration": "1s",
                "workload": {{ "clients": 2 }},
                "timeline": [{{ "at": "400ms", "do": {{ "crash": ["leader"] }} }}],
                "expect": [{{ "that": {expectation} }}]
            }}"#
        );
        fs::write(self.path(&format!("{name}.json")), text).unwrap();
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub(crate) fn command(&self, arguments: &str) -> Command {
        let mut command = program::seaworthy(&self.dir);
        command.args(arguments.split(' '));
        command
    }

    pub(crate) fn run(&self, arguments: &str) -> CommandResult {
        CommandResult::of(&mut self.command(arguments))
    }

    /// Runs a line of bash, in which `seaworthy` is the program. The test needs `require!(bash)`.
    pub(crate) fn shell(&self, line: &str) -> CommandResult {
        CommandResult::of(&mut program::shell(&self.dir, line))
    }

    /// The only artifact below `seaworthy.out`.
    pub(crate) fn artifact(&self) -> PathBuf {
        let mut entries = fs::read_dir(self.path("seaworthy.out")).unwrap();
        let entry = entries.next().expect("a failing run was saved").unwrap();
        assert!(entries.next().is_none(), "only one failing run was saved");
        format!("seaworthy.out/{}", entry.file_name().display()).into()
    }

    /// Replaces a text in one file of the artifact.
    pub(crate) fn edit_artifact(&self, file: &str, from: &str, to: &str) {
        self.replace(&format!("{}/{file}", self.artifact().display()), from, to);
    }

    /// Replaces a text in a file, which must contain it.
    pub(crate) fn replace(&self, file: &str, from: &str, to: &str) {
        let path = self.path(file);
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.contains(from), "{file} has no {from}:\n{text}");
        fs::write(&path, text.replace(from, to)).unwrap();
    }

    pub(crate) fn replay(&self) -> CommandResult {
        self.run(&format!("replay {}", self.artifact().display()))
    }
}

pub(crate) fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error} in {text}"))
}

pub(crate) fn keys(value: &Value) -> Vec<&str> {
    value.as_object().unwrap().keys().map(String::as_str).collect()
}
