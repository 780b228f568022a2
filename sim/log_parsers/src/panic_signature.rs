//! Makes the [`Signature`] of a panic, in any language, where its text or its frames enter.
//!
//! It is frozen, because users commit ids that are made from it. Its `words` are only in the ids of 0.1.5.

use super::frame::{function_in, is_assertion, place_in};
use super::stack::place_of_panic;
use crate::signature::{Frame, Signature};

/// How many functions are enough to distinguish the callers of a small helper.
const FUNCTIONS_MAX: usize = 3;

const WORDS_MAX: usize = 16;

/// A static program has these functions of its runtime, and those that begin with one of the others.
const RUNTIME_FUNCTIONS: [&str; 7] =
    ["raise", "gsignal", "abort", "pthread_kill", "start_thread", "clone", "_start"];
const RUNTIME_PREFIXES: [&str; 7] =
    ["__", "std::", "core::", "alloc::", "rust_", "panic_abort::", "runtime."];

/// What compilers append to the names of copies and parts of a function.
const COPY_SUFFIXES: [&str; 7] =
    [" [clone", ".cold", ".part.", ".isra.", ".constprop.", ".lto_priv.", ".llvm."];

/// For a message with its stack below it.
pub fn signature_of_text(text: &str) -> Signature {
    let lines = Vec::from_iter(text.lines());
    let Some((message, stack)) = lines.split_first() else { return Signature::default() };
    signature_of(message, place_of_panic(text).as_deref(), stack)
}

/// For a panic that a runtime has printed. Of its `stack`, only the function of its `place` counts.
pub fn signature_of(message: &str, place: Option<&str>, stack: &[&str]) -> Signature {
    let position =
        place.and_then(|place| stack.iter().position(|line| place_in(line).as_deref() == Some(place)));
    let (file, numbers) = place.and_then(|place| place.rsplit(['/', '\\']).next()?.split_once(':')).unzip();
    let is_rust = file.is_some_and(|file| file.ends_with(".rs"));
    let is_go = file.is_some_and(|file| file.ends_with(".go"));
    let function = match position {
        None => None,
        Some(_) if is_rust => None,
        // Go names the function in a line above its place.
        Some(at) if is_go && 0 < at => function_in(stack[at]).or_else(|| function_in(stack[at - 1])),
        Some(at) => function_in(stack[at]),
    };
    // A Rust panic names no function, so its column is used instead.
    let with_column = if is_rust { position.map(|at| stack[at]).or(numbers) } else { None };
    Signature {
        words: stable_words(message),
        functions: function.map(str::to_owned).into_iter().collect(),
        file: file.map(str::to_owned),
        column: with_column.and_then(|text| text.trim_end_matches(':').rsplit_once(':')?.1.parse().ok()),
    }
}

/// For threads that wait for each other, in any order.
pub fn signature_of_threads(stacks: &[String]) -> Signature {
    let function = |stack: &String| {
        let frames = stack.lines().skip(1).filter(|frame| !frame.contains(".so"));
        let with_line = frames.clone().filter(|frame| place_in(frame).is_some());
        with_line
            .chain(frames)
            .filter_map(function_in)
            .map(without_suffix)
            .find(|name| is_own(name))
            .map(str::to_owned)
    };
    let mut functions = Vec::from_iter(stacks.iter().filter_map(function));
    functions.sort();
    functions.dedup();
    Signature { functions, ..Signature::default() }
}

/// The functions that count of a stack that a kernel has unwound, and the line of the first.
pub fn innermost(frames: &[Frame]) -> (Vec<String>, Option<String>) {
    let own = frames.iter().filter(|frame| is_own(without_suffix(&frame.function)));
    // In a program with debug information, the functions without it are those of libraries.
    let has_lines = own.clone().any(|frame| frame.line.is_some());
    let own = Vec::from_iter(own.filter(|frame| frame.line.is_some() == has_lines).take(FUNCTIONS_MAX));
    let functions = own.iter().map(|frame| without_suffix(&frame.function).to_owned());
    (functions.collect(), own.first().and_then(|frame| frame.line.clone()))
}

pub(super) fn is_own(function: &str) -> bool {
    let is_of_runtime =
        RUNTIME_PREFIXES.iter().any(|prefix| function.trim_start_matches('<').starts_with(prefix));
    !is_of_runtime && !RUNTIME_FUNCTIONS.contains(&function) && !is_assertion(function)
}

fn without_suffix(function: &str) -> &str {
    COPY_SUFFIXES.iter().fold(function, |name, suffix| name.split(suffix).next().unwrap_or(name))
}

/// The words of the first line, without what varies between runs and machines: numbers, paths, single letters, quoted words, and
/// lists and structs.
fn stable_words(message: &str) -> String {
    let line = message.lines().next().unwrap_or_default();
    // A structured log has its message in quotes.
    let stated = ["\"msg\":\"", "\"message\":\"", "msg=\""]
        .iter()
        .find_map(|key| line.split_once(key)?.1.split('"').next());
    let mut depth = 0_u32;
    let mut outside_brackets = String::new();
    for character in stated.unwrap_or(line).chars() {
        match character {
            '[' | '{' => depth += 1,
            ']' | '}' => depth = depth.saturating_sub(1),
            _ if depth == 0 => outside_brackets.push(character),
            _ => {}
        }
    }
    let is_stable = |word: &&str| {
        !word.contains(|c: char| c.is_ascii_digit() || c == '/')
            && !word.starts_with('\'')
            && word.chars().filter(|c| c.is_alphabetic()).count() != 1
    };
    // Every other piece between quotation marks is quoted, and is skipped.
    let words =
        outside_brackets.split('"').step_by(2).flat_map(|part| part.split([' ', '\t', '(', ')', ',']));
    Vec::from_iter(words.filter(|word| !word.is_empty()).filter(is_stable).take(WORDS_MAX)).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_outlasts_other_values_lines_and_folders_and_tells_places_apart() {
        for texts in [
            [
                "no entry 7 in [1, a] (src/log.rs:7:5)",
                "no entry 12 in [] (/b/src/log.rs:90:5)",
                "no entry 7 in [] (src/log.rs:7:9)",
            ],
            [
                "KeyError: 'one'\n at /a/raft.py:12 in step: f(x)",
                "KeyError: 'two'\n at /b/raft.py:19 in step: f(y)",
                "KeyError: 'one'\n at /a/raft.py:30 in vote: f(x)",
            ],
            [
                "panic: no \"one\"\nmain.step(0x1)\n\t/a/raft.go:4 +0x1",
                "panic: no \"two\"\nmain.step(0x2)\n\t/b/raft.go:9 +0x7",
                "panic: no \"one\"\nmain.vote(0x1)\n\t/a/raft.go:4 +0x1",
            ],
            [r#"{"ts":1,"msg":"no log"}"#, r#"{"ts":2,"msg":"no log"}"#, r#"{"ts":1,"msg":"no disk"}"#],
        ] {
            let [first, edited, other] = texts.map(signature_of_text);
            assert_eq!(first, edited);
            assert_ne!(first, other);
        }
    }
}
