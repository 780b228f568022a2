//! Reads single lines of a stack, in the ways that several languages have in common.

use crate::log_template::SOURCE_EXTENSIONS;

/// Parts of the paths of third-party packages.
const PACKAGE_FOLDERS: [&str; 6] =
    ["-packages/", "/node_modules/", "/pkg/mod/", "/vendor/", "/registry/src/", "/git/checkouts/"];

/// Functions that panic for their callers, in lower case.
const ASSERTIONS: &str = "panic panicf panicln fatal fatalf fail assert assertf _assert assert_that asserttrue must check \
    checkstate checkargument require ensure invariant";

pub fn is_in_package(frame: &str) -> bool {
    PACKAGE_FOLDERS.iter().any(|folder| frame.contains(folder))
}

/// Whether the line is a frame in the form that the JVM, JavaScript and our SDKs use.
pub(super) fn is_at_frame(line: &str) -> bool {
    line.trim_start().starts_with("at ")
}

/// Whether a cause begins on this line, as the JVM, `anyhow` or our SDKs print it.
pub(super) fn is_cause(line: &str) -> bool {
    const CAUSED_BY: &str = "caused by";
    line.trim_start().get(..CAUSED_BY.len()).is_some_and(|start| start.eq_ignore_ascii_case(CAUSED_BY))
}

pub(super) fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

pub(super) fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches([' ', '\t']).len()
}

/// Whether a function with this name panics for its caller.
pub fn is_assertion(function: &str) -> bool {
    ASSERTIONS.split(' ').any(|name| name.eq_ignore_ascii_case(function))
}

/// The last part of the name of the function in a line of a stack.
pub fn function_in(frame: &str) -> Option<&str> {
    let frame = frame.split(": ").next()?;
    let call = frame.rsplit_once(" in ").map(|(_, call)| call).or_else(|| Some(frame.rsplit_once('(')?.0))?;
    // A sanitizer puts the place after the function.
    call.split_whitespace().rfind(|word| place_in(word).is_none())?.rsplit('.').next()
}

/// The first `FILE:LINE` in a line. An absolute path loses its folders, which differ between machines.
pub fn place_in(line: &str) -> Option<String> {
    let line = line.replace("\", line ", ":").replace(":line ", ":").replace("file://", "");
    line.split([' ', '\t', '(', ')', '"', ',']).find_map(|word| {
        let parts = Vec::from_iter(word.split(':'));
        parts.array_windows().find_map(|&[path, number]| {
            let number: u32 = number.parse().ok()?;
            let (_, extension) = path.rsplit_once('.')?;
            let file = if path.starts_with('/') { path.rsplit('/').next()? } else { path };
            SOURCE_EXTENSIONS.split(' ').any(|known| known == extension).then(|| format!("{file}:{number}"))
        })
    })
}
