//! Read your writes and monotonic reads (Terry et al. 1994): a read reflects the earlier updates of its client, and all
//! that earlier reads of its client have reflected.
//!
//! A client has one operation at a time, so that the order of its answers is that of its operations.

use super::{Answered, Text, Update};
use crate::base::property::{About, Property, Violation};
use seaworthy_core::Application;
use std::collections::VecDeque;

/// A read is compared with this many of the latest updates, and an update with as many reads. Otherwise the cost would
/// grow with the square of a run's length.
const WINDOW: usize = 1_000;

type Pair<'a, A> = (&'a <A as Application>::Command, &'a <A as Application>::Answer);
type Reflects<A> = fn(Pair<'_, A>, Pair<'_, A>) -> Option<bool>;

/// The checker of both guarantees.
pub(crate) struct SessionGuarantees<A: Application> {
    /// `None` if the guarantee is not checked.
    read_your_writes: Option<Reflects<A>>,
    monotonic_reads: Option<Reflects<A>>,
    /// The latest reads, in the order of their answers.
    reads: VecDeque<Answered<A>>,
    /// Whether a read has had to reflect an update of its own client.
    pub(super) has_read_own: bool,
    /// Whether a read has had to reflect an update that its client had read before.
    pub(super) has_read_again: bool,
}

impl<A: Application> SessionGuarantees<A> {
    pub(crate) fn new(read_your_writes: Option<Reflects<A>>, monotonic_reads: Option<Reflects<A>>) -> Self {
        Self {
            read_your_writes,
            monotonic_reads,
            reads: VecDeque::new(),
            has_read_own: false,
            has_read_again: false,
        }
    }

    pub(super) fn on_read(
        &mut self,
        read: Answered<A>,
        updates: &mut [Update<A>],
        text: &Text<A>,
    ) -> Result<(), Violation> {
        if let Some(reflects) = self.read_your_writes {
            let latest = updates.iter().rev().take(WINDOW).map(|update| &update.answered);
            for update in latest.filter(|update| update.client == read.client) {
                let is_reflected = reflects(read.pair(), update.pair());
                self.has_read_own |= is_reflected.is_some();
                if is_reflected == Some(false) {
                    let read = read.describe(text);
                    let update = update.describe(text);
                    let detail = format!("{read} lacks {update}, an earlier update of the same client")
                        .about(&[&read, &update]);
                    return Err(Violation::new(Property::READ_YOUR_WRITES, detail));
                }
            }
        }
        let Some(reflects) = self.monotonic_reads else { return Ok(()) };
        for update in updates.iter_mut().rev().take(WINDOW) {
            self.has_read_again |= check_monotonic(reflects, &read, update, text)?;
        }
        if self.reads.len() == WINDOW {
            self.reads.pop_front();
        }
        self.reads.push_back(read);
        Ok(())
    }

    /// Other clients may have read the update before its own client got the answer.
    pub(super) fn on_update(&mut self, update: &mut Update<A>, text: &Text<A>) -> Result<(), Violation> {
        let Some(reflects) = self.monotonic_reads else { return Ok(()) };
        for read in &self.reads {
            self.has_read_again |= check_monotonic(reflects, read, update, text)?;
        }
        Ok(())
    }
}

/// Compares an update with the next read of a client. Returns whether that read had to reflect it.
fn check_monotonic<A: Application>(
    reflects: Reflects<A>,
    read: &Answered<A>,
    update: &mut Update<A>,
    text: &Text<A>,
) -> Result<bool, Violation> {
    let Some(is_reflected) = reflects(read.pair(), update.answered.pair()) else { return Ok(false) };
    let Some((_, earlier)) = update.read_by.iter().find(|(client, _)| *client == read.client) else {
        if is_reflected {
            update.read_by.push((read.client, read.operation));
        }
        return Ok(false);
    };
    if is_reflected {
        return Ok(true);
    }
    let [read, update] = [read, &update.answered].map(|answered| answered.describe(text));
    let detail = format!("{read} lacks {update}, which the same client had read in operation {}", earlier.0)
        .about(&[&read, &update, &earlier]);
    Err(Violation::new(Property::MONOTONIC_READS, detail))
}
