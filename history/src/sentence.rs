//! A message with placeholders for operations. The caller supplies their names, because a simulated run and a history
//! file refer to operations differently.

use std::fmt::Display;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Sentence(Vec<Part>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Words(String),
    Operation(usize),
}

/// Like `format!`, with `{}` for each argument. An argument is a [`Sentence`], or anything that can be displayed.
macro_rules! sentence {
    ($template:literal $(, $argument:expr)* $(,)?) => {{
        const { assert!($crate::sentence::has_gaps($template, <[&str]>::len(&[$(stringify!($argument)),*]))) };
        $crate::sentence::Sentence::fill($template, &[$(&$argument),*])
    }};
}
pub(crate) use sentence;

/// An argument of [`sentence!`].
pub(crate) trait Phrase {
    fn add_to(&self, sentence: &mut Sentence);
}

impl<T: Display> Phrase for T {
    fn add_to(&self, sentence: &mut Sentence) {
        sentence.0.push(Part::Words(self.to_string()));
    }
}

impl Phrase for Sentence {
    fn add_to(&self, sentence: &mut Sentence) {
        sentence.0.extend_from_slice(&self.0);
    }
}

impl Sentence {
    /// The name of the operation with this number.
    pub(crate) fn operation(number: usize) -> Self {
        Self(vec![Part::Operation(number)])
    }

    pub(crate) fn fill(template: &str, arguments: &[&dyn Phrase]) -> Self {
        let mut sentence = Self::default();
        let mut arguments = arguments.iter();
        for words in template.split("{}") {
            words.add_to(&mut sentence);
            if let Some(argument) = arguments.next() {
                argument.add_to(&mut sentence);
            }
        }
        sentence
    }

    pub(crate) fn push(&mut self, phrase: impl Phrase) {
        phrase.add_to(self);
    }

    /// The operations that the sentence names, in order.
    pub(crate) fn operations(&self) -> impl Iterator<Item = usize> {
        self.0.iter().filter_map(|part| if let Part::Operation(number) = part { Some(*number) } else { None })
    }

    /// Replaces each operation with the phrase that `name` returns for it.
    pub(crate) fn with_names(&self, name: impl Fn(usize) -> Self) -> Self {
        let parts = |part: &Part| match part {
            Part::Words(_) => vec![part.clone()],
            Part::Operation(number) => name(*number).0,
        };
        Self(self.0.iter().flat_map(parts).collect())
    }

    pub(crate) fn text(&self, name: &dyn Fn(usize) -> String) -> String {
        let text = |part: &Part| match part {
            Part::Words(words) => words.clone(),
            Part::Operation(number) => name(*number),
        };
        self.0.iter().map(text).collect()
    }
}

/// Whether a template contains `{}` exactly `count` times, and no other opening brace.
pub(crate) const fn has_gaps(template: &str, mut count: usize) -> bool {
    let mut rest = template.as_bytes();
    loop {
        rest = match rest {
            [] => return count == 0,
            [b'{', b'}', later @ ..] if 0 < count => {
                count -= 1;
                later
            }
            [b'{', ..] => return false,
            [_, later @ ..] => later,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_of_an_argument_becomes_an_operation_or_a_gap() {
        let inner = sentence!("{} of {}", Sentence::operation(7), "{} \x003\x00");
        let whole = sentence!("{} after {}", inner, Sentence::operation(2));
        assert_eq!(Vec::from_iter(whole.operations()), [7, 2]);
        assert_eq!(whole.text(&|number| format!("#{number}")), "#7 of {} \x003\x00 after #2");
        assert!(!has_gaps("{name}", 0) && !has_gaps("{} {}", 1) && !has_gaps("{}", 2));
    }
}
