//! Starts the program `seaworthy`, in an environment that cannot change what it prints.

use std::env;
use std::path::Path;
use std::process::{Child, Command};

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_seaworthy");

/// The program, to be run in `folder`.
pub(crate) fn seaworthy(folder: impl AsRef<Path>) -> Command {
    isolated(PROGRAM, folder.as_ref())
}

/// A line of bash in which `seaworthy` is the program, to be run in `folder`. Its test needs `require!(bash)`.
pub(crate) fn shell(folder: impl AsRef<Path>, line: &str) -> Command {
    let programs = Path::new(PROGRAM).parent().unwrap();
    let mut bash = isolated("bash", folder.as_ref());
    bash.env("PATH", format!("{}:{}", programs.display(), env::var_os("PATH").unwrap().display()));
    bash.args(["-c", line]);
    bash
}

fn isolated(program: &str, folder: &Path) -> Command {
    const INHERITED: [&str; 8] =
        ["PATH", "HOME", "TMPDIR", "TMP", "TEMP", "LD_LIBRARY_PATH", "LLVM_PROFILE_FILE", "SYSTEMROOT"];
    let mut command = Command::new(program);
    command.current_dir(folder).env_clear();
    command.envs(INHERITED.into_iter().filter_map(|name| Some((name, env::var_os(name)?))));
    // On a busy machine, a system in another process must not count as hanging.
    command.env("SEAWORTHY_SYSTEM_TIMEOUT", "120s").env("COLUMNS", "80");
    command
}

/// What a terminal or a scheduler sends to the program.
#[derive(Clone, Copy)]
pub(crate) enum Signal {
    Hangup,
    Interrupt,
    Terminate,
}

impl Signal {
    #[cfg(unix)]
    pub(crate) fn send(self, child: &Child) {
        use rustix::process::{Pid, Signal, kill_process};
        let signal = match self {
            Self::Hangup => Signal::HUP,
            Self::Interrupt => Signal::INT,
            Self::Terminate => Signal::TERM,
        };
        kill_process(Pid::from_child(child), signal).unwrap();
    }

    #[cfg(not(unix))]
    pub(crate) fn send(self, _: &Child) {
        panic!("a test that sends a signal needs `require!(unix)`");
    }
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

    /// Standard error, followed by standard output.
    pub(crate) fn text(&self) -> String {
        format!("{}{}", self.stderr, self.stdout)
    }

    /// Checks that both outputs together take at most so many `rows` of 100 columns.
    #[track_caller]
    pub(crate) fn fits(self, rows: usize) -> Self {
        let text = self.text();
        let used: usize = text.lines().map(|line| line.chars().count().div_ceil(100).max(1)).sum();
        assert!(used <= rows, "{used} rows:\n{text}");
        self
    }

    /// Checks that the output ends with a cause on one screen, and returns the command that repeats it.
    #[track_caller]
    pub(crate) fn command_after_one_cause(self) -> String {
        let Self { stdout, .. } = self.fits(30);
        let mut last = stdout.lines().rev();
        let command = last.next().and_then(|line| line.strip_prefix("Replay:  ")).expect(&stdout);
        let id = last.next().unwrap_or_default();
        assert!(id.starts_with("Cause:   ") || id.starts_with("Suspect: "), "{stdout}");
        assert_eq!(stdout.matches("Replay:").count(), 1, "{stdout}");
        command.to_owned()
    }

    /// Checks the exit code, and that one of the outputs contains `part`.
    #[track_caller]
    pub(crate) fn expect(self, code: i32, part: &str) -> Self {
        let text = self.text();
        assert_eq!(self.code, code, "{text}");
        assert!(text.contains(part), "no {part:?} in: {text}");
        self
    }
}
