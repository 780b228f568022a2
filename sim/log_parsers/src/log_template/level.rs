//! The levels of logs, by the names and numbers that libraries give them.

use super::is_among;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// This includes all lower levels, such as debug.
    Info,
    Warning,
    Error,
    Fatal,
}

const NAMES: [(Level, &str); 4] = [
    (Level::Info, "info inf information debug debu dbg trace trac trc notice verbose log fine finer finest"),
    (Level::Warning, "warn warning wrn"),
    (Level::Error, "error erro err severe"),
    (Level::Fatal, "fatal fata ftl panic pani dpanic critical crit alert emerg"),
];

impl Level {
    pub(super) fn named(word: &str) -> Option<Self> {
        NAMES.iter().find(|(_, names)| is_among(word, names)).map(|(level, _)| *level)
    }

    /// Reads a single letter, as klog and MongoDB write it.
    pub(super) fn of_initial(letter: &str) -> Option<Self> {
        match letter {
            "D" | "I" => Some(Self::Info),
            "W" => Some(Self::Warning),
            "E" => Some(Self::Error),
            "F" => Some(Self::Fatal),
            _ => None,
        }
    }

    /// Reads the value of a level field. The numbers are the ones that pino and Bunyan use.
    pub(super) fn of_field(value: &str) -> Option<Self> {
        match value.parse::<u8>() {
            Ok(10..40) => Some(Self::Info),
            Ok(40..50) => Some(Self::Warning),
            Ok(50..60) => Some(Self::Error),
            Ok(60..) => Some(Self::Fatal),
            // slog writes a level between two others as `ERROR+4`.
            _ => Self::named(value.split('+').next()?).or(Self::of_initial(value)),
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Info => "info",
            Self::Warning => "warn",
            Self::Error => "error",
            Self::Fatal => "fatal",
        }
    }
}
