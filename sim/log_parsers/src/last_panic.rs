//! Finds the panic that has ended a process, in what its runtime has printed to stderr.

use crate::cause::{templates_of_exit, templates_of_panic};
use crate::log_template::DualTemplates;
use crate::panic_signature::signature_of;
use crate::signature::Signature;
use crate::{Form, Panic, panics, printable};

/// The most characters of a panic's message.
const MESSAGE_MAX: usize = 300;

/// `KeyError: 3 (raft.py:12)`, its place and its signature. Each repetition of a run must give the same text, so it has no address, thread or date.
pub fn last_panic(stderr: &str) -> Option<(String, Option<String>, Signature)> {
    panics(&Vec::from_iter(stderr.lines()))
        .next()
        .map(|panic| (panic.text(), panic.place.clone(), panic.signature()))
}

/// The templates of that panic, or else of the last lines.
pub fn templates_of_end(stderr: &str) -> DualTemplates {
    let lines = Vec::from_iter(stderr.lines());
    let panic = panics(&lines).find(|panic| panic.form != Form::GoLog);
    panic.map_or_else(|| templates_of_exit(stderr), |panic| panic.templates(&lines))
}

impl Panic<'_> {
    pub fn signature(&self) -> Signature {
        // Rust has its place in the first line, and prints a stack only on request.
        let stack = if self.form == Form::Rust { std::slice::from_ref(&self.first) } else { self.rest };
        signature_of(self.message, self.place.as_deref(), stack)
    }

    /// `lines` are those in which it was found.
    pub fn templates(&self, lines: &[&str]) -> DualTemplates {
        let before = &lines[..lines.len().saturating_sub(self.rest.len() + 1)];
        templates_of_panic(if self.form == Form::Sanitizer { &[] } else { before }, self.message, self.rest)
    }

    pub fn text(&self) -> String {
        let message = printable(&without_addresses(self.message), MESSAGE_MAX);
        self.place.as_ref().map_or_else(|| message.clone(), |place| format!("{message} ({place})"))
    }
}

/// Replaces pointers, as in `0xc000012345`, and the identities of Java's objects, as in `Node@1b6d3586`.
fn without_addresses(message: &str) -> String {
    without_digits_after("@", &without_digits_after("0x", message))
}

/// Replaces each long hexadecimal number that follows `mark`.
fn without_digits_after(mark: &str, message: &str) -> String {
    const DIGITS_MIN: usize = 6;
    let mut parts = message.split(mark);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let rest = part.trim_start_matches(|c: char| c.is_ascii_hexdigit());
        let is_address = DIGITS_MIN <= part.len() - rest.len();
        if is_address {
            result.extend([mark, "…", rest]);
        } else {
            result.extend([mark, part]);
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_panic_of_each_runtime_is_found_with_its_place() {
        for (stderr, panic) in [
            (
                "Traceback (most recent call last):\n  File \"/a/main.py\", line 3, in <module>\n    f()\n  File \"/a/raft.py\", line 12, in f\nKeyError: 3",
                "KeyError: 3 (raft.py:12)",
            ),
            (
                "panic: bad node 0xc000012345\n\ngoroutine 7 [running]:\nmain.assert(0x0)\n\t/a/checks.go:4 +0x1\nmain.(*Raft).step(0xc0)\n\t/a/raft.go:40 +0x1d",
                "panic: bad node 0x… (raft.go:40)",
            ),
            ("2026/01/02 10:11:12 no entry 7@2", "no entry 7@2"),
            (
                "/a/raft.js:9\n  throw e\n  ^\n\nTypeError: no log\n    at step (file:///a/raft.js:8:3)\n\nNode.js v22.1.0",
                "TypeError: no log (raft.js:8)",
            ),
            (
                "Exception in thread \"pool-3\" a.Stop: Node@1b6d3586\n\tat java.base/java.util.List.get(List.java:2)\n\tat a.Raft.step(Raft.java:5)",
                "a.Stop: Node@… (Raft.java:5)",
            ),
            (
                "thread 'main' (71) panicked at src/main.rs:3:5:\nno log\nnote: run with",
                "no log (src/main.rs:3)",
            ),
            (
                "node: src/log.c:88: get: Assertion `i > 0' failed.\nAborted",
                "Assertion `i > 0' failed. (src/log.c:88)",
            ),
            ("process 4711 is done", ""),
        ] {
            assert_eq!(last_panic(&format!("a line of the log\n{stderr}\n")).unwrap_or_default().0, panic);
        }
    }
}
