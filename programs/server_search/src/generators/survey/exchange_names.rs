//! Chooses the words by which an `interrupt_exchange` finds an exchange again in another run.

use seaworthy_engine::scenarios::exchange::{Exchange, words};
use std::collections::BTreeSet;

/// The most words from the beginning of a request. Further ones are added only to tell it from other requests.
const FIRST_WORDS_MAX: usize = 6;

/// In binary data, such as that of TLS, shorter words appear by chance.
const BINARY_WORD_MIN: usize = 5;

/// The values for the action's `request`, `previous` and `text` keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Name {
    pub(super) request: String,
    pub(super) previous: String,
    pub(super) text: String,
}

/// Names the exchanges of one driver.
pub(super) struct Names<'a> {
    /// The words that do not change from one run of the driver to the next.
    stable: BTreeSet<&'a [u8]>,
    /// One exchange for each different set of stable words, with that set.
    forms: Vec<(&'a Exchange, BTreeSet<&'a [u8]>)>,
}

impl Name {
    pub(super) fn matches(&self, exchange: &Exchange) -> bool {
        exchange.has_words(&self.request, &self.previous, &self.text)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.request.is_empty() && self.text.is_empty()
    }
}

impl<'a> Names<'a> {
    /// `own` and `other` are the exchanges of two runs of the driver, and `idle` those of a time without any driver.
    pub(super) fn new(own: &[&'a Exchange], other: &[&'a Exchange], idle: &[&'a Exchange]) -> Self {
        // A single letter is often a byte of a length, and a number is often an id or a time.
        let is_name = |word: &&[u8]| 1 < word.len() && !word[0].is_ascii_digit();
        // A slow worker handles both runs of a suite only after the second has begun. Decoded statements contain no
        // values, so their words count as stable even if the other run lacks them.
        let statements = own.iter().filter(|it| it.is_decoded).flat_map(|it| words(&it.text));
        let keywords = statements.filter(|word| !word.iter().any(u8::is_ascii_digit));
        let mut seen = Vec::from_iter(keywords);
        for exchange in other.iter().chain(idle) {
            seen.extend(significant_words(exchange));
            seen.extend(words(&exchange.request));
            seen.extend(words(&exchange.previous));
        }
        let mut names = Self { stable: seen.into_iter().filter(is_name).collect(), forms: Vec::new() };
        let mut known = BTreeSet::new();
        for rival in own.iter().chain(idle) {
            let form = BTreeSet::from_iter(names.stable_words(rival));
            if known.insert((rival.caller, rival.callee, form.clone())) {
                names.forms.push((rival, form));
            }
        }
        names
    }

    /// Names an exchange. `previous` is the request before it on its connection, or empty if that request was a
    /// coincidence. `is_rival` selects the exchanges between the same services, from which the name must distinguish
    /// it.
    pub(super) fn of(
        &self,
        exchange: &'a Exchange,
        previous: &[u8],
        is_rival: impl Fn(&Exchange) -> bool,
    ) -> Name {
        let own = Vec::from_iter(self.stable_words(exchange));
        // A statement may be sent in full or be prepared, so its bytes do not name it.
        let (first, previous) = match exchange.is_decoded {
            true => (own.iter().copied().take(FIRST_WORDS_MAX).collect(), Vec::new()),
            false => (self.first_words(&exchange.request), self.first_words(previous)),
        };
        let mut rivals =
            Vec::from_iter(self.forms.iter().filter(|(it, _)| is_rival(it)).map(|(_, form)| form));
        rivals.retain(|form| first.iter().all(|word| form.contains(word)));
        let further = distinguishing_words(&own, rivals);
        match exchange.is_decoded {
            true => Name { text: joined(&[first, further].concat()), ..Name::default() },
            false => Name { request: joined(&first), previous: joined(&previous), text: joined(&further) },
        }
    }

    fn stable_words(&self, exchange: &'a Exchange) -> impl Iterator<Item = &'a [u8]> {
        significant_words(exchange).filter(|word| self.stable.contains(word))
    }

    fn first_words<'d>(&self, data: &'d [u8]) -> Vec<&'d [u8]> {
        let is_kept = |word: &&[u8]| self.stable.contains(word) && !word.iter().any(u8::is_ascii_digit);
        words(data).filter(is_kept).take(FIRST_WORDS_MAX).collect()
    }
}

/// Chooses words of `own` that the `rivals` lack. Each round adds the earliest of the words that rule out the most rivals.
fn distinguishing_words<'a>(own: &[&'a [u8]], mut rivals: Vec<&BTreeSet<&'a [u8]>>) -> Vec<&'a [u8]> {
    let mut chosen = Vec::new();
    loop {
        let rivals_with = |word: &&[u8]| rivals.iter().filter(|form| form.contains(word)).count();
        let best = own.iter().copied().min_by_key(rivals_with);
        let Some(word) = best.filter(|word| rivals_with(word) < rivals.len()) else { return chosen };
        rivals.retain(|form| form.contains(word));
        chosen.push(word);
    }
}

fn significant_words(exchange: &Exchange) -> impl Iterator<Item = &[u8]> {
    let shortest = if str::from_utf8(&exchange.text).is_ok() { 0 } else { BINARY_WORD_MIN };
    words(&exchange.text).filter(move |word| shortest <= word.len())
}

fn joined(words: &[&[u8]]) -> String {
    String::from_utf8_lossy(&words.join(&b' ')).into_owned()
}
