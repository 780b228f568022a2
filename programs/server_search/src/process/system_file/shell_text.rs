//! Analyzes a shell command without running it, to find the variables that it needs and the files that it names.

use std::collections::BTreeSet;
use std::io::Read;
use std::path::{Path, PathBuf};

/// The most files that are read for one command, and the most bytes of each.
const FILES_MAX: usize = 50;
const BYTES_MAX: u64 = 8 << 20;

/// A file in the folder of the system file, or below it.
pub(super) struct NamedFile {
    /// The file's path, relative to the system file's folder.
    pub(super) path: PathBuf,
    pub(super) text: String,
}

impl NamedFile {
    pub(super) fn is_shell_script(&self) -> bool {
        let interpreter = self.text.strip_prefix("#!").and_then(|rest| rest.lines().next());
        match interpreter {
            Some(line) => words(line).any(|word| ["sh", "bash", "dash", "ksh", "zsh"].contains(&word)),
            None => self.path.extension().is_some_and(|ending| ending == "sh" || ending == "bash"),
        }
    }
}

/// The variables that the shell expands in this command, and to which the command gives neither a value nor a default.
pub(super) fn needed_variables(script: &str) -> BTreeSet<&str> {
    // Code from elsewhere may set any variable.
    if script.split(is_separator).any(|word| [".", "source", "eval"].contains(&word)) {
        return BTreeSet::new();
    }
    let is_expanded_at = |start: usize| script[..start].ends_with('$') || script[..start].ends_with("${");
    // A name may be set if it appears without `$`, or has a default as in `${NAME:-x}`.
    let may_be_set = |name: &str| {
        let is_word = |start: &usize| {
            !script[..*start].ends_with(is_name_character) && name_at(&script[*start..]) == name
        };
        script.match_indices(name).map(|(start, _)| start).filter(is_word).any(|start| {
            let has_default =
                script[..start].ends_with("${") && script[start + name.len()..].starts_with([':', '=']);
            has_default || !is_expanded_at(start)
        })
    };
    expanded_variables(script).into_iter().filter(|name| !may_be_set(name)).collect()
}

/// The variables expanded as `$NAME` or `${NAME}`, outside single quotes and comments. The search stops where other
/// quoting rules take over.
fn expanded_variables(script: &str) -> Vec<&str> {
    let mut names = Vec::new();
    let mut rest = script;
    let mut is_quoted = false;
    // For each open parenthesis, whether it stands between double quotes.
    let mut outer = Vec::new();
    let mut previous = ' ';
    while let Some(next) = rest.chars().next() {
        rest = &rest[next.len_utf8()..];
        let after = |end: char| rest.split_once(end).map_or("", |(_, after)| after);
        match next {
            '`' => break,
            '<' if !is_quoted && rest.starts_with('<') => break,
            '\\' => rest = &rest[rest.chars().next().map_or(0, char::len_utf8)..],
            '\'' if !is_quoted => rest = after('\''),
            '#' if !is_quoted && previous.is_whitespace() => rest = after('\n'),
            '"' => is_quoted = !is_quoted,
            '(' if !is_quoted || previous == '$' => {
                outer.push(is_quoted);
                is_quoted = false;
            }
            ')' if !is_quoted => is_quoted = outer.pop().unwrap_or(false),
            '$' if previous == '$' => {}
            '$' => names.push(match rest.strip_prefix('{') {
                Some(inner) if inner[name_at(inner).len()..].starts_with('}') => name_at(inner),
                _ => name_at(rest),
            }),
            _ => {}
        }
        let has_skipped_comment = next == '#' && !is_quoted && previous.is_whitespace();
        previous = if has_skipped_comment { '\n' } else { next };
    }
    names.retain(|name| name.starts_with(|first: char| !first.is_ascii_digit()));
    names
}

/// The files that a command names by a relative path or below `$PWD`, and those that its scripts name in turn.
pub(super) fn named_files(script: &str, folder: &Path) -> Vec<NamedFile> {
    let mut files = Vec::new();
    add_files(script, folder, &mut files);
    files
}

fn add_files(script: &str, folder: &Path, files: &mut Vec<NamedFile>) {
    for word in script.split(|next| is_separator(next) || next == '=') {
        let word =
            ["$PWD/", "${PWD}/", "./"].iter().find_map(|start| word.strip_prefix(start)).unwrap_or(word);
        let path = PathBuf::from(word);
        if path.is_absolute() || FILES_MAX <= files.len() || files.iter().any(|file| file.path == path) {
            continue;
        }
        let Some(text) = read_start(&folder.join(&path)) else { continue };
        let file = NamedFile { path, text };
        let inner = file.is_shell_script().then(|| file.text.clone());
        files.push(file);
        add_files(&inner.unwrap_or_default(), folder, files);
    }
}

fn read_start(path: &Path) -> Option<String> {
    let mut bytes = Vec::new();
    if !path.is_file() {
        return None;
    }
    let file = std::fs::File::open(path).ok()?;
    file.take(BYTES_MAX).read_to_end(&mut bytes).ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

/// The parts of a text that could be names of variables.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|next| !is_name_character(next))
}

fn name_at(text: &str) -> &str {
    words(text).next().unwrap_or_default()
}

fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

fn is_separator(character: char) -> bool {
    character.is_whitespace() || "\"'`;|&()<>".contains(character)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_is_needed_if_the_shell_expands_it_and_the_command_does_not_set_it() {
        for (script, needed) in [
            (r#"put $A "${B}x" "it's $C" é$D:1"#, "A B C D"),
            ("put '$A' \\$B \"\\$C\" $1 $$ $? ${#} # $D\n$E a#$F", "E F"),
            (r#"put "$(awk '{print $NF}' $A) $B" "(it's) $C""#, "A B C"),
            ("A=1; read B; for C in 1; do put $A $B $C $AB; done", "AB"),
            ("put ${A:-1} ${B-} ${C#x}; : ${D:=1}; put $D", ""),
            (". ./settings; put $A", ""),
            ("put $A <<'END'\n$B\nEND", "A"),
        ] {
            assert_eq!(Vec::from_iter(needed_variables(script)).join(" "), needed, "{script}");
        }
    }
}
