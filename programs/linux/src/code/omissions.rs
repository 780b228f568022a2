//! Counts the functions that the description of a program leaves out, so that the report can say so.

use crate::memory::Address;
use seaworthy_wire::blocks::{LeftOut, Omission};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

const EXAMPLES_MAX: usize = 3;

/// For each reason, the number of functions, and the bytes of machine code under each name.
#[derive(Default)]
pub(super) struct Omissions(BTreeMap<Omission, (u64, BTreeMap<String, u64>)>);

impl Omissions {
    pub(super) fn add(&mut self, reason: Omission, name: &str, function: &Range<Address>) {
        let (count, sizes) = self.0.entry(reason).or_default();
        *count += 1;
        *sizes.entry(name.to_owned()).or_default() += function.end - function.start;
    }

    /// One entry per reason, with the largest functions as examples.
    pub(super) fn summary(self) -> Vec<LeftOut> {
        let summarize = |(reason, (functions, sizes)): (Omission, (u64, BTreeMap<String, u64>))| {
            let mut names = Vec::from_iter(sizes.into_iter().filter(|(name, _)| !name.is_empty()));
            names.sort_by_key(|(_, bytes)| Reverse(*bytes));
            let examples = names.into_iter().take(EXAMPLES_MAX).map(|(name, _)| name).collect();
            LeftOut { reason, functions, examples }
        };
        self.0.into_iter().map(summarize).collect()
    }
}
