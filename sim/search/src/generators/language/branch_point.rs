//! The point of a branch, and its text in an argument.

use crate::base::time::Span;
use std::fmt;
use std::str::FromStr;

/// Where a branch leaves its parent. Its text is like `17,n2,2345678us`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BranchPoint {
    /// The seed of the new moves. Branches from the same moment have consecutive numbers.
    pub number: u64,
    /// The node that most of the new moves target.
    pub node: u64,
    /// Whole microseconds since the start of the run. All that happens until then is the same as in the parent.
    pub at: Span,
}

impl BranchPoint {
    /// Right after a step that `node` has made at this time.
    pub fn after(step: crate::base::time::Time, node: seaworthy_core::types::NodeId, number: u64) -> Self {
        Self { number, node: node.get(), at: Span::micros(step.0.div_ceil(1_000)) }
    }
}

impl fmt::Display for BranchPoint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{},n{},{}us", self.number, self.node, self.at.0 / 1_000)
    }
}

impl FromStr for BranchPoint {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (number, rest) = text.split_once(",n").ok_or(())?;
        let (node, micros) = rest.strip_suffix("us").and_then(|rest| rest.split_once(',')).ok_or(())?;
        let [number, node, micros] = [number, node, micros].map(|part| part.parse::<u64>().map_err(drop));
        Ok(Self { number: number?, node: node?, at: Span(micros?.checked_mul(1_000).ok_or(())?) })
    }
}
