//! The exceptions of Java, Kotlin and other JVM languages. The message comes first, then the innermost frame, and the causes last.

use super::{Form, Panic};

/// How the frames of the standard libraries begin.
pub(super) const STANDARD_LIBRARIES: [&str; 4] = ["at java.", "at jdk.", "at sun.", "at kotlin."];

pub(super) fn uncaught_exception<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let (thread, message) = first.strip_prefix("Exception in thread \"")?.split_once("\" ")?;
    Some(Panic { form: Form::JavaThread { is_main: thread == "main" }, message, place: None, first, rest })
}

/// The message of the cause that begins on this line.
pub fn cause(line: &str) -> Option<&str> {
    line.strip_prefix("Caused by: ")
}

/// The message of the suppressed exception that begins on this line.
pub(super) fn suppressed(line: &str) -> Option<&str> {
    line.strip_prefix("Suppressed: ")
}

pub(super) fn continues_record(line: &str) -> bool {
    line.starts_with("Caused by") || line.starts_with("caused by")
}

/// Whether a line such as `... 3 more` stands for frames that were already printed.
pub(super) fn is_omission(line: &str) -> bool {
    line.trim_start().starts_with("... ")
}

/// The first two parts of a frame's package, such as `org.postgresql`.
pub fn organization(frame: &str) -> Option<&str> {
    let call = frame.trim_start().strip_prefix("at ").filter(|call| call.contains(".java:"))?;
    Some(&call[..call.match_indices('.').nth(1)?.0])
}

#[cfg(test)]
mod tests {
    use crate::samples::Samples;

    const SAMPLES: Samples = Samples(include_str!("samples/jvm.txt"));

    #[test]
    fn the_last_panic_has_its_message_and_its_place() {
        for (sample, expected) in [
            ("cause", "java.lang.IllegalStateException: cannot load at Shop.java:2"),
            ("suppressed", "java.io.IOException: disk full at Shop.java:4"),
        ] {
            assert_eq!(SAMPLES.last_panic(sample), expected, "{sample}");
        }
    }

    #[test]
    fn a_mistake_has_the_site_at_which_it_began() {
        for (sample, expected) in [
            ("plain", "NullPointerException at price in Shop.java"),
            ("cause", "NullPointerException at price in Shop.java"),
            ("suppressed", "NullPointerException at price in Shop.java"),
            ("logged", "NullPointerException at price in Shop.java"),
            ("list", "IndexOutOfBoundsException at main in Shop.java"),
        ] {
            assert_eq!(SAMPLES.mistakes(sample), expected, "{sample}");
        }
    }
}
