//! Real output of each language's runtime, for tests. In each file, a line such as `### plain` names the sample below it.

use super::{mistakes, panics, without_ignored_exceptions};

pub(super) struct Samples(pub(super) &'static str);

impl Samples {
    fn text(&self, name: &str) -> &'static str {
        let (_, rest) = self.0.split_once(&format!("### {name}\n")).expect("the sample exists");
        rest.split("### ").next().unwrap_or(rest)
    }

    pub(super) fn last_panic(&self, name: &str) -> String {
        let lines = lines_of(self.text(name));
        let panic = panics(&lines).next().expect("the sample has a panic");
        with_place(panic.message, panic.place.as_deref())
    }

    pub(super) fn mistakes(&self, name: &str) -> String {
        mistakes_in(self.text(name))
    }

    pub(super) fn last_relevant_line(&self, name: &str) -> &'static str {
        without_ignored_exceptions(self.text(name)).lines().next_back().unwrap_or_default()
    }
}

/// The phrase and the origin of each mistake.
pub(super) fn mistakes_in(text: &str) -> String {
    let found = mistakes(&lines_of(text)).into_iter();
    let texts = found.map(|mistake| with_place(mistake.phrase, mistake.site.as_ref().map(|it| &*it.origin)));
    Vec::from_iter(texts).join("; ")
}

fn lines_of(text: &str) -> Vec<&str> {
    text.lines().filter(|line| !line.trim().is_empty()).collect()
}

fn with_place(message: &str, place: Option<&str>) -> String {
    place.map_or_else(|| message.to_owned(), |place| format!("{message} at {place}"))
}
