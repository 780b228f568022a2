//! One item of a report's "Not tested" section.

/// Something that the runs did not test: one item of the "Not tested" section.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Gap {
    /// A clause without a full stop, such as `no answer was checked`.
    pub what: String,
    /// What to change, in whole sentences.
    pub remedy: String,
}

impl Gap {
    /// Pairs what was not tested with its remedy.
    pub fn new(what: impl Into<String>, remedy: &str) -> Self {
        Self { what: what.into(), remedy: remedy.to_owned() }
    }
}

impl std::fmt::Display for Gap {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}. {}", self.what, self.remedy)
    }
}
