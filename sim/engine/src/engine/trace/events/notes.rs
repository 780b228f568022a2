//! The notes that a node logs. The process protocol sends them as text, so the notes in which a runtime reports stalled
//! or reordered threads are parsed here, once.

use std::fmt;

/// What a runtime calls a thread.
const THREADS: [&str; 2] = ["goroutine", "thread"];

/// How the notes of the Go runtime begin when it changes the order of goroutines or of a map.
const REORDERINGS: [&str; 2] = ["a goroutine lets others go first", "from here on, the order of maps"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// A thread is held up for `length`, which is in the notation of its runtime.
    StallBegins {
        stall: Stall,
        length: String,
    },
    StallEnds(Stall),
    /// A runtime has changed the order of its threads or of a map. A run can have thousands.
    Reordering(String),
    Other(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stall {
    thread: &'static str,
    /// The place in the source.
    pub place: String,
}

impl Note {
    /// Parses a note as the process protocol sends it.
    pub fn read(text: String) -> Self {
        let parse_stall = |thread| {
            let stall = |place: &str| Stall { thread, place: place.to_owned() };
            if let Some(rest) = text.strip_prefix("a ").and_then(|rest| rest.strip_prefix(thread)) {
                let (length, place) = rest.strip_prefix(" stalls for ")?.split_once(" at ")?;
                return Some(Self::StallBegins { stall: stall(place), length: length.to_owned() });
            }
            let place =
                text.strip_prefix("the stalled ")?.strip_prefix(thread)?.strip_prefix(" goes on at ")?;
            Some(Self::StallEnds(stall(place)))
        };
        match THREADS.into_iter().find_map(parse_stall) {
            Some(note) => note,
            None if REORDERINGS.iter().any(|start| text.starts_with(start)) => Self::Reordering(text),
            None => Self::Other(text),
        }
    }

    /// Whether a stall begins or ends.
    pub fn is_of_stall(&self) -> bool {
        matches!(self, Self::StallBegins { .. } | Self::StallEnds(_))
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StallBegins { stall: Stall { thread, place }, length } => {
                write!(f, "a {thread} stalls for {length} at {place}")
            }
            Self::StallEnds(Stall { thread, place }) => write!(f, "the stalled {thread} goes on at {place}"),
            Self::Reordering(text) | Self::Other(text) => f.write_str(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_notes_of_released_runtimes_are_understood() {
        let stall = |thread, place: &str| Stall { thread, place: place.into() };
        let begins = |stall| Note::StallBegins { stall, length: "2ms".into() };
        for (text, note) in [
            (
                "a goroutine stalls for 2ms at a.go:1 in main.at",
                begins(stall("goroutine", "a.go:1 in main.at")),
            ),
            ("a thread stalls for 2ms at look at (c.c:3)", begins(stall("thread", "look at (c.c:3)"))),
            ("the stalled thread goes on at add (c.c:3)", Note::StallEnds(stall("thread", "add (c.c:3)"))),
        ] {
            assert_eq!(Note::read(text.into()), note);
        }
        assert!(matches!(
            Note::read("a goroutine lets others go first at a.go:2".into()),
            Note::Reordering(_)
        ));
        assert!(matches!(Note::read("a thread stalls for long".into()), Note::Other(_)));
    }
}
