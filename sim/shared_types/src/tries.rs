//! Counts attempts and their successes.

use serde::{Deserialize, Serialize};

/// How often something was tried, and how often that has succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tries {
    /// All attempts.
    pub tried: u64,
    /// The successful attempts.
    pub succeeded: u64,
}

impl Tries {
    /// Counts one more attempt.
    pub fn count(&mut self, has_succeeded: bool) {
        self.add(Self { tried: 1, succeeded: has_succeeded.into() });
    }

    /// Adds the counts of `other`.
    pub fn add(&mut self, other: Self) {
        self.tried += other.tried;
        self.succeeded += other.succeeded;
    }
}
