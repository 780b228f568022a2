//! Finds the place in the source at which a panic happened, from a stack in any language.

use super::frame::{function_in, is_assertion, is_cause, place_in};
use super::{go, javascript, jvm, python, rust};

/// In the text of an exit, the words between its cause and what the process has printed before.
pub const EARLIER_LINES: &str = "its lines before that:";

/// The place of a panic in the text of a violation that was stored without evidence.
pub fn place_in_violation(text: &str) -> Option<String> {
    // The log before an exit names places that have nothing to do with it.
    place_of_panic(text.split("\n  input: ").next()?.split(EARLIER_LINES).next()?)
}

/// `raft.py:12`: the place at the end of the message, or else in the innermost frame of the system's own code.
pub fn place_of_panic(stack: &str) -> Option<String> {
    let first_line = stack.lines().next()?;
    let of_rust = place_at_end(stack).filter(|place| place.contains(".rs:"));
    match of_rust.or(place_at_end(first_line)) {
        Some(stated) => Some(stated.to_owned()),
        None => place_in_stack(&Vec::from_iter(stack.lines().skip(1))),
    }
}

/// The place in the parentheses with which a text such as `no leader (raft.py:12)` ends.
fn place_at_end(text: &str) -> Option<&str> {
    let (_, place) = text.strip_suffix(')')?.rsplit_once(" (")?;
    let is_place = place_in(place).is_some() && place.ends_with(|c: char| c.is_ascii_digit());
    is_place.then_some(place)
}

/// Finds the place of the innermost frame in the system's own code. In a chain of exceptions, the first one
/// thrown counts.
pub fn place_in_stack(lines: &[&str]) -> Option<String> {
    let own_place = |frame: &&str| if is_foreign(frame) { None } else { place_in(frame) };
    // Python begins with the outermost frame.
    let of_python = lines.iter().rev().filter(|line| python::is_frame(line)).find_map(own_place);
    let mut exceptions = lines.rsplit(|line| is_cause(line));
    of_python.or_else(|| {
        exceptions.find_map(|frames| {
            // Go names the function in a line above its place.
            let is_below_foreign = |at: usize| {
                0 < at
                    && go::names_source(frames[at])
                    && place_in(frames[at - 1]).is_none()
                    && (is_foreign(frames[at - 1]) || go::is_library_call(frames[at - 1]))
            };
            (0..frames.len()).filter(|at| !is_below_foreign(*at)).find_map(|at| own_place(&frames[at]))
        })
    })
}

/// Whether a frame belongs to a standard library or an assertion helper. The mistake is then in its caller.
fn is_foreign(frame: &str) -> bool {
    // A line of source may follow.
    let frame = frame.split(": ").next().unwrap_or(frame);
    let libraries = [python::STANDARD_LIBRARY, rust::STANDARD_LIBRARY, javascript::STANDARD_LIBRARY];
    let is_standard = libraries.iter().chain(&jvm::STANDARD_LIBRARIES).any(|part| frame.contains(part))
        && !frame.contains("-packages/");
    is_standard || function_in(frame).is_some_and(is_assertion)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_place_is_the_innermost_frame_of_the_system() {
        for (text, place) in [
            ("left: 1\nright: 2 (src/log.rs:7:5)", "src/log.rs:7:5"),
            (
                "KeyError\n at /usr/lib/python3.11/heapq.py:9 in pop: x\n at raft.py:12 in step: check(x)",
                "raft.py:12",
            ),
            (
                "Error: no\n at assert (checks.js:1:2)\n at Node.step (raft.js:30:7)\n at main (main.js:1:1)",
                "raft.js:30",
            ),
            (
                "no\n at logger.go:9 in raft.(*Logger).Panicf\n at log.go:324 in raft.(*log).commitTo",
                "log.go:324",
            ),
            (
                "A\n at a.B.run(B.java:1)\n caused by C\n at java.util.List.get(List.java:2)\n at a.D.f(D.java:3)",
                "D.java:3",
            ),
            ("Error: no\n at get (/a/src/log/store.js:4:2)\n at main (/a/main.js:1:1)", "store.js:4"),
            (
                "no\nruntime.goPanicIndex(...)\n\t/go/src/runtime/panic.go:9\nlog.Output(0x1)\n\t/go/src/log/log.go:3 +0x1\n\
                 a.org/kv/src/log.Get(0x1)\n\t/a/src/log/log.go:12 +0x1\nmain.main()\n\t/a/main.go:5 +0x2",
                "log.go:12",
            ),
            ("no\nkv/src/runtime.Run()\n\t/a/src/runtime/run.go:8 +0x1", "run.go:8"),
            ("exit code 1: no disk\n    its lines before that:\n    flags.go:93: starting", ""),
            ("no answer from example.org:80\n  input:  {\"file\":\"a.py:1\"}", ""),
        ] {
            assert_eq!(place_in_violation(text).unwrap_or_default(), place, "{text}");
        }
    }
}
