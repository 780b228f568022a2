//! Finds in a stack what tells two failures at one place apart, and outlasts edits of other lines.

use crate::base::log_template::is_among;
use crate::base::short_text::printable;
use crate::engine::panic_signature::{is_own, signature_of};
use crate::engine::printed::stack::{place_in, place_in_stack};

/// The most characters of one part.
const LENGTH_MAX: usize = 200;

/// Parts of the paths of packages that others have written.
const PACKAGE_FOLDERS: [&str; 6] =
    ["-packages/", "/node_modules/", "/pkg/mod/", "/vendor/", "/registry/src/", "/git/checkouts/"];

/// A message with one of these variables passes on any error.
const NAMES_OF_ERRORS: &str = "e ex exc err error errors msg message reason cause why what problem detail details text op kind status code";

/// Each part has ` | ` before it. It is empty if the stack has none.
pub(super) fn failing_code(stack: &[&str]) -> String {
    let callers = functions_of_rust(stack)
        .unwrap_or_else(|| callers(stack))
        .into_iter()
        .map(|function| format!("from {function}"));
    let parts = line_of_python(stack).map(str::to_owned).into_iter().chain(callers);
    parts.map(|part| format!(" | {}", printable(part.trim(), LENGTH_MAX))).collect()
}

/// Whether a line of Python raises an exception with a text of its own. The message then only adds values to it.
pub(super) fn has_message(code: &str) -> bool {
    let statement = code.trim_start_matches([' ', '|']);
    let has_text = statement.starts_with("raise ") && statement.contains(['"', '\''])
        || statement.starts_with("assert ")
            && [", \"", ", f\"", ", '", ", f'"].iter().any(|it| statement.contains(it));
    has_text && !statement.split(|c: char| !c.is_alphabetic()).any(|word| is_among(word, NAMES_OF_ERRORS))
}

/// The innermost line of the program's own code in a traceback, such as one of several `assert`.
fn line_of_python<'a>(stack: &[&'a str]) -> Option<&'a str> {
    let is_frame = |line: &&str| line.trim_start().starts_with("File \"");
    let own = stack
        .iter()
        .rposition(|line| is_frame(line) && !is_of_package(line) && !line.contains("/lib/python3"));
    stack
        .get(own.or_else(|| stack.iter().rposition(is_frame))? + 1)
        .copied()
        .filter(|line| line.starts_with("    "))
}

/// The first caller of the innermost function that is in no package, because two bugs may fail in the same helper. In Java, no path
/// shows what is a package, so the first caller from another organization counts too.
fn callers(stack: &[&str]) -> Vec<String> {
    let Some(innermost) = place_in_stack(stack) else { return Vec::new() };
    let is_innermost = |line: &str| place_in(line).as_ref() == Some(&innermost);
    let first_without = |is_left_out: &dyn Fn(&str) -> bool| {
        let rest = Vec::from_iter(stack.iter().copied().filter(|line| !is_left_out(line)));
        let signature = signature_of("", Some(&place_in_stack(&rest)?), stack);
        Some(Vec::from_iter(signature.functions.into_iter().chain(signature.file)).join(" in "))
    };
    let mut callers = Vec::from_iter(first_without(&|line| is_innermost(line) || is_of_package(line)));
    if let Some(own) = stack.iter().find(|line| is_innermost(line)).and_then(|line| organization(line)) {
        callers.extend(first_without(&|line| organization(line) == Some(own)));
    }
    callers.dedup();
    callers
}

/// The two innermost functions of a backtrace of Rust that are in no package. Without debug information, it has no places.
fn functions_of_rust(stack: &[&str]) -> Option<Vec<String>> {
    let start = stack.iter().position(|line| line.trim().eq_ignore_ascii_case("stack backtrace:"))?;
    let functions = (start..stack.len()).filter_map(|at| {
        let (_, function) =
            stack[at].split_once(": ").filter(|(number, _)| number.trim().parse::<u32>().is_ok())?;
        let is_of_others = !is_own(function) || stack.get(at + 1).is_some_and(|place| is_of_package(place));
        (!is_of_others).then(|| function.to_owned())
    });
    Some(functions.take(2).collect())
}

/// `org.postgresql` of a frame of Java.
fn organization(frame: &str) -> Option<&str> {
    let call = frame.trim_start().strip_prefix("at ").filter(|call| call.contains(".java:"))?;
    Some(&call[..call.match_indices('.').nth(1)?.0])
}

fn is_of_package(frame: &str) -> bool {
    PACKAGE_FOLDERS.iter().any(|folder| frame.contains(folder))
}
