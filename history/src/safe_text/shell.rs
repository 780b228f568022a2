//! The syntax of the commands that reports suggest, which depends on the user's shell.

use super::{is_unprintable, safe_text};
use std::fmt::Write;

/// The kind of shell that will read a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Shell {
    /// `sh` and its relatives.
    Posix,
    /// Both cmd and PowerShell, because a program cannot tell which of them its user will paste a command into.
    ///
    /// A few words have no spelling that both understand, such as those with a backtick or a leading `$`. They are written
    /// for cmd.
    Windows,
}

impl Shell {
    /// The shell of the system that this program was built for.
    pub const NATIVE: Self = if cfg!(windows) { Self::Windows } else { Self::Posix };

    /// Quotes `text`, if necessary, so that the shell reads it as one argument.
    pub fn word(self, text: &str) -> String {
        match self {
            Self::Posix => posix_word(text),
            Self::Windows => windows_word(text),
        }
    }

    /// The single argument `name=value`.
    pub fn pair(self, name: &str, value: &str) -> String {
        match self {
            Self::Posix => format!("{}={}", posix_word(name), posix_word(value)),
            // PowerShell would end the argument at the closing quote of the name.
            Self::Windows => windows_word(&format!("{name}={value}")),
        }
    }

    /// A path as an argument, which must not look like an option.
    pub fn path(self, path: &str) -> String {
        let path = self.portable_path(path);
        self.word(&if path.starts_with('-') && path != "-" { format!("./{path}") } else { path })
    }

    /// A path with forward slashes, which every system accepts. Use it for paths that end up in source code or in a saved file.
    pub fn portable_path(self, path: &str) -> String {
        match self {
            // Windows takes a path with this prefix literally.
            Self::Windows if !path.starts_with(r"\\?\") => path.replace('\\', "/"),
            Self::Windows | Self::Posix => path.to_owned(),
        }
    }

    /// The path of a program as the first word of a command.
    pub fn program(self, path: &str) -> String {
        match self {
            Self::Posix => posix_word(path),
            Self::Windows => {
                // cmd would take a slash for an option, and PowerShell would take a leading quote for a string to print.
                let path = path.replace('/', r"\");
                let folder = if path.starts_with(is_plain_on_windows) { "" } else { r".\" };
                quoted_in_parts(&format!("{folder}{path}"))
            }
        }
    }

    /// Sets an environment variable for `command` only. The value and the command must not need quotes.
    pub fn with_variable(self, name: &str, value: &str, command: &str) -> String {
        match self {
            Self::Posix => format!("{name}={value} {command}"),
            // A space before `&&` would become part of the value.
            Self::Windows => format!("cmd /c \"set {name}={value}&& {command}\""),
        }
    }

    /// The command that enters `folder`.
    pub fn change_folder(self, folder: &str) -> String {
        match self {
            Self::Posix => format!("cd {}", self.path(folder)),
            Self::Windows => {
                // In cmd, `cd` does not switch to another drive.
                let command = if folder.contains(':') { "pushd" } else { "cd" };
                let prefix = if folder.starts_with('-') { r".\" } else { "" };
                format!("{command} {}", windows_word(&format!("{prefix}{}", folder.replace('/', r"\"))))
            }
        }
    }

    /// Commands to run one after another. Windows PowerShell lacks `&&`, so there each command is on its own line.
    pub fn sequence(self, commands: &[&str]) -> String {
        match self {
            Self::Posix => commands.join(" && "),
            Self::Windows => commands.join("\n"),
        }
    }
}

fn posix_word(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./@:+=,".contains(c);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    if let Ok(quoted) = shlex::try_quote(text)
        && !text.contains(is_unprintable)
        && safe_text(&quoted) == quoted
    {
        return quoted.into_owned();
    }
    // We use `printf` because not every shell has `$'…'`. Command substitution drops trailing line breaks, so
    // they are added after it.
    let (start, line_breaks) = text.split_at(text.trim_end_matches('\n').len());
    let mut format = String::new();
    for byte in start.bytes() {
        match char::from(byte) {
            '-' if format.is_empty() => format.push_str(r"\055"),
            character if is_plain(character) => format.push(character),
            _ => write!(format, "\\{byte:03o}").expect("a string takes any text"),
        }
    }
    let end = if line_breaks.is_empty() { String::new() } else { format!("'{line_breaks}'") };
    format!("\"$(printf '{format}')\"{end}")
}

/// PowerShell gives `,` and `@` a meaning, so they are not plain here.
fn is_plain_on_windows(character: char) -> bool {
    character.is_alphanumeric() || r"-_./\:+=".contains(character)
}

fn windows_word(text: &str) -> String {
    // Neither shell can express a line break, and it must not pass for the start of another line of the report.
    let text = safe_text(text).replace('\n', r"\n");
    // PowerShell splits `-a.b` and `-a:b` in two.
    let is_split = text.starts_with('-') && !text.starts_with("--") && text.contains(['.', ':']);
    if !text.is_empty() && text.chars().all(is_plain_on_windows) && !is_split {
        return text;
    }
    // Inside quotes, PowerShell still expands `$name`, and cmd `%name%`. A quote before the name prevents both.
    if text.contains(['$', '%']) && text.starts_with(is_plain_on_windows) && !text.contains('"') {
        let parts = quoted_in_parts(&text);
        if !parts.contains("\\\"") {
            return parts;
        }
    }
    quoted_as_whole(&text)
}

/// Follows the rules by which a Windows program splits its command line: backslashes are special only before a quote.
fn quoted_as_whole(text: &str) -> String {
    let parts = text.split('"').map(|part| {
        let backslashes = &part[part.trim_end_matches('\\').len()..];
        format!("\"{part}{backslashes}\"")
    });
    parts.collect()
}

/// Quotes only the characters that need it, as in `C:\Program" "Files`.
fn quoted_in_parts(text: &str) -> String {
    let mut word = String::new();
    let mut is_in_quotes = false;
    for character in text.chars() {
        let needs_quotes = !is_plain_on_windows(character);
        if needs_quotes != is_in_quotes {
            word.push('"');
            is_in_quotes = needs_quotes;
        }
        word.push(character);
    }
    if is_in_quotes {
        word.push('"');
    }
    word
}
