//! The nodes, entries, requests, operations and values that a violation is about. Its report shows the steps that concern them.
//!
//! A checker states them with [`about`](About::about). Only [the text of a user](Quoted) is searched for them.

use crate::base::history::OperationId;
use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::JointMajority;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term};
use std::fmt;

/// The maximum number of subjects of each kind.
const NAMED_MAX: usize = 100;

/// The length in bytes from which a word in quotes counts as a value.
const VALUE_LENGTH_MIN: usize = 3;

/// Everything that a violation is about. Each list is ordered by importance, and contains no duplicates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subjects {
    /// In a report, the node that broke the property comes first.
    pub nodes: Vec<NodeId>,
    pub terms: Vec<(NodeId, Term)>,
    pub entries: Vec<EntryId>,
    /// The log indexes that the violation is about, including the indexes of `entries`.
    pub indexes: Vec<LogIndex>,
    /// The session and sequence number of the request that the violation is about.
    pub request: Option<(u64, u64)>,
    /// The operation with the wrong answer comes first.
    pub operations: Vec<OperationId>,
    /// Only values that contain a digit are included, because a plain word is rarely unique in a run.
    pub values: Vec<String>,
}

/// The text of a violation or a part of it, with its subjects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sentence {
    pub text: String,
    pub(crate) subjects: Box<Subjects>,
}

/// Text written by a user or a system, such as the message of a custom property or a panic. Its subjects are read from
/// the notation of the trace: `n1@3`, `7@2`, `index 7`, `request 4 of session 2`, `operation 5`, and values in quotes.
pub struct Quoted<'a>(pub &'a str);

/// A value that a violation can be about.
pub trait Subject {
    fn add_to(&self, subjects: &mut Subjects);
}

#[easy_ext::ext(About)]
pub impl String {
    /// Attaches subjects to this text. You can leave out the node that broke the property.
    fn about(self, named: &[&dyn Subject]) -> Sentence {
        Sentence { text: self, subjects: Box::new(Subjects::of(named)) }
    }
}

impl Subjects {
    pub(super) const NONE: Self = Self {
        nodes: Vec::new(),
        terms: Vec::new(),
        entries: Vec::new(),
        indexes: Vec::new(),
        request: None,
        operations: Vec::new(),
        values: Vec::new(),
    };

    pub fn of(named: &[&dyn Subject]) -> Self {
        let mut subjects = Self::NONE;
        subjects.add(named);
        subjects
    }

    pub fn add(&mut self, named: &[&dyn Subject]) {
        named.add_to(self);
    }
}

impl Sentence {
    /// Creates a sentence whose subjects are all found in its text. See [`Quoted`].
    pub(crate) fn quoted(text: String) -> Self {
        Self { subjects: Box::new(Subjects::of(&[&Quoted(&text)])), text }
    }
}

impl From<String> for Sentence {
    fn from(text: String) -> Self {
        text.about(&[])
    }
}

impl From<&str> for Sentence {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl fmt::Display for Sentence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Subject for NodeId {
    fn add_to(&self, subjects: &mut Subjects) {
        push_new(&mut subjects.nodes, *self);
    }
}

impl Subject for (NodeId, Term) {
    fn add_to(&self, subjects: &mut Subjects) {
        let (node, _) = self;
        node.add_to(subjects);
        push_new(&mut subjects.terms, *self);
    }
}

impl Subject for LogIndex {
    fn add_to(&self, subjects: &mut Subjects) {
        if *self != Self::ZERO {
            push_new(&mut subjects.indexes, *self);
        }
    }
}

impl Subject for EntryId {
    fn add_to(&self, subjects: &mut Subjects) {
        self.index.add_to(subjects);
        // The entries of a system without terms have only their index.
        if self.index != LogIndex::ZERO && self.term != Term::ZERO {
            push_new(&mut subjects.entries, *self);
        }
    }
}

impl Subject for (SessionId, u64) {
    fn add_to(&self, subjects: &mut Subjects) {
        let (SessionId(session), sequence) = *self;
        subjects.request.get_or_insert((session, sequence));
    }
}

impl Subject for OperationId {
    fn add_to(&self, subjects: &mut Subjects) {
        push_new(&mut subjects.operations, *self);
    }
}

impl Subject for JointMajority {
    fn add_to(&self, subjects: &mut Subjects) {
        subjects.add(&[&self.incoming.voters(), &self.outgoing.voters()]);
    }
}

impl Subject for Membership {
    fn add_to(&self, subjects: &mut Subjects) {
        self.voters.add_to(subjects);
        self.learners.iter().chain(&self.learners_next).for_each(|node| node.add_to(subjects));
    }
}

impl Subject for Subjects {
    fn add_to(&self, subjects: &mut Subjects) {
        let Self { nodes, terms, entries, indexes, request, operations, values } = self;
        nodes.as_slice().add_to(subjects);
        terms.as_slice().add_to(subjects);
        indexes.as_slice().add_to(subjects);
        entries.as_slice().add_to(subjects);
        operations.as_slice().add_to(subjects);
        subjects.request = subjects.request.or(*request);
        values.iter().for_each(|value| push_new(&mut subjects.values, value.clone()));
    }
}

impl Subject for Sentence {
    fn add_to(&self, subjects: &mut Subjects) {
        self.subjects.add_to(subjects);
    }
}

impl<T: Subject + ?Sized> Subject for &T {
    fn add_to(&self, subjects: &mut Subjects) {
        (**self).add_to(subjects);
    }
}

impl<T: Subject> Subject for [T] {
    fn add_to(&self, subjects: &mut Subjects) {
        self.iter().for_each(|subject| subject.add_to(subjects));
    }
}

impl<T: Subject> Subject for Option<T> {
    fn add_to(&self, subjects: &mut Subjects) {
        self.as_slice().add_to(subjects);
    }
}

impl Subject for Quoted<'_> {
    fn add_to(&self, subjects: &mut Subjects) {
        self.add_numbered_subjects(subjects);
        self.add_quoted_values(subjects);
    }
}

impl Quoted<'_> {
    /// Adds the nodes, entries, indexes, operations and the request that the text names.
    fn add_numbered_subjects(&self, subjects: &mut Subjects) {
        let words: Vec<&str> = self.0.split(|c: char| !c.is_alphanumeric() && c != '@').collect();
        let number = |word: &str| word.parse::<u64>().ok();
        for (position, word) in words.iter().enumerate() {
            let (name, term) = match word.split_once('@') {
                Some((name, term)) => (name, number(term)),
                None => (*word, None),
            };
            let node = name.strip_prefix('n').and_then(number).and_then(NodeId::try_new);
            subjects.add(&[&node, &node.zip(term.map(Term))]);
            // A number before `@` is the index of an entry. What any other number means depends on the words before it.
            let earlier_words = &words[..position];
            match (earlier_words, number(name), term) {
                (_, Some(index), Some(term)) => EntryId::new(term, index).add_to(subjects),
                ([.., "index"], Some(index), _) => LogIndex(index).add_to(subjects),
                ([.., "operation"], Some(operation), _) => OperationId(operation).add_to(subjects),
                ([.., "request", sequence, "of", "session"], Some(session), _) => {
                    number(sequence).map(|sequence| (SessionId(session), sequence)).add_to(subjects);
                }
                _ => {}
            }
        }
    }

    /// Adds each word in quotes that is distinctive enough to search a trace for.
    fn add_quoted_values(&self, subjects: &mut Subjects) {
        for quote in ['"', '\''] {
            // Every second piece lies between two quotes.
            for value in self.0.split(quote).skip(1).step_by(2) {
                let has_digit = value.contains(|c: char| c.is_ascii_digit());
                let is_one_word = !value.contains(' ');
                if VALUE_LENGTH_MIN <= value.len() && has_digit && is_one_word {
                    push_new(&mut subjects.values, value.to_owned());
                }
            }
        }
    }
}

fn push_new<T: PartialEq>(list: &mut Vec<T>, item: T) {
    if list.len() < NAMED_MAX && !list.contains(&item) {
        list.push(item);
    }
}
