//! The message with which a program fails.

use super::record::Record;

/// The first line of a failure's message.
#[derive(Debug)]
pub struct Reason {
    /// In lower case, with one space between words and at each end.
    words: String,
}

/// Joins a message and the messages among the lines around it, without any stack.
pub fn with_causes(message: &str, lines: &[&str]) -> String {
    Record::read(lines).text.into_iter().fold(message.to_owned(), |text, line| text + "\n" + line)
}

impl Reason {
    /// The causes below the message don't count, because an assertion can fail in the handler of an unrelated error.
    pub fn read(text: &str) -> Self {
        Self { words: spaced(text.lines().next().unwrap_or_default()) }
    }

    /// C, Rust, Python, Java and Node all print this word for a failed `assert`.
    pub fn is_assertion(&self) -> bool {
        self.names("assertion")
    }

    /// Whether the message has these words, in any case and with any punctuation.
    pub fn names(&self, phrase: &str) -> bool {
        self.words.contains(&spaced(phrase))
    }
}

/// ` connection refused error errno 111 ` for `ConnectionRefusedError: [Errno 111]`.
fn spaced(text: &str) -> String {
    let mut words = String::from(" ");
    let mut previous = ' ';
    for character in text.chars() {
        let continues = character.is_alphanumeric() && !(previous.is_lowercase() && character.is_uppercase());
        if !continues && !words.ends_with(' ') {
            words.push(' ');
        }
        if character.is_alphanumeric() {
            words.extend(character.to_lowercase());
        }
        previous = character;
    }
    words.trim_end().to_owned() + " "
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_line_says_what_has_failed() {
        for (text, is_assertion, names_error) in [
            ("a.c:7: main: Assertion `errno != ECONNRESET' failed.", true, false),
            ("java.lang.AssertionError: Connection reset", true, true),
            ("AssertionError: debits and credits differ\nConnectionResetError: [Errno 104]", true, false),
            ("ConnectionResetError: [Errno 104]\nAssertionError", false, true),
        ] {
            let reason = Reason::read(text);
            assert_eq!(
                (reason.is_assertion(), reason.names("connection reset")),
                (is_assertion, names_error),
                "{text}"
            );
        }
    }
}
