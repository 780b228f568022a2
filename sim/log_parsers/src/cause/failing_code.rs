//! Finds the parts of a stack that distinguish two failures at the same place, and that survive edits to
//! other lines.

use crate::frame::{is_in_package, place_in};
use crate::log_template::is_among;
use crate::panic_signature::{is_own, signature_of};
use crate::stack::place_in_stack;
use crate::{jvm, printable, python, rust};

/// The maximum number of characters in one part.
const LENGTH_MAX: usize = 200;

/// A message that includes one of these variables may be passing on any error.
const NAMES_OF_ERRORS: &str = "e ex exc err error errors msg message reason cause why what problem detail details text op kind status code";

/// Returns the failing statement and its callers, each preceded by ` | `. The result is empty if the stack
/// shows neither.
pub(super) fn failing_code(stack: &[&str]) -> String {
    let callers = functions_of_rust(stack)
        .unwrap_or_else(|| callers(stack))
        .into_iter()
        .map(|function| format!("from {function}"));
    let parts = python::failing_statement(stack).map(str::to_owned).into_iter().chain(callers);
    parts.map(|part| format!(" | {}", printable(part.trim(), LENGTH_MAX))).collect()
}

/// Whether a line of Python raises an exception with a literal text. The printed message then only adds
/// values to that text.
pub(super) fn has_message(code: &str) -> bool {
    let statement = code.trim_start_matches([' ', '|']);
    let raises_text = statement.starts_with("raise ") && statement.contains(['"', '\'']);
    let asserts_with_text = statement.starts_with("assert ")
        && [", \"", ", f\"", ", '", ", f'"].iter().any(|start| statement.contains(start));
    let has_text = raises_text || asserts_with_text;
    has_text && !statement.split(|c: char| !c.is_alphabetic()).any(|word| is_among(word, NAMES_OF_ERRORS))
}

/// Finds the innermost function's first caller outside third-party packages, because two bugs may fail in the
/// same helper. Java has no paths that show what is a package, so the first caller from another organization
/// counts too.
fn callers(stack: &[&str]) -> Vec<String> {
    let Some(innermost) = place_in_stack(stack) else { return Vec::new() };
    let is_innermost = |line: &str| place_in(line).as_ref() == Some(&innermost);
    let first_without = |is_left_out: &dyn Fn(&str) -> bool| {
        let rest = Vec::from_iter(stack.iter().copied().filter(|line| !is_left_out(line)));
        let signature = signature_of("", Some(&place_in_stack(&rest)?), stack);
        Some(Vec::from_iter(signature.functions.into_iter().chain(signature.file)).join(" in "))
    };
    let mut callers = Vec::from_iter(first_without(&|line| is_innermost(line) || is_in_package(line)));
    if let Some(own) = stack.iter().find(|line| is_innermost(line)).and_then(|line| jvm::organization(line)) {
        callers.extend(first_without(&|line| jvm::organization(line) == Some(own)));
    }
    callers.dedup();
    callers
}

/// The two innermost functions of the program's own code in a Rust backtrace.
fn functions_of_rust(stack: &[&str]) -> Option<Vec<String>> {
    let functions = rust::functions(stack)?.into_iter().filter(|function| is_own(function));
    Some(functions.take(2).map(str::to_owned).collect())
}
