//! A temporary folder in which a test runs the program.

use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A temporary folder with two scenarios: `calm.json` holds, `failing.json` misses its expectation.
pub(crate) struct TestDirectory {
    pub(crate) dir: tempfile::TempDir,
}

/// Exit code and output of a command.
pub(crate) struct CommandResult {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl CommandResult {
    pub(crate) fn of(command: &mut Command) -> Self {
        let output = command.output().unwrap();
        Self {
            code: output.status.code().unwrap(),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// Checks the exit code, and that one of the outputs contains `part`.
    #[track_caller]
    pub(crate) fn expect(self, code: i32, part: &str) -> Self {
        let text = format!("{}{}", self.stderr, self.stdout);
        assert_eq!(self.code, code, "{text}");
        assert!(text.contains(part), "no {part:?} in: {text}");
        self
    }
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
        let mut command = Command::new(env!("CARGO_BIN_EXE_seaworthy"));
        command.current_dir(self.dir.path()).args(arguments.split(' ')).env("NO_COLOR", "1");
        for name in ["SEAWORTHY_SEED", "SEAWORTHY_JOBS", "SEAWORTHY_OUT", "CLICOLOR_FORCE"] {
            command.env_remove(name);
        }
        command
    }

    pub(crate) fn run(&self, arguments: &str) -> CommandResult {
        CommandResult::of(&mut self.command(arguments))
    }

    /// Runs a line of bash, in which `seaworthy` is the program.
    #[cfg(unix)]
    pub(crate) fn shell(&self, line: &str) -> CommandResult {
        let folder = Path::new(env!("CARGO_BIN_EXE_seaworthy")).parent().unwrap();
        let path = format!("{}:{}", folder.display(), std::env::var_os("PATH").unwrap().display());
        let mut bash = Command::new("bash");
        CommandResult::of(bash.env_clear().env("PATH", path).current_dir(&self.dir).args(["-c", line]))
    }

    /// The only artifact below `seaworthy.out`.
    pub(crate) fn artifact(&self) -> PathBuf {
        let mut entries = fs::read_dir(self.path("seaworthy.out")).unwrap();
        let entry = entries.next().expect("a failing run was saved").unwrap();
        assert!(entries.next().is_none(), "only one failing run was saved");
        Path::new("seaworthy.out").join(entry.file_name())
    }

    /// Replaces a text in one file of the artifact.
    pub(crate) fn edit_artifact(&self, file: &str, from: &str, to: &str) {
        let path = self.dir.path().join(self.artifact()).join(file);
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
