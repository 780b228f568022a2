//! Python's tracebacks. They begin with the outermost frame, and end with the exception's message.

use super::{Form, Panic};

pub const TRACEBACK: &str = "Traceback (most recent call last):";

const GROUP_TRACEBACK: &str = "Exception Group Traceback";

/// Part of the path of every file in the standard library.
pub(super) const STANDARD_LIBRARY: &str = "/lib/python3";

pub(super) fn panic<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    if first != TRACEBACK {
        return None;
    }
    let message = rest.iter().find(|line| !line.starts_with(' '))?;
    Some(Panic { form: Form::Python, message, place: None, first, rest })
}

pub(super) fn is_frame(line: &str) -> bool {
    line.trim_start().starts_with("File \"")
}

/// Whether the exception above this line was named in a `raise … from`.
pub(super) fn links_cause(line: &str) -> bool {
    line.starts_with("The above exception was the direct cause")
}

/// Whether the exception above this line was being handled when the next one was raised.
pub(super) fn links_context(line: &str) -> bool {
    line.starts_with("During handling of the above exception")
}

/// Whether the interpreter printed the last traceback in these writes, which has this stack. The stack of a caught exception begins at
/// its handler, and `logging` writes it together with a message.
pub fn is_uncaught(stack: &[&str], writes: &[String]) -> bool {
    let is_outermost =
        |frame: &&str| frame.ends_with("in <module>") || frame.ends_with("in _run_module_as_main");
    let is_bare = |write: &String| {
        write.starts_with(TRACEBACK)
            || write.trim_start_matches([' ', '+', '|']).starts_with(GROUP_TRACEBACK)
            || (write.starts_with(' ') && write.trim_start_matches([' ', '|']).starts_with(TRACEBACK))
    };
    stack.first().is_some_and(is_outermost)
        && writes.iter().rfind(|write| write.contains(TRACEBACK)).is_some_and(is_bare)
}

/// Whether the next traceback comes from a destructor, an `atexit` callback or another place from which Python cannot raise it.
pub(super) fn announces_ignored(line: &str) -> bool {
    line.starts_with("Exception ignored ") || line.starts_with("Error in atexit.")
}

/// Whether the next traceback has ended a thread or a task, but not the program. Java puts the thread's name in quotes.
pub(super) fn announces_background_failure(line: &str) -> bool {
    line.strip_prefix("Exception in thread ").is_some_and(|name| !name.starts_with('"'))
        || announces_lost_task(line)
}

pub(super) fn announces_lost_task(line: &str) -> bool {
    line.ends_with(" exception was never retrieved")
}

/// Whether this is the line between such an announcement and its traceback.
pub(super) fn describes_task(line: &str) -> bool {
    line.starts_with("future: <")
}

/// Whether a stack reaches up to the start of a thread or of a `multiprocessing` worker, so that nothing caught its exception.
pub(super) fn has_ended_thread(stack: &[&str]) -> bool {
    stack
        .first()
        .is_some_and(|frame| frame.ends_with(", in _bootstrap_inner") || frame.ends_with(", in _bootstrap"))
}

/// Whether an exception with this message is how Python ends a thread or a task on request.
pub(super) fn asks_to_stop(message: &str) -> bool {
    ["KeyboardInterrupt", "SystemExit", "CancelledError"].iter().any(|name| message.contains(name))
}

/// Whether this is one of the warnings that the interpreter prints while it cleans up.
pub(super) fn is_shutdown_warning(line: &str) -> bool {
    let parts =
        ["RuntimeWarning: ", "ResourceWarning: ", "Task was destroyed but it is pending", "task: <Task "];
    parts.iter().any(|part| line.contains(part))
}

/// The source text of the innermost frame in the program's own code, such as one of several `assert` statements.
pub fn failing_statement<'a>(stack: &[&'a str]) -> Option<&'a str> {
    let is_own = |line: &&str| {
        is_frame(line) && !super::frame::is_in_package(line) && !line.contains(STANDARD_LIBRARY)
    };
    let frame = stack.iter().rposition(is_own).or_else(|| stack.iter().rposition(|line| is_frame(line)))?;
    stack.get(frame + 1).copied().filter(|line| line.starts_with("    "))
}

/// If these lines are a traceback, the position of its message.
pub fn message_position(lines: &[String]) -> Option<usize> {
    if lines.first()? != TRACEBACK {
        return None;
    }
    let last_frame = lines.iter().rposition(|line| line.starts_with("  File ")).unwrap_or(0);
    (last_frame..lines.len()).find(|position| !lines[*position].starts_with(' '))
}

#[cfg(test)]
mod tests {
    use crate::samples::Samples;

    const SAMPLES: Samples = Samples(include_str!("samples/python.txt"));

    #[test]
    fn the_last_panic_has_its_message_and_its_place() {
        for (sample, expected) in
            [("plain", "KeyError: 'price' at app.py:2"), ("cause", "RuntimeError: cannot load at app.py:10")]
        {
            assert_eq!(SAMPLES.last_panic(sample), expected, "{sample}");
        }
    }

    #[test]
    fn a_mistake_has_the_site_at_which_it_began() {
        for (sample, expected) in [
            ("plain", r#"KeyError at price in app.py | def price(): return {}["price"]"#),
            ("cause", r#"KeyError at price in app.py | def price(): return {}["price"]"#),
            ("logged", r#"KeyError at price in app.py | def price(): return {}["price"]"#),
            ("json", r#"KeyError at price in app.py | def price(): return {}["price"]"#),
            ("nested groups", r#"KeyError at price in app.py | def price(): return {}["price"]"#),
            ("lost task", r#"KeyError; KeyError at price in app.py | def price(): return {}["price"]"#),
            (
                "group as cause",
                r#"KeyError at bare in app.py | def bare(): raise ExceptionGroup("two", [ValueError(1), KeyError("a")])"#,
            ),
        ] {
            assert_eq!(SAMPLES.mistakes(sample), expected, "{sample}");
        }
    }

    #[test]
    fn a_handled_mistake_and_a_wrapped_connection_error_are_no_mistakes() {
        for (sample, expected) in [("context", ""), ("wrapped connection", ""), ("group of connections", "")]
        {
            assert_eq!(SAMPLES.mistakes(sample), expected, "{sample}");
        }
    }

    #[test]
    fn ignored_exceptions_are_cut_off_the_end() {
        for (sample, expected) in [
            ("destructor", "EOFError: the index is empty"),
            ("thread", "ValueError: invalid literal for int() with base 10: 'x'"),
            ("atexit", "no configuration"),
            ("lost task", "KeyError: 'price'"),
            ("plain", "KeyError: 'price'"),
        ] {
            assert_eq!(SAMPLES.last_relevant_line(sample), expected, "{sample}");
        }
    }
}
