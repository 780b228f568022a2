//! Recognizes the kinds of files that the commands take.

use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_history::formats::decode_text;
use seaworthy_search::output::artifact::RESULT;
use seaworthy_search::scenarios::SystemDescription;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// How much of a file is read in order to recognize it.
const BYTES_MAX: u64 = 1 << 20;

/// A system file has a line that begins with one of these keys. TOML scenarios and other tools' settings don't.
const SYSTEM_KEYS: [&str; 5] = ["start", "image", "[[roles]]", "cluster_sizes", "workloads"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    SystemFile,
    ComposeFile,
    Scenario,
    History,
    Pack,
    /// The only kind that is a folder.
    SavedFailure,
    /// A program, with the shell command that starts it.
    Program(String),
}

impl FileKind {
    /// `None` if `argument` names nothing of a known kind.
    pub(super) fn of(argument: &str, system: &SystemDescription) -> Option<Self> {
        if Path::new(argument).join(RESULT).is_file() {
            return Some(Self::SavedFailure);
        }
        let path = Path::new(argument);
        if !path.is_file() {
            return None;
        }
        let mut bytes = Vec::new();
        File::open(path).ok()?.take(BYTES_MAX).read_to_end(&mut bytes).ok()?;
        let text = decode_text(&bytes).unwrap_or_default();
        let has_line = |start| text.lines().any(|line| line.trim_start().starts_with(start));
        let run_by = |interpreter| Some(Self::Program(format!("{interpreter} {}", shell_quoted(argument))));
        let looks_runnable =
            bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF") || argument.ends_with(".sh");
        let is_program = looks_runnable && is_executable(path);
        match path.extension().unwrap_or_default().to_ascii_lowercase().to_str()? {
            "toml" => SYSTEM_KEYS.into_iter().any(has_line).then_some(Self::SystemFile),
            "yaml" | "yml" => has_line("services:").then_some(Self::ComposeFile),
            "json" => system.load(path).is_ok().then_some(Self::Scenario),
            "csv" | "tsv" | "edn" | "jsonl" | "ndjson" => Some(Self::History),
            "pack" => Some(Self::Pack),
            _ if is_program && argument.contains('/') => Some(Self::Program(shell_quoted(argument))),
            _ if is_program => Some(Self::Program(shell_quoted(&format!("./{argument}")))),
            "py" => run_by("python3"),
            "js" | "mjs" | "cjs" | "ts" => run_by("node"),
            "jar" => run_by("java -jar"),
            "sh" => run_by("sh"),
            _ => None,
        }
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::SystemFile => "a system file",
            Self::ComposeFile => "a compose file",
            Self::Scenario => "a scenario",
            Self::History => "a history",
            Self::Pack => "a pack",
            Self::SavedFailure => "a saved failure",
            Self::Program(_) => "a program",
        }
    }

    /// The arguments that would pass a file of this kind to the right command.
    pub(super) fn words<'a>(&'a self, file: &'a str) -> Vec<&'a str> {
        match self {
            Self::SystemFile => vec!["--system", file],
            Self::ComposeFile => vec!["new", "--compose", file],
            Self::Scenario => vec!["run", file],
            Self::History => vec!["check", file],
            Self::Pack | Self::SavedFailure => vec!["replay", file],
            Self::Program(command) => vec!["--system", command],
        }
    }
}

#[cfg(unix)]
fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    path.metadata().is_ok_and(|file| file.permissions().mode() & 0o111 != 0)
}

#[cfg(not(unix))]
fn is_executable(_: &Path) -> bool {
    false
}
