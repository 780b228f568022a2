//! Linearizability (Herlihy & Wing 1990) of the key-value store: the answers that clients got agree with some order of
//! all operations, in which an operation that ended before another one began comes first.
//!
//! The events of this run are given to the [checker of histories](crate::checking::linearizability) as they happen. It reports
//! the first answer that no order of the operations gives.

use super::application_checker::SeenAnswers;
use super::stale_read_mode::StaleReads;
use crate::base::history::{Completion, HistoryEvent};
use crate::base::property::{About, Property, Violation};
use crate::checking::ApplicationChecker;
use crate::checking::linearizability::Checker;
use seaworthy_core::kv::{Answer, Store};
use seaworthy_core::types::Bytes;

/// The checker of this run's history.
#[derive(Debug)]
pub(crate) struct LinearizableStore {
    checker: Checker,
    stale_reads: StaleReads,
    answers: SeenAnswers,
}

impl LinearizableStore {
    /// Checking stale reads costs memory, because the past states of all keys must be kept.
    pub(crate) fn new(has_stale_reads: bool) -> Self {
        let checker =
            if has_stale_reads { Checker::default().with_past_states() } else { Checker::default() };
        Self { checker, stale_reads: StaleReads::default(), answers: SeenAnswers::default() }
    }
}

impl ApplicationChecker<Store> for LinearizableStore {
    fn on_client(&mut self, event: &HistoryEvent) -> Result<(), Violation> {
        self.checker.observe(event).map_err(|found| {
            let detail = found.explanation.about(&[&found.operation]);
            let evidence = self.checker.evidence.take().unwrap_or_default();
            Violation::new(Property::Linearizability, detail).with_evidence(*evidence)
        })?;
        if let HistoryEvent::Completed { operation, completion: Completion::Ok(answer), .. } = event {
            let is_stale = self.stale_reads.has(*operation);
            self.answers.stale |= is_stale;
            self.answers.depends_on_state |= !is_stale && *answer != Answer::Ok;
        }
        self.stale_reads.on_client(&mut self.checker, event)
    }

    fn was_exercised(&self, property: Property) -> bool {
        self.answers.have_exercised(property)
    }

    fn on_retired(&mut self, key: &Bytes) {
        self.checker.retire(key);
    }

    fn is_undecided(&self) -> bool {
        self.checker.is_undecided()
    }
}
